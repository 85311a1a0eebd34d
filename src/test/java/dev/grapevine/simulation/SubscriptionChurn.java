package dev.grapevine.simulation;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.simulation.SubscriptionChecker.Kind;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Subscriptions that come and go while a few streams are busy. The seed decides what happens.
 *
 * <p>A run has rounds, most of them with faults. Each begins with streams that most members have muted, and ends when the
 * faults are healed and every {@link SubscriptionChecker} has what it is owed.
 */
final class SubscriptionChurn implements SubscriptionChecker.World {

    private static final List<String> TOPICS = List.of("orders.eu", "orders.us", "audit.eu.raw");
    private static final List<String> PATTERNS = List.of("orders.*", "*.eu.>", "*.us", "*.>");

    private static final int ROUNDS = 3;
    private static final int STEPS = 60;
    private static final int BUSY_STREAMS = 4;
    private static final int PROBE_BYTES = 40_000;
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /** Five members form a full mesh, and ten do not. */
    private static final NodeSettings FEW_PEERS = NodeSettings.defaults()
            .withOverlay(overlay -> overlay.withMaxPeers(6).withViews(views -> views.withViews(4, 12)));

    private static final int MAX_STREAMS = 24;
    private static final NodeSettings SMALL_TABLES =
            NodeSettings.defaults().withDissemination(topics -> topics.withMaxStreams(MAX_STREAMS));

    /** What a run has besides churn and faults. */
    enum Scenario {
        FULL_MESH,
        MODE_SWITCHES,
        FULL_TABLES
    }

    private record StreamKey(Origin publisher, String topic, Priority priority) {}

    private final SimulationRandom random;
    private final boolean crossesModes;
    private final boolean fillsTables;
    private final SimulatedCluster cluster;
    private final Map<Origin, MemberLife> lives = new LinkedHashMap<>();
    private final Map<StreamKey, NumberedStream> streams = new LinkedHashMap<>();
    private final Map<SubscriptionChecker, Disposable> subscriptions = new LinkedHashMap<>();
    private final List<NumberedStream> busy = new ArrayList<>();
    private @Nullable Duration calmSince;

    /** Whether members may have been unable to reach each other in this round. */
    private boolean wasCut;

    SubscriptionChurn(long seed, Scenario scenario, String replay) {
        this.random = SimulationRandom.derive(seed, "subscriptions");
        this.crossesModes = scenario == Scenario.MODE_SWITCHES;
        this.fillsTables = scenario == Scenario.FULL_TABLES;
        this.cluster = SimulatedCluster.builder()
                .members(crossesModes ? 10 : random.nextInt(fillsTables ? 4 : 3, 9))
                .settings(crossesModes ? FEW_PEERS : fillsTables ? SMALL_TABLES : NodeSettings.defaults())
                .zones(random.nextInt(3) == 0 ? new String[] {"x", "y"} : new String[0])
                .clockSkew(Duration.ofMillis(random.nextBoolean() ? 5 : 5_000))
                .observers(this::observer)
                .seed(seed)
                .replay(replay)
                .start();
    }

    private GrapevineObserver observer(int index) {
        return new GrapevineObserver() {
            @Override
            public void memberChanged(Member member, MemberStatus status) {
                if (status == MemberStatus.DEAD) {
                    life(index).removed(member.origin(), now());
                }
            }

            @Override
            public void rejected(RejectReason reason, String detail) {
                if (reason == RejectReason.TOO_MANY_STREAMS) {
                    TOPICS.stream().filter(detail::endsWith).forEach(life(index)::refused);
                }
            }
        };
    }

    /** Fails if a guarantee is broken. */
    void play() {
        cluster.onStart((index, node) -> lives.put(cluster.origin(index), new MemberLife(cluster, index)));
        settle();
        for (int round = 0; round < ROUNDS; round++) {
            if (crossesModes) {
                shrinkToFullMesh();
                cluster.advance(Duration.ofSeconds(15));
            }
            if (fillsTables) {
                fillTables();
            } else {
                muteStreams();
            }
            boolean hasFaults = random.nextInt(4) > 0;
            calmSince = hasFaults ? null : calmSince;
            for (int step = 0; step < STEPS; step++) {
                step(hasFaults);
                if (crossesModes && step == STEPS / 3) {
                    restartAll();
                } else if (crossesModes && step == 2 * STEPS / 3 && random.nextBoolean()) {
                    shrinkToFullMesh();
                }
            }
            settle();
        }
        cluster.context().check();
    }

    private void shrinkToFullMesh() {
        cluster.advance(Duration.ofMillis(2));
        while (running().size() > 5) {
            stop(anyLife());
        }
    }

