package dev.grapevine.micrometer;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineObserver.DropReason;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.TlsStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * An observer that exposes a node's activity as meters in any number of registries.
 *
 * <p>It counts from its creation, so a registry that is bound later includes all earlier counts; timers record only
 * while bound. Counting a message costs one lookup and one addition.
 *
 * <table>
 *   <caption>Meters</caption>
 *   <tr><th>name</th><th>kind</th><th>tags</th></tr>
 *   <tr><td>{@code grapevine.members}</td><td>gauge</td><td>{@code state}: alive, suspect</td></tr>
 *   <tr><td>{@code grapevine.departures}</td><td>counter</td><td>{@code state}: left, dead</td></tr>
 *   <tr><td>{@code grapevine.links}</td><td>gauge</td><td></td></tr>
 *   <tr><td>{@code grapevine.links.state}</td><td>gauge, links</td>
 *     <td>{@code state}: the values of {@link LinkState}</td></tr>
 *   <tr><td>{@code grapevine.links.unhealthy}</td><td>gauge, 1 for each of up to 8 links while they are unhealthy</td>
 *     <td>{@code peer}; {@code address}; {@code state}</td></tr>
 *   <tr><td>{@code grapevine.links.rtt.longest}</td><td>gauge, the slowest link's round trip</td><td></td></tr>
 *   <tr><td>{@code grapevine.tls.links.plain}, {@code .certificate.days}</td>
 *     <td>gauges, only with TLS: unencrypted links, and days until the certificate expires</td><td></td></tr>
 *   <tr><td>{@code grapevine.tls.refused}</td><td>counter, only with TLS</td>
 *     <td>{@code cause}: the values of {@link Distrust}</td></tr>
 *   <tr><td>{@code grapevine.health.score}</td><td>gauge, 0 to 8</td><td></td></tr>
 *   <tr><td>{@code grapevine.gossip.fanout}, {@code .interval}, {@code .batch}</td>
 *     <td>gauges: peers, seconds and bytes per round</td><td>{@code gossip}: membership, writes; topics (digest
 *     interval only)</td></tr>
 *   <tr><td>{@code grapevine.gossip.retry}, {@code .repair}</td>
 *     <td>gauges: seconds until messages are requested again, max bytes retransmitted per second</td>
 *     <td>{@code gossip}: topics</td></tr>
 *   <tr><td>{@code grapevine.gossip.reason}</td><td>gauge, 1 while this reason adjusts the gossip rate</td>
 *     <td>{@code gossip}; {@code reason}: size, loss, round_trip, budget</td></tr>
 *   <tr><td>{@code grapevine.gossip.loss}</td><td>gauge, loss ratio</td><td></td></tr>
 *   <tr><td>{@code grapevine.gossip.decisions}</td><td>counter</td><td></td></tr>
 *   <tr><td>{@code grapevine.isolated}</td><td>gauge, 0 or 1</td><td></td></tr>
 *   <tr><td>{@code grapevine.voters.majority}, {@code .absent}</td>
 *     <td>gauges: 0 while a ready member lacks a majority that is in use, otherwise 1; dead voters that still count</td><td></td></tr>
 *   <tr><td>{@code grapevine.voters.awaited}</td><td>gauge, 1 for each of up to 8 absent voters while there is no majority</td>
 *     <td>{@code voter}</td></tr>
 *   <tr><td>{@code grapevine.flapping}</td><td>gauge, flapping members</td><td></td></tr>
 *   <tr><td>{@code grapevine.links.flapping}</td><td>gauge, 0 or 1</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.diverged}</td><td>gauge, maps that have diverged from a peer's</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.ready}</td><td>gauge, 1 once initial sync has completed or timed out</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.filling.entries}, {@code .expected}</td>
 *     <td>gauges: entries received and expected during the initial sync</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.lag}</td><td>timer, from a remote write until it is applied</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.missing}</td><td>gauge, known writes that are not applied yet</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.difference.age}, {@code .compared.age}</td>
 *       <td>gauges, seconds since the oldest difference, and since the oldest comparison</td><td></td></tr>
 *   <tr><td>{@code grapevine.maps.left.behind}</td><td>counter, writes not handed over at shutdown</td><td></td></tr>
 *   <tr><td>{@code grapevine.state.bytes}, {@code .budget.bytes}</td>
 *     <td>gauges: the heap of all stores and enqueued jobs, and its budget</td><td></td></tr>
 *   <tr><td>{@code grapevine.storage.disk.bytes}, {@code .queued.bytes}, {@code .failed}, {@code .damaged.files}</td>
 *     <td>gauges, only with storage: the {@link StorageStatus}</td><td></td></tr>
 *   <tr><td>{@code grapevine.storage.syncs}, {@code .snapshots}</td><td>timers, only with storage</td><td></td></tr>
 *   <tr><td>{@code grapevine.storage.snapshot.bytes}, {@code .load.entries}, {@code .load.time}</td>
 *     <td>gauges, only with storage: the latest snapshot, and the load at the start</td><td></td></tr>
 *   <tr><td>{@code grapevine.join.state}</td><td>gauge, 1 for the current state</td>
 *     <td>{@code state}: alone, joining, seeking, joined, isolated, superseded, left</td></tr>
 *   <tr><td>{@code grapevine.probes}</td><td>counter</td>
 *     <td>{@code outcome}: acked, acked_indirectly, failed</td></tr>
 *   <tr><td>{@code grapevine.probe.rtt}</td><td>timer</td><td></td></tr>
 *   <tr><td>{@code grapevine.protocol}</td><td>counter</td>
 *     <td>{@code event}: the other values of {@link ProtocolEvent}</td></tr>
 *   <tr><td>{@code grapevine.messages}</td><td>counter</td><td>{@code topic}; {@code direction}: out, in;
 *     {@code outcome}: published, delivered, lost, missed</td></tr>
 *   <tr><td>{@code grapevine.requests}</td><td>timer, at the caller</td>
 *     <td>{@code service}; {@code outcome}: the values of {@link CallOutcome}</td></tr>
 *   <tr><td>{@code grapevine.jobs}</td><td>timer, at the sender, including the wait and all attempts</td>
 *     <td>{@code queue}; {@code outcome}: the values of {@link CallOutcome}</td></tr>
 *   <tr><td>{@code grapevine.jobs.backlog}, {@code .backlog.bytes}</td><td>gauges, the sender's unfinished jobs</td>
 *     <td>{@code queue}</td></tr>
 *   <tr><td>{@code grapevine.jobs.stored}</td><td>gauge, the enqueued jobs of the whole cluster</td>
 *     <td>{@code queue}; {@code state}: waiting, delayed, retrying, dead</td></tr>
 *   <tr><td>{@code grapevine.jobs.running}, {@code grapevine.jobs.stored.bytes}, {@code grapevine.jobs.oldest.age}</td>
 *     <td>gauges: those at a worker, their size, and seconds since the oldest waiting one became due</td><td>{@code queue}</td></tr>
 *   <tr><td>{@code grapevine.jobs.retries}, {@code .dead.letters}</td><td>counters</td><td>{@code queue}</td></tr>
 *   <tr><td>{@code grapevine.atomic.calls}</td><td>timer</td><td>{@code map}; {@code outcome}: the values of {@link CallOutcome}</td></tr>
 *   <tr><td>{@code grapevine.atomic.conflicts}</td><td>counter, rounds lost to another member</td><td>{@code map}</td></tr>
 *   <tr><td>{@code grapevine.limits.attempts}</td><td>counter</td><td>{@code limiter}; {@code outcome}: granted, refused</td></tr>
 *   <tr><td>{@code grapevine.limits.evictions}</td><td>counter, buckets evicted while in use</td><td></td></tr>
 *   <tr><td>{@code grapevine.dropped}</td><td>counter</td><td>{@code reason}: outbox_full, lagging, no_link;
 *     {@code lane}: control, critical, data, bulk</td></tr>
 *   <tr><td>{@code grapevine.backlog.messages}, {@code .bytes}</td><td>gauges, messages not consumed yet</td>
 *     <td></td></tr>
 *   <tr><td>{@code grapevine.outbox}</td><td>gauge, bytes queued for peers</td><td>{@code lane}</td></tr>
 *   <tr><td>{@code grapevine.rejected}</td><td>counter</td><td>{@code reason}: the values of
 *     {@link RejectReason}</td></tr>
 * </table>
 *
 * <p>Only {@code grapevine.links.unhealthy} and {@code grapevine.voters.awaited} identify members. Every other tag value
 * is registered when a registry is bound. The first topics, up to a limit, are tagged by name. Further topics are tagged {@code other},
 * as is a topic of that name. Services, queues, limiters and atomic maps each have the same limit.
 *
 * <p>As usual in Micrometer, a registry references this observer weakly; the node keeps it reachable. Nodes that share
 * a registry need distinguishing tags. This class is thread-safe.
 *
 * <p>{@code delivered} counts a message once on each member that receives it, including the publisher, however many
 * subscribers the member has. For a pattern subscription, {@code missed} has the pattern as its topic.
 * {@code grapevine.requests} counts {@code requestAll} once per responder. The timer and counters of a job are recorded
 * by its sender, or by the member that has taken the job over. For percentiles in Spring Boot, set
 * {@code management.metrics.distribution.percentiles-histogram.grapevine.requests=true}.
 */
