package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Hashes;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * Runs each command at its key's owner: the highest-ranking responder that is neither leaving nor unresponsive.
 *
 * <p>When the candidates change, a member hands over the buckets that it no longer owns. It creates no bucket until the
 * others have done the same. A member that gets a key which it does not own forwards it. Each hop raises the rank or
 * excludes a member, so forwarding ends.
 */
final class BucketRouter implements BucketStore {

    private static final Logger log = LoggerFactory.getLogger(BucketRouter.class);

    /** Shorter timeouts let cold JVMs grant the limit twice. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    /** Ends before the timeout of the commands that wait for it. */
    private static final Duration SYNC_TIMEOUT = TIMEOUT.dividedBy(2);

    private static final Duration PROBE_INTERVAL = Duration.ofMillis(100);
    /** Ends a command's attempts after its second timeout. */
    private static final long RETRY_NANOS = TIMEOUT.toNanos() * 3 / 2;

    private static final int BATCH_SIZE = 256;
    private static final int CONCURRENT_BATCHES = 8;

    private final BucketNode node;
    private final RequestService<BucketMessage, byte[]> service;
    private final Operation operation;
    private final CompletableFuture<Void> announced;
    private @Nullable CompletableFuture<Void> opening;
    /** Guards itself and the fields below. */
    private final BucketTable table;

    private final Set<MemberId> unresponsive = new LinkedHashSet<>();
    private List<Member> responders = List.of();
    private List<MemberId> avoided = List.of();
    private boolean isLeaving;
    /** Whether its own buckets are the cluster's, unlike those that it made before it knew the others. */
    private boolean isEstablished;

    private CompletableFuture<Void> handedOver = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> settled = handedOver;

    BucketRouter(
            BucketNode node, BucketTable table, RequestService<BucketMessage, byte[]> service, Operation operation) {
        this.node = node;
        this.table = table;
        this.service = service;
        this.operation = operation;
        // Before its initial sync, a member does not know whom to ask for its buckets.
        Mono<Serving> serving = service.serve(Serving.MAX_CONCURRENCY, request -> handle(request.value()));
        this.announced = start(node.synced().then(serving.cache().then().or(node.delay(SYNC_TIMEOUT))));
    }

    /** Completes when the other members know that this one holds buckets. */
    Mono<Void> announced() {
        return await(announced);
    }

    /** Hands over all buckets. Later commands are forwarded. */
    Mono<Void> leave() {
        synchronized (table) {
            isLeaving = true;
            rebalance();
            return await(handedOver);
        }
    }

    @Override
    public Mono<byte[]> execute(String key, byte[] command) {
        Item item = new Item(digest(key), 0, false, Bytes.wrap(command));
        Mono<byte[]> run = Mono.defer(() -> run(item, List.of(), node.now()));
        return Mono.defer(() ->
                !announced.isDone() && node.expectsPeers() ? awaitOpening().then(run) : run);
    }

    /** Until it knows the others, a member would decide alone. A long initial sync delays only the first calls. */
    private synchronized Mono<Void> awaitOpening() {
        if (opening == null) {
            opening = start(announced().or(node.delay(TIMEOUT.multipliedBy(2))));
        }
        return await(opening);
    }

