package dev.grapevine.spring.support;

import reactor.core.publisher.Mono;

/**
 * Messages that a component sends in the background, and that the node's stop waits for.
 *
 * @param flush completes when the node has accepted those that are pending on subscription
 */
public record PendingSends(Mono<Void> flush) {}
