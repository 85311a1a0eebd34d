package dev.grapevine.vertx;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.Presence;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Waits until the other Vert.x nodes route by this node's latest writes.
 *
 * <p>It uses requests, because a confirmed write does not wait for a peer's Vert.x cache.
 */
final class UpdateBarrier {

    static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Longer than failure detection takes, so a peer that stalls for good delays only one update. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(1);

    private static final Logger log = LoggerFactory.getLogger(UpdateBarrier.class);

    private final Grapevine grapevine;
    private final RequestService<Update, Bytes> service;
    private final Presence<String, Bytes> nodes;
    private final Presence<String, ConsumerCount> counts;
    private final ConsumerTable consumers;
    private final Sinks.Many<Boolean> changes = Sinks.many().replay().latestOrDefault(true);
    private final Sinks.Empty<Void> closed = Sinks.empty();

    /** The peers that have missed an update, and are not waited for until they reply to it. */
    private final Set<MemberId> lagging = ConcurrentHashMap.newKeySet();

    UpdateBarrier(
            Grapevine grapevine,
            Presence<String, Bytes> nodes,
            Presence<String, ConsumerCount> counts,
            ConsumerTable consumers) {
        this.grapevine = grapevine;
        this.service = grapevine.service("vertx.updates", Update.CODEC, Codecs.bytes());
        this.nodes = nodes;
        this.counts = counts;
        this.consumers = consumers;
    }

    /** Replies to peers until the result is disposed. That also ends this node's open calls, which would delay its stop. */
    Mono<Disposable> serve() {
        return service.serve(this::awaitApplied).map(serving -> Disposables.composite(serving, closed::tryEmitEmpty));
    }

    /** Rechecks the peers' pending requests. Calls must not overlap. */
    void presenceChanged() {
        changes.emitNext(true, Sinks.EmitFailureHandler.FAIL_FAST);
    }

    /** Completes when each peer has applied the update, or has failed to say so in time. */
    Mono<Void> await(Update update) {
        MemberId self = grapevine.self().id();
        List<Update> parts = update.split();
        return Flux.fromIterable(nodes.snapshot())
                .filter(node -> !node.at().equals(self) && !lagging.contains(node.at()))
                .flatMap(node -> await(node.at(), parts), Integer.MAX_VALUE)
                .then();
    }

    private Mono<Void> await(MemberId peer, List<Update> parts) {
        return Flux.fromIterable(parts)
                .concatMap(part -> ask(peer, part, TIMEOUT))
                .then()
                .onErrorResume(RequestException.class, error -> {
                    log.debug("Member {} has not confirmed the registrations: {}", peer, error.getMessage());
                    lagging.add(peer);
                    ask(peer, new Update(parts.get(0).isListed(), List.of()), RECOVERY_TIMEOUT)
                            .onErrorComplete()
                            .takeUntilOther(closed.asMono())
                            .doOnTerminate(() -> lagging.remove(peer))
                            .subscribe();
                    return Mono.empty();
                });
    }

    private Mono<Bytes> ask(MemberId peer, Update update, Duration timeout) {
        return service.with(CallOptions.defaults().withMember(peer).withTimeout(timeout))
                .request(update);
    }

    private Mono<Bytes> awaitApplied(Request<Update> request) {
        Origin sender = request.sender().origin();
        Update update = request.value();
        return until(() -> nodes.get(Registry.nodeId(sender)).isEmpty() != update.isListed())
                .thenMany(Flux.fromIterable(update.counts()))
                .concatMap(count -> until(() -> hasApplied(sender.id(), count))
                        .doOnSuccess(none -> consumers.refresh(count.getKey())))
                .then(Mono.just(Bytes.EMPTY));
    }

    private boolean hasApplied(MemberId sender, Map.Entry<String, Integer> expected) {
        int count = counts.get(expected.getKey()).stream()
                .filter(entry -> entry.at().equals(sender))
                .mapToInt(entry -> entry.value().count())
                .sum();
        return count == expected.getValue();
    }

    private Mono<Void> until(BooleanSupplier condition) {
        return changes.asFlux().any(change -> condition.getAsBoolean()).then();
    }
}