public final class MicrometerObserver implements GrapevineObserver, MeterBinder {

    /** The default number of topics, of services and of queues that are tagged with their own name. */
    public static final int DEFAULT_MAX_TOPICS = 64;

    private final Tags tags;
    private final PresentMembers members = new PresentMembers();
    private final MetersByName<TopicMeters> topics;
    private final MetersByName<OutcomeTimers> services;
    private final MetersByName<QueueMeters> queues;
    private final MetersByName<LimiterMeters> limiters;
    private final MetersByName<AtomicMapMeters> atomicMaps;
    private final LongAdder bucketEvictions = new LongAdder();
    private final EnumCounters<MemberStatus> departures;
    private final EnumCounters<ProtocolEvent> probes;
    private final EnumCounters<ProtocolEvent> protocol;
    private final Map<Lane, EnumCounters<DropReason>> dropped = new EnumMap<>(Lane.class);
    private final Map<Lane, AtomicLong> outboxes = new EnumMap<>(Lane.class);
    private final EnumCounters<RejectReason> rejected;
    private final GossipMeters gossip = new GossipMeters();
    private final MapMeters maps = new MapMeters();
    private final ConvergenceMeters convergence = new ConvergenceMeters();
    private final LinkMeters linkHealth = new LinkMeters();
    private final VoterMeters voters = new VoterMeters();
    private final TlsMeters tls;
    private final StorageMeters storage;
    private final List<Timer> roundTrips = new CopyOnWriteArrayList<>();
    private volatile @Nullable JoinState joinState;
    private volatile int links;
    private volatile long backlogMessages;
    private volatile long backlogBytes;
    private volatile NodeHealth health = NodeHealth.GOOD;