    /** Returns whether a member had no room for a stream of the checked topics. */
    boolean hasOverflowed() {
        return lives.values().stream().anyMatch(life -> TOPICS.stream().anyMatch(life::hasRefused));
    }

    /** Fills the stream tables with other topics. Departures make room again. */
    private void fillTables() {
        renewStreams();
        int topics = MAX_STREAMS - TOPICS.size() * Priority.values().length;
        running().forEach(life -> useOtherTopics(life, random.nextInt(topics / 3, topics + 1)));
        cluster.advance(Duration.ofMillis(300));
        busy.forEach(this::publish);
        cluster.advance(Duration.ofMillis(random.nextInt(3_000)));
    }

    /** Cancels most subscriptions, and replaces some of the busy streams. */
    private void renewStreams() {
        List.copyOf(subscriptions.keySet()).stream()
                .filter(any -> random.nextInt(5) > 0)
                .forEach(this::cancel);
        cluster.advance(Duration.ofMillis(2_500));
        busy.removeIf(stream -> stream.publisher.hasEnded() || random.nextBoolean());
        while (busy.size() < BUSY_STREAMS) {
            busy.add(anyStream());
        }
    }

    /** Publishes enough for the other members to mute the busy streams. */
    private void muteStreams() {
        renewStreams();
        for (int i = 0; i < 4; i++) {
            busy.forEach(stream -> publish(stream, List.of(3_000), true));
            cluster.advance(Duration.ofMillis(300));
        }
        busy.forEach(stream -> stream.knownTo(running()));
        checkMuted(busy.get(0));
        int eviction = random.nextInt(40);
        if (eviction < 3) {
            flood(busy.get(0));
            cluster.advance(Duration.ofSeconds(3));
        } else if (eviction < 9) {
            makeIdle(busy.get(0).publisher);
        }
    }

    /** Publishes more than the publisher retains. */
    private void flood(NumberedStream stream) {
        int length = random.nextBoolean() ? NumberedStream.MAX_LENGTH : PROBE_BYTES;
        publish(stream, Collections.nCopies((18 << 20) / length, length), false);
    }

    /** Uses so many other topics that the publisher evicts the busy streams as idle, now or during the round. */
    private void makeIdle(MemberLife publisher) {
        useOtherTopics(publisher, 1_100);
        cluster.advance(Duration.ofMillis(random.nextInt(12_000)));
    }

    private void useOtherTopics(MemberLife publisher, int count) {
        publisher.published(count * 100);
        IntStream.range(0, count).forEach(i -> publisher
                .node
                .topic("room" + i, Codecs.utf8())
                .publish("")
                .subscribe());
    }

    /** Without this, a run would also pass if nothing were ever muted. */
    private void checkMuted(NumberedStream stream) {

        long subscribing = subscriptions.keySet().stream()
                .filter(checker -> checker.matches(stream.topic)
                        && checker.member != stream.publisher
                        && !checker.member.hasEnded())
                .map(checker -> checker.member)
                .distinct()
                .count();
        long before = bytesSent();
        publish(stream, List.of(PROBE_BYTES), true);
        cluster.advance(Duration.ofMillis(20));
        long copies = (bytesSent() - before) / PROBE_BYTES;
        if (copies > subscribing) {
            throw cluster.failure(
                    "Sent " + copies + " copies of " + stream + " for " + subscribing + " subscribing members");
        }
    }

    private long bytesSent() {
        return IntStream.range(0, cluster.size() * cluster.size())
                .mapToLong(pair -> cluster.bytesSent(pair / cluster.size(), pair % cluster.size()))
                .sum();
    }

    private void step(boolean hasFaults) {
        pause();
        NumberedStream stream = random.nextInt(6) == 0 ? anyStream() : any(busy);
        int action = random.nextInt(20);
        if (action < 10) {
            publish(stream);
        } else if (action < 14) {
            subscribeAround(stream, hasFaults);
        } else if (action < 17 && !subscriptions.isEmpty()) {
            SubscriptionChecker cancelled = any(List.copyOf(subscriptions.keySet()));
            cancel(cancelled);
            if (random.nextInt(3) == 0) {
                pause();
                subscribe(cancelled.member, any(TOPICS));
            }
        } else if (action >= 17 && hasFaults) {
            breakSomething(anyLife());
        }
    }

    /** Often shorter than a round trip, and now and then long enough for streams to be muted again. */
    private void pause() {
        int kind = random.nextInt(20);
        if (kind >= 3) {
            long longest = kind < 8 ? 4_000 : kind < 18 ? 300_000 : 4_000_000;
            cluster.advance(Duration.ofNanos(1_000 * random.nextLong(longest)));
        }
    }

