package dev.grapevine.spring.support;

import java.util.function.LongSupplier;
import reactor.core.publisher.Mono;

/**
 * Messages that a component sends in the background, and that the node's stop waits for.
 *
 * @param flush completes when the node has accepted those that are pending on subscription
 * @param lostEvents supplies the number of events that were not sent or not handled so far
 */
public record PendingSends(Mono<Void> flush, LongSupplier lostEvents) {}
