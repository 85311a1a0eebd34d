package dev.grapevine.spring.web;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import java.time.Duration;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Fills the buffers of a new instance from those of a running one. A replay cannot do that, because a publisher takes
 * its messages along when it leaves, and a deploy replaces every publisher.
 */
final class FeedHandover {

    private static final Logger log = LoggerFactory.getLogger(BrowserStreams.class);

    /** Another format needs another name. */
    private static final String SERVICE = "grapevine.streams";

    /** How long a peer may be silent. */
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(5);

    /** How long clients wait for a copy. */
    private static final Duration COPY_TIMEOUT = Duration.ofSeconds(30);

    /** A member that left before this one joined still publishes to the others, for as long as its shutdown lasts. */
    private static final Duration FOLLOW_UP = Duration.ofSeconds(90);

    private static final Duration FOLLOW_UP_INTERVAL = Duration.ofSeconds(2);

    /** Lets the view catch up with a departure, and the last messages reach the peer. */
    private static final Duration REPAIR_DELAY = Duration.ofMillis(200);

    private final Grapevine grapevine;
    private final RequestService<byte[], byte[]> service;
    private final Scheduler scheduler;

    FeedHandover(Grapevine grapevine, Scheduler scheduler) {
        this.grapevine = grapevine;
        this.service = grapevine.service(SERVICE, Codecs.byteArray(), Codecs.byteArray());
        this.scheduler = scheduler;
    }

    /** Answers other instances. The reply is empty if there is no open feed of the topic. */
    Mono<Serving> serve(Function<String, Optional<TopicFeed<?>>> openFeeds) {
        return service.serve(call -> {
            HandoverFormat.Request request = HandoverFormat.decodeRequest(call.value());
            return Mono.justOrEmpty(openFeeds.apply(request.topic())).flatMapMany(feed -> reply(feed, request));
        });
    }

    private Flux<byte[]> reply(TopicFeed<?> feed, HandoverFormat.Request request) {
        return HandoverFormat.encode(feed.copy(request.known()), now());
    }

    /**
     * Fills a feed from a peer, subscribes it and opens it.
     *
     * @param horizon returns the feed's horizon if it subscribes now and no peer helps
     */
    Mono<Void> start(TopicFeed<?> feed, LongSupplier horizon) {
        // The youngest first, since a deploy stops the oldest next.
        Deque<Member> peers = service.responders().stream()
                .filter(peer -> !peer.origin().equals(grapevine.self().origin()))
                .sorted(Comparator.comparingLong(peer -> -peer.origin().epoch()))
                .collect(Collectors.toCollection(ConcurrentLinkedDeque::new));
        return pull(feed, peers, true)
                .flatMap(isFilled -> {
                    long alone = horizon.getAsLong();
                    // The second copy has the messages of a publisher that left between the first and the replay.
                    return feed.subscribe(repair(feed, peers))
                            .then(pull(feed, peers, false))
                            .doOnNext(isComplete -> feed.open(isComplete ? 0 : alone));
                })
                .thenMany(Mono.delay(FOLLOW_UP_INTERVAL, scheduler)
                        .then(pull(feed, peers, false))
                        .repeat(FOLLOW_UP.dividedBy(FOLLOW_UP_INTERVAL)))
                .all(Boolean::booleanValue)
                .doOnTerminate(peers::clear)
                .then();
    }

    /** A member that stops gracefully while this one joins causes a gap here, although the peers have all its messages. */
    private Mono<Boolean> repair(TopicFeed<?> feed, Deque<Member> peers) {
        return Mono.defer(() -> peers.isEmpty()
                        ? Mono.just(false)
                        : Mono.delay(REPAIR_DELAY, scheduler).then(pull(feed, peers, false)))
                .onErrorReturn(RejectedExecutionException.class, false);
    }

    /** Emits whether a peer has provided a copy. Peers that fail are removed. */
    private Mono<Boolean> pull(TopicFeed<?> feed, Deque<Member> peers, boolean isInitial) {
        return Flux.fromIterable(peers)
                .concatMap(
                        peer -> copyFrom(peer, feed, isInitial)
                                .switchIfEmpty(Mono.fromRunnable(() -> peers.remove(peer))),
                        0)
                .next()
                .timeout(COPY_TIMEOUT, Mono.fromRunnable(() -> giveUp(feed, peers)), scheduler)
                .doOnNext(copy -> feed.inherit(copy, isInitial))
                .hasElement();
    }

    private static void giveUp(TopicFeed<?> feed, Deque<Member> peers) {
        log.warn(
                "Could not copy the browser stream of topic '{}' within {} s, so its pages may be reset. Lower grapevine.streams.buffer-size if the network is slow",
                feed.name(),
                COPY_TIMEOUT.toSeconds());
        peers.clear();
    }

    private Mono<BufferCopy> copyFrom(Member peer, TopicFeed<?> feed, boolean isInitial) {
        long askedAt = now();
        return service.with(CallOptions.defaults().withMember(peer)).stream(
                        HandoverFormat.encode(new HandoverFormat.Request(feed.name(), feed.known(isInitial))))
                .timeout(PEER_TIMEOUT, scheduler)
                .collectList()
                .filter(chunks -> !chunks.isEmpty())
                .map(chunks -> HandoverFormat.decode(chunks, askedAt))
                .doOnError(error -> log.atLevel(isInitial ? Level.WARN : Level.DEBUG)
                        .log(
                                "Could not copy the browser stream of topic '{}' from {}. Its pages may be reset, unless another instance has it: {}",
                                feed.name(),
                                peer.origin(),
                                error.toString()))
                .onErrorComplete();
    }

    private long now() {
        return scheduler.now(TimeUnit.MILLISECONDS)
                + grapevine.clockCorrection().toMillis();
    }
}
