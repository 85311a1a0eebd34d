package dev.grapevine.runtime.support;

import reactor.core.publisher.Mono;

/** Work that {@code stop()} awaits within its deadline, if its subscriber's context has one under this class. */
public record StopHook(Mono<Void> work) {}