    /** Creates an observer with no common tags and {@link #DEFAULT_MAX_TOPICS}. */
    public MicrometerObserver() {
        this(Tags.empty(), DEFAULT_MAX_TOPICS);
    }

    /**
     * Creates an observer that adds common tags to every meter.
     *
     * @param tags the common tags, for example one that distinguishes this node from another in the same process
     * @param maxTopics the number of topics, of services and of queues that are tagged with their own name, at least 0
     * @throws IllegalArgumentException if {@code maxTopics} is negative
     */
    public MicrometerObserver(Iterable<Tag> tags, int maxTopics) {
        if (maxTopics < 0) {
            throw new IllegalArgumentException("maxTopics must be at least 0, but was " + maxTopics);
        }
        this.tags = Tags.of(tags);
        this.topics = new MetersByName<>(this.tags, "topic", maxTopics, TopicMeters::new);
        this.services = new MetersByName<>(
                this.tags,
                "service",
                maxTopics,
                () -> new OutcomeTimers("grapevine.requests", "Time from making a request until it ends"));
        this.queues = new MetersByName<>(this.tags, "queue", maxTopics, QueueMeters::new);
        this.limiters = new MetersByName<>(this.tags, "limiter", maxTopics, LimiterMeters::new);
        this.atomicMaps = new MetersByName<>(this.tags, "map", maxTopics, AtomicMapMeters::new);
        this.tls = new TlsMeters(this.tags);
        this.storage = new StorageMeters(this.tags);
        this.departures = new EnumCounters<>(
                MemberStatus.class, "grapevine.departures", "state", "Members that left or died", s -> !s.isPresent());
        this.probes = new EnumCounters<>(
                ProtocolEvent.class, "grapevine.probes", "outcome", "Probes by outcome", ProbeOutcomes::isProbe);
        this.protocol = new EnumCounters<>(
                ProtocolEvent.class,
                "grapevine.protocol",
                "event",
                "Protocol events",
                event -> !ProbeOutcomes.isProbe(event));
        for (Lane lane : Lane.values()) {
            dropped.put(
                    lane,
                    new EnumCounters<>(
                            DropReason.class,
                            "grapevine.dropped",
                            "reason",
                            "Outgoing frames that were dropped",
                            r -> true));
            outboxes.put(lane, new AtomicLong());
        }
        this.rejected = new EnumCounters<>(
                RejectReason.class, "grapevine.rejected", "reason", "Input from peers that was rejected", r -> true);
    }