    /** Subscribes, and provokes the races of a resuming stream: a publication, then the end of its publisher. */
    private void subscribeAround(NumberedStream stream, boolean hasFaults) {
        MemberLife member = anyLife();
        subscribe(member, stream.topic);
        if (random.nextInt(150) == 0) {
            flood(stream);
        } else if (random.nextInt(4) > 0) {
            publish(stream);
        }
        int sequel = random.nextInt(12);
        if (sequel < 4 && random.nextBoolean()) {
            cluster.advance(Duration.ofNanos(random.nextLong(5_000_000)));
        }
        if (sequel == 0) {
            stop(stream.publisher);
        } else if (sequel == 1 && hasFaults) {
            crash(stream.publisher);
        } else if (sequel < 4 && hasFaults) {
            breakSomething(sequel == 2 ? stream.publisher : member);
        }
    }

    private void publish(NumberedStream stream) {
        int count = random.nextInt(8) == 0 ? random.nextInt(10, 80) : random.nextInt(1, 4);
        publish(stream, Stream.generate(this::length).limit(count).toList(), random.nextInt(3) > 0);
    }

    private void publish(NumberedStream stream, List<Integer> lengths, boolean singly) {
        if (!stream.publisher.hasEnded()) {
            subscriptions.keySet().forEach(subscription -> subscription.publishing(stream));
            stream.publish(lengths, singly);
        }
    }

    private int length() {
        int kind = random.nextInt(100);
        return kind == 0 ? random.nextInt(50_000, 200_000) : random.nextInt(kind < 30 ? 6_000 : 200);
    }

    private void subscribe(MemberLife member, String topic) {
        if (member.hasEnded()) {
            return;
        }
        Kind kind = any(List.of(Kind.values()));
        String filter = random.nextInt(4) == 0 ? any(PATTERNS) : topic;
        SubscriptionChecker checker = new SubscriptionChecker(this, member, filter, kind);
        streams.values().forEach(checker::existing);
        Flux<?> consumed = consume(member, filter, kind, checker);
        subscriptions.put(
                checker,
                consumed.subscribe(next -> {}, error -> ended(checker, error), () -> ended(checker, "completion")));
    }

    private Flux<?> consume(MemberLife member, String filter, Kind kind, SubscriptionChecker checker) {
        boolean isSlow = kind == Kind.BACKPRESSURE || kind == Kind.SMALL_BUFFER;
        Function<Delivery<Envelope<Bytes>>, Mono<?>> consumer = delivery -> {
            checker.delivered(delivery);
            return isSlow ? Mono.delay(Duration.ofMillis(2), cluster.scheduler()) : Mono.empty();
        };
        Flux<Delivery<Envelope<Bytes>>> deliveries;
        if (TOPICS.contains(filter)) {
            Topic<Envelope<Bytes>> topic = member.node
                    .topic(filter, Codecs.bytes())
                    .with(options(kind))
                    .envelopes();
            deliveries = kind == Kind.HANDLE ? topic.handle(consumer).map(Unhandled::delivery) : topic.deliveries();
        } else {
            TopicPattern<Envelope<Bytes>> pattern = member.node
                    .matching(filter, Codecs.bytes())
                    .with(options(kind))
                    .envelopes();
            deliveries = kind == Kind.HANDLE ? pattern.handle(consumer).map(Unhandled::delivery) : pattern.deliveries();
        }
        return isSlow ? deliveries.concatMap(consumer) : deliveries.doOnNext(checker::delivered);
    }

    private static SubscriberOptions options(Kind kind) {
        return switch (kind) {
            case BACKPRESSURE -> SubscriberOptions.defaults().withBackpressure(Duration.ofSeconds(5));
            case SMALL_BUFFER -> SubscriberOptions.defaults().withBuffer(32, Overflow.DROP_OLDEST);
            case RETAINED -> SubscriberOptions.defaults().withStart(Start.RETAINED);
            default -> SubscriberOptions.defaults();
        };
    }

    private void ended(SubscriptionChecker checker, Object signal) {
        if (!checker.member.hasEnded()) {
            report(checker + " ended with " + signal);
        }
    }

    /** Without faults, a subscription that is cancelled has had time for all but the latest messages. */
    private void cancel(SubscriptionChecker checker) {
        Duration due = now().minusSeconds(3);
        if (calmSince != null && !crossesModes && !checker.member.hasEnded() && checker.since.compareTo(due) < 0) {
            checker.missing(due).ifPresent(this::report);
        }
        subscriptions.remove(checker).dispose();
    }

