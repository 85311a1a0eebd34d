package dev.grapevine.runtime.support;

import java.util.function.LongSupplier;
import reactor.core.publisher.Mono;

/**
 * An integration's part in {@code leave()} or {@code stop()}, which finds it under this class in its subscriber's context.
 *
 * @param work is awaited within the deadline
 * @param lostEvents supplies a count for the summary
 * @param keepsLinks whether the stop pauses once the node is detached from its application. The next stop continues it
 */
public record StopHook(Mono<Void> work, LongSupplier lostEvents, boolean keepsLinks) {}