    /**
     * Registers the meters with all their tag values. The meters of a topic, service or queue are registered when it is
     * first seen.
     *
     * @param registry the registry
     */
    @Override
    public void bindTo(MeterRegistry registry) {
        for (MemberStatus status : PresentMembers.STATES) {
            Gauge.builder("grapevine.members", members, present -> present.count(status))
                    .tags(tags.and("state", TagValues.of(status)))
                    .description("Members in the view, this one included")
                    .register(registry);
        }
        for (JoinState state : EnumSet.range(JoinState.ALONE, JoinState.LEFT)) { // the states that observers receive
            Gauge.builder("grapevine.join.state", this, observer -> observer.joinState == state ? 1 : 0)
                    .tags(tags.and("state", TagValues.of(state)))
                    .description("1 for the current join state")
                    .register(registry);
        }
        Gauge.builder("grapevine.links", this, observer -> observer.links)
                .tags(tags)
                .description("Open links to peers")
                .register(registry);
        linkHealth.bindTo(registry, tags);
        voters.bindTo(registry, tags);
        bindHealth(registry);
        gossip.bindTo(registry, tags);
        maps.bindTo(registry, tags);
        convergence.bindTo(registry, tags);
        tls.bindTo(registry);
        storage.bindTo(registry);
        departures.bindTo(registry, tags);
        probes.bindTo(registry, tags, ProbeOutcomes::tagValue);
        protocol.bindTo(registry, tags);
        bindLanes(registry);
        bindBacklog(registry);
        rejected.bindTo(registry, tags);
        topics.bindTo(registry);
        services.bindTo(registry);
        queues.bindTo(registry);
        limiters.bindTo(registry);
        atomicMaps.bindTo(registry);
        FunctionCounter.builder("grapevine.limits.evictions", bucketEvictions, LongAdder::sum)
                .tags(tags)
                .description("Buckets that were evicted while in use")
                .register(registry);
        roundTrips.add(Timer.builder("grapevine.probe.rtt")
                .tags(tags)
                .description("Round-trip time of acknowledged direct probes")
                .register(registry));
    }

    private void bindBacklog(MeterRegistry registry) {
        Gauge.builder("grapevine.backlog.messages", this, observer -> observer.backlogMessages)
                .tags(tags)
                .description("Messages that subscribers have not consumed yet")
                .register(registry);
        Gauge.builder("grapevine.backlog.bytes", this, observer -> observer.backlogBytes)
                .tags(tags)
                .baseUnit("bytes")
                .description("Heap used by messages that subscribers have not consumed yet")
                .register(registry);
    }

    private void bindLanes(MeterRegistry registry) {
        dropped.forEach((lane, counters) -> counters.bindTo(registry, tags.and("lane", TagValues.of(lane))));
        outboxes.forEach((lane, bytes) -> Gauge.builder("grapevine.outbox", bytes, AtomicLong::get)
                .tags(tags.and("lane", TagValues.of(lane)))
                .baseUnit("bytes")
                .description("Bytes queued for peers, across all links")
                .register(registry));
    }

    private void bindHealth(MeterRegistry registry) {
        Gauge.builder("grapevine.health.score", this, observer -> observer.health.score())
                .tags(tags)
                .description("Local health score: from 0 (probes are answered in time) to 8")
                .register(registry);
        Gauge.builder("grapevine.isolated", this, observer -> observer.health.isolated() ? 1 : 0)
                .tags(tags)
                .description("1 while this member sees no other member although it expects some")
                .register(registry);
        Gauge.builder("grapevine.flapping", this, observer -> observer.health
                        .flapping()
                        .size())
                .tags(tags)
                .description("Members that repeatedly disappear and return")
                .register(registry);
        Gauge.builder("grapevine.maps.diverged", this, observer -> observer.health
                        .diverged()
                        .size())
                .tags(tags)
                .description("Maps whose content differs from a peer's although both have applied the same writes")
                .register(registry);
        Gauge.builder("grapevine.links.flapping", this, observer -> observer.health.linksFlapping() ? 1 : 0)
                .tags(tags)
                .description("1 while the links to at least half of the peers fail repeatedly")
                .register(registry);
    }