    private void breakSomething(MemberLife victim) {
        Faults faults = cluster.faults();
        switch (random.nextInt(14)) {
            case 0 -> crash(victim);
            case 1 -> stop(victim);
            case 2, 3 -> restartAll();
            case 4, 5 -> cluster.heal();
            case 6 -> faults.clock(victim.index, Duration.ofHours(random.nextInt(-1, 2)));
            case 7 -> faults.duplication(0.1);
            case 8 ->
                faults.latency(Duration.ofMillis(random.nextInt(1, 80)), Duration.ofMillis(random.nextInt(1, 40)));
            default -> cut(victim);
        }
    }

    private void cut(MemberLife victim) {
        wasCut = true;
        lives.values().forEach(MemberLife::disturbed);
        Set<Integer> one = new TreeSet<>(Set.of(victim.index));
        Set<Integer> other = new TreeSet<>();
        IntStream.range(0, cluster.size())
                .filter(member -> member != victim.index)
                .forEach(member -> (random.nextInt(3) == 0 ? one : other).add(member));
        Set<Integer> peer = Set.of((victim.index + random.nextInt(1, cluster.size())) % cluster.size());
        switch (random.nextInt(8)) {
            case 0, 1 -> cluster.faults().loss(random.nextInt(1, 20) / 100.0);
            case 2 -> cluster.stall(victim.index, Duration.ofMillis(random.nextInt(12_000)));
            case 3 -> cluster.partition(one, other);
            case 4 -> cluster.partitionOneWay(random.nextBoolean() ? peer : other, Set.of(victim.index));
            case 5 -> cluster.partition(Set.of(victim.index), peer);
            case 6 -> cluster.faults().reordering(0.2);
            default -> cluster.faults().reject(Set.of(victim.index), peer);
        }
    }

    private void crash(MemberLife life) {
        if (mayEnd(life)) {
            life.crashed();
            cluster.crash(life.index);
        }
    }

    private void stop(MemberLife life) {
        if (mayEnd(life)) {
            cluster.stop(life.index);
            life.stopping(!wasCut);
        }
    }

    private boolean mayEnd(MemberLife life) {
        return !life.hasEnded()
                && life.start.compareTo(now().minusMillis(1)) < 0
                && running().size() > 2;
    }

    /** A restart would kill a member that is still stopping. */
    private void restartAll() {
        IntStream.range(0, cluster.size())
                .filter(index -> !life(index).isStopping())
                .forEach(cluster::restart);
    }

    /** Heals all faults, and waits until no subscription lacks anything. */
    private void settle() {
        cluster.heal();
        cluster.faults().latency(Duration.ofNanos(500_000), Duration.ofNanos(500_000));
        if (!cluster.runUntil(() -> lives.values().stream().noneMatch(MemberLife::isStopping), PATIENCE)) {
            throw cluster.failure("A member does not stop");
        }
        restartAll();
        cluster.awaitMembership(PATIENCE);
        cluster.advance(Duration.ofSeconds(10));
        List.copyOf(subscriptions.keySet()).stream()
                .filter(checker -> checker.member.hasEnded())
                .forEach(this::cancel);
        for (int waited = 0; missing().isPresent(); waited++) {
            if (waited == PATIENCE.toSeconds()) {
                throw cluster.failure(missing().orElseThrow());
            }
            cluster.advance(Duration.ofSeconds(1));
        }
        wasCut = false;
        calmSince = calmSince == null ? now() : calmSince;
    }

    private Optional<String> missing() {
        Stream<String> pending = streams.values().stream()
                .filter(stream -> !stream.publisher.hasEnded() && stream.accepted() < stream.called())
                .map(stream -> stream + " does not accept message " + (stream.accepted() + 1));
        return Stream.concat(
                        pending, subscriptions.keySet().stream().flatMap(checker -> checker.missing(now()).stream()))
                .findFirst();
    }

    private NumberedStream anyStream() {
        return stream(anyLife(), any(TOPICS), random.nextInt(4) == 0 ? Priority.CRITICAL : Priority.NORMAL);
    }

    private MemberLife anyLife() {
        return any(running());
    }

    private List<MemberLife> running() {
        return lives.values().stream().filter(life -> !life.hasEnded()).toList();
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private MemberLife life(int index) {
        return life(cluster.origin(index));
    }

    @Override
    public MemberLife life(Origin origin) {
        return lives.get(origin);
    }

    @Override
    public NumberedStream stream(MemberLife publisher, String topic, Priority priority) {
        return streams.computeIfAbsent(
                new StreamKey(publisher.origin, topic, priority),
                key -> new NumberedStream(cluster, publisher, topic, priority));
    }

    @Override
    public Duration now() {
        return cluster.time();
    }

    @Override
    public @Nullable Duration calmSince() {
        return calmSince;
    }

    @Override
    public boolean hasPartialViews() {
        return crossesModes;
    }

    @Override
    public void report(String violation) {
        cluster.report(violation);
    }
}