    /** Clients choose the keys, so they must not be able to find collisions. */
    private UUID digest(String key) {
        try {
            byte[] text = (service.name() + '\0' + key).getBytes(StandardCharsets.UTF_8);
            ByteBuffer hash =
                    ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text));
            return new UUID(hash.getLong(), hash.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every JDK has SHA-256", e);
        }
    }

    private Mono<byte[]> handle(BucketMessage message) {
        return switch (message.type()) {
            case BucketMessage.RUN -> run(message.items().get(0), message.excluded(), node.now());
            case BucketMessage.MERGE ->
                deliver(message.items(), message.excluded()).then(Mono.empty());
            case BucketMessage.SYNC -> {
                synchronized (table) {
                    refresh();
                    yield await(handedOver).then(Mono.empty());
                }
            }
            default -> throw new IllegalArgumentException("Unknown message type " + message.type());
        };
    }

    private Mono<byte[]> run(Item command, List<MemberId> excluded, long start) {
        return Mono.defer(() -> {
            MemberId owner;
            BucketMessage message;
            synchronized (table) {
                refresh();
                message = new BucketMessage(BucketMessage.RUN, withAvoided(excluded), List.of(command));
                owner = owner(command.key(), message.excluded());
                boolean isOwn = owner.equals(node.id());
                if (isOwn && (settled.isDone() || (isEstablished && table.contains(command.key(), node.now())))) {
                    return runHere(command);
                } else if (isOwn || (isLeaving && !settled.isDone())) {
                    return await(settled).then(run(command, excluded, start));
                }
            }
            return send(owner, message, TIMEOUT)
                    .onErrorResume(
                            error -> !(error instanceof RemoteFailureException),
                            error -> avoid(owner, error) && node.now() - start < RETRY_NANOS
                                    ? run(command, excluded, start)
                                    : runHere(command));
        });
    }

    private Mono<byte[]> runHere(Item command) {
        synchronized (table) {
            return Mono.just(table.apply(service.name(), operation, command, node.now()));
        }
    }

    /** Merges the buckets that this member owns, and sends the others to their owners. */
    private Mono<Void> deliver(List<Item> buckets, List<MemberId> excluded) {
        return Mono.defer(() -> {
            Map<MemberId, List<Item>> byOwner = new LinkedHashMap<>();
            List<MemberId> all;
            synchronized (table) {
                refresh();
                all = withAvoided(excluded);
                buckets.forEach(bucket -> byOwner.computeIfAbsent(owner(bucket.key(), all), any -> new ArrayList<>())
                        .add(bucket));
                keep(byOwner.getOrDefault(node.id(), List.of()));
                byOwner.remove(node.id());
            }
            return Flux.fromIterable(byOwner.entrySet())
                    .flatMap(part -> send(
                                    part.getKey(),
                                    new BucketMessage(BucketMessage.MERGE, all, part.getValue()),
                                    TIMEOUT)
                            .then()
                            .onErrorResume(error -> avoid(part.getKey(), error)
                                    ? deliver(part.getValue(), excluded)
                                    : Mono.fromRunnable(() -> keep(part.getValue()))))
                    .then();
        });
    }

    private void keep(List<Item> buckets) {
        synchronized (table) {
            buckets.forEach(bucket -> table.merge(service.name(), bucket, node.now()));
        }
    }

    private void refresh() {
        if (!service.responders().equals(responders)) {
            rebalance();
        }
    }

    private void rebalance() {
        isEstablished |= settled.isDone() && responders.stream().map(Member::id).anyMatch(node.id()::equals);
        responders = service.responders();
        boolean isCandidate = !isLeaving && isResponder(node.id());
        avoided = Stream.concat(unresponsive.stream(), Stream.of(node.id()).filter(self -> isLeaving))
                .toList();
        List<Item> foreign =
                table.take(service.name(), key -> !owner(key, avoided).equals(node.id()), node.now());
        Flux<Void> transfers = Flux.fromIterable(foreign)
                .buffer(BATCH_SIZE)
                .flatMap(batch -> deliver(batch, List.of()), CONCURRENT_BATCHES)
                .subscribeOn(node.threads()); // outside the lock
        handedOver = start(Mono.when(await(handedOver), foreign.isEmpty() ? Mono.empty() : transfers));
        BucketMessage sync = new BucketMessage(BucketMessage.SYNC, List.of(), List.of());
        // This member asks itself too: a bucket that it sends to a leaving member comes back.
        settled = !isCandidate || responders.size() == 1
                ? handedOver
                : start(Flux.fromIterable(responders)
                        .map(Member::id)
                        .filter(peer -> !unresponsive.contains(peer))
                        .flatMap(peer -> send(peer, sync, SYNC_TIMEOUT).onErrorComplete(), Integer.MAX_VALUE)
                        .then());
    }

    /** Ranks by rendezvous hashing. Without candidates, this member is the owner. */
    private MemberId owner(UUID key, List<MemberId> excluded) {
        MemberId owner = node.id();
        long best = Long.MIN_VALUE;
        for (Member responder : responders) {
            MemberId id = responder.id();
            long rank = Hashes.mix64(Hashes.mix64(key.getMostSignificantBits() ^ id.high()) ^ id.low());
            if (rank >= best && !excluded.contains(id)) {
                best = rank;
                owner = id;
            }
        }
        return owner;
    }

    private List<MemberId> withAvoided(List<MemberId> excluded) {
        return excluded.isEmpty()
                ? avoided
                : Stream.concat(excluded.stream(), avoided.stream()).distinct().toList();
    }

    /** Excludes a member until it answers a probe. Returns false if the error is not that member's silence. */
    private boolean avoid(MemberId member, Throwable error) {
        if (!(error instanceof RequestException) || error instanceof RemoteFailureException) {
            return false;
        }
        if (setUnresponsive(member, true)) {
            if (isResponder(member)) {
                log.info("The buckets of {} move to other members until it answers: {}", member, error.getMessage());
            }
            BucketMessage probe = new BucketMessage(BucketMessage.MERGE, List.of(), List.of());
            var unused = start(send(member, probe, TIMEOUT)
                    .onErrorComplete(failure -> !(failure instanceof RequestException) || !isResponder(member))
                    .retryWhen(Retry.from(failures -> failures.concatMap(
                            failure -> node.delay(PROBE_INTERVAL).thenReturn(failure))))
                    .then(Mono.fromRunnable(() -> setUnresponsive(member, false))));
        }
        return true;
    }

    private boolean setUnresponsive(MemberId member, boolean isUnresponsive) {
        synchronized (table) {
            boolean isChanged = isUnresponsive ? unresponsive.add(member) : unresponsive.remove(member);
            if (isChanged) {
                rebalance();
            }
            return isChanged;
        }
    }

    private boolean isResponder(MemberId member) {
        return service.responders().stream()
                .anyMatch(responder -> responder.id().equals(member));
    }

    private Mono<byte[]> send(MemberId member, BucketMessage message, Duration timeout) {
        return service.with(CallOptions.defaults().withMember(member).withTimeout(timeout))
                .request(message);
    }

    /** Errors mean that the node has stopped. */
    private static CompletableFuture<Void> start(Mono<Void> work) {
        return work.onErrorComplete().toFuture();
    }

    /** Each waiter continues on its own thread, because a caller may block it. */
    private Mono<Void> await(CompletableFuture<Void> work) {
        return work.isDone()
                ? Mono.empty()
                : Mono.fromFuture(work, true).publishOn(node.threads()).onErrorComplete();
    }
}