    @Override
    public void memberChanged(Member member, MemberStatus status) {
        members.changed(member.origin(), status);
        departures.add(status, 1);
        if (!status.isPresent()) {
            convergence.memberGone(member.origin());
        }
    }

    @Override
    public void joinChanged(JoinState state) {
        joinState = state;
        if (state == JoinState.LEFT) {
            voters.changed(null);
        }
    }

    @Override
    public void quorumChanged(Quorum quorum) {
        voters.changed(joinState == JoinState.LEFT ? null : quorum);
    }

    @Override
    public void healthChanged(NodeHealth health) {
        this.health = health;
    }

    @Override
    public void initialSyncChanged(InitialSync sync) {
        maps.initialSyncChanged(sync);
        voters.readinessChanged(sync.isReady());
    }

    @Override
    public void leftBehind(long operations) {
        maps.leftBehind(operations);
    }

    @Override
    public void stateSizeChanged(long bytes, long budget) {
        maps.stateSizeChanged(bytes, budget);
    }

    @Override
    public void compared(Comparison comparison) {
        convergence.compared(comparison);
    }

    @Override
    public void writesApplied(String map, int count, Duration lag) {
        convergence.writesApplied(count, lag);
    }

    @Override
    public void linksChanged(int links) {
        this.links = links;
    }

    @Override
    public void linksSampled(List<LinkStatus> links) {
        linkHealth.sampled(links);
    }

    @Override
    public void tlsChanged(TlsStatus status) {
        tls.changed(status);
    }

    @Override
    public void storageLoaded(long entries, long nanos) {
        storage.loaded(entries, nanos);
    }

    @Override
    public void storageChanged(StorageStatus status) {
        storage.changed(status);
    }

    @Override
    public void storageSynced(long nanos) {
        storage.synced(nanos);
    }

    @Override
    public void snapshotWritten(long bytes, long nanos) {
        storage.snapshotWritten(bytes, nanos);
    }

    @Override
    public void protocol(ProtocolEvent event, long count) {
        probes.add(event, count);
        protocol.add(event, count);
    }

    @Override
    public void roundTrip(long nanos) {
        for (Timer timer : roundTrips) {
            timer.record(nanos, TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void tuned(Tuning tuning) {
        gossip.tuned(tuning);
    }

    @Override
    public void published(String topic, int count) {
        topics.of(topic).published.add(count);
    }

    @Override
    public void delivered(String topic, int count) {
        topics.of(topic).delivered.add(count);
    }

    @Override
    public void lost(String topic, long count) {
        topics.of(topic).lost.add(count);
    }

    @Override
    public void subscriberMissed(String topic, long count) {
        topics.of(topic).missed.add(count);
    }

    @Override
    public void requestEnded(String service, CallOutcome outcome, long nanos) {
        services.of(service).record(outcome, nanos);
    }

    @Override
    public void atomicCallEnded(String map, CallOutcome outcome, long nanos) {
        atomicMaps.of(map).calls.record(outcome, nanos);
    }

    @Override
    public void atomicConflict(String map) {
        atomicMaps.of(map).conflicts.increment();
    }

    @Override
    public void permitsRequested(String limiter, boolean isGranted) {
        limiters.of(limiter).record(isGranted);
    }

    @Override
    public void bucketEvicted() {
        bucketEvictions.increment();
    }

    @Override
    public void jobEnded(String queue, CallOutcome outcome, long nanos) {
        queues.of(queue).ended(outcome, nanos);
    }

    @Override
    public void jobRetried(String queue) {
        queues.of(queue).retried();
    }

    @Override
    public void deadLetterExpired(String queue) {
        queues.of(queue).expired();
    }

    @Override
    public void jobBacklogChanged(String queue, long jobs, long bytes) {
        queues.of(queue).backlogChanged(queue, jobs, bytes);
    }

    @Override
    public void storedJobsChanged(QueueStats stats) {
        queues.of(stats.queue()).stored.changed(stats);
    }

    @Override
    public void framesDropped(DropReason reason, Lane lane, long count) {
        Objects.requireNonNull(dropped.get(lane)).add(reason, count);
    }

    @Override
    public void backlogChanged(long messages, long bytes) {
        backlogMessages = messages;
        backlogBytes = bytes;
    }

    @Override
    public void outboxChanged(Lane lane, long bytes) {
        Objects.requireNonNull(outboxes.get(lane)).set(bytes);
    }

    @Override
    public void rejected(RejectReason reason, String detail) {
        rejected.add(reason, 1);
    }
}
