package dev.grapevine.spring;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.membership.MembershipSettings;
import dev.grapevine.protocol.tuning.TuningSettings;
import dev.grapevine.transport.LaneWeights;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties of the application's node, as listed in {@code docs/reference/settings.md}.
 *
 * <p>The secret is not among them, so that no endpoint or error prints it.
 *
 * <p>Quotes and spaces around a value are ignored, as is a trailing comma in a list. Metadata keeps its quotes. An
 * empty {@code grapevine.storage.path} turns storage off. {@code grapevine.storage.sync} also accepts Redis's
 * {@code everysec} and {@code no}.
 *
 * <p>The warnings about mistaken properties need the jar's {@code META-INF/spring-configuration-metadata.json}, so a
 * shaded jar must keep that file.
 *
 * @param enabled Whether to create a Grapevine node.
 * @param cluster Cluster name. Only instances with the same name connect. Defaults to spring.application.name.
 * @param name Display name of this instance. Defaults to its address.
 * @param bind Address to listen on, as host:port. Port 0 selects a free port. Defaults to 0.0.0.0:7946 with a secret,
 *     an SSL bundle or a trusted network, and to 127.0.0.1:7946 otherwise.
 * @param advertise Address that peers connect to, as host or host:port. Derived from the bound address by default.
 * @param seeds Addresses through which to join the cluster: host, host:port, srv:name for a DNS SRV record,
 *     service:name for a service discovered by Spring Cloud, "database:" for a table in the application's database, or
 *     only "local:" for instances on this machine. Every address of a seed is tried, and names are resolved again while
 *     the node runs. The list may include this instance.
 * @param trustedNetwork Whether this instance may use the network without a secret or an SSL bundle, because only
 *     trusted hosts can reach its port.
 * @param zone Failure domain of this instance, such as an availability zone.
 * @param metadata Metadata visible to other members: at most 64 entries and 4096 characters in total. The web server's
 *     port is added as http.port.
 * @param membership Failure detection settings.
 * @param links Limits of the connections between instances.
 * @param topics Limits of topics.
 * @param maps Limits of replicated maps.
 * @param gossip Gossip tuning and bandwidth limits.
 * @param expectedMembers Floor for the number of voters, from which a majority is computed. None by default, and
 *     ignored with the seed "local:".
 * @param retireAbsentMembers Whether this instance continues without the absent voters if it lacks a majority when it
 *     becomes ready. Set it for one start only, and only if they have stopped.
 * @param drainTimeout Maximum time that shutdown waits for running responders and workers, this instance's requests
 *     and send calls, topic subscribers, and work under leases, including scheduled runs. If unset, it follows grapevine.shutdown-timeout.
 * @param shutdownTimeout Deadline of Grapevine's part of a shutdown; at least 1s. If unset, it grows to hold a
 *     configured drain, hand-over or leave timeout.
 * @param maxPeers Maximum number of other members to which this instance keeps a link each. In a larger cluster it
 *     switches to partial-view mode. Must be at least 1.
 * @param storage Storage of the replicated state on disk.
 * @param state Limits of all replicated state.
 * @param rateLimits Memory of the rate limits.
 * @param jobs Settings of all work queues.
 * @param workers Settings of the annotated workers.
 * @param leases Settings of locks, leaders and scheduled tasks.
 * @param tracing Settings of distributed tracing.
 */
@ConfigurationProperties("grapevine")
public record GrapevineProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String cluster,
        @Nullable String name,
        @Nullable String bind,
        @Nullable String advertise,
        @DefaultValue List<String> seeds,
        @DefaultValue("false") boolean trustedNetwork,
        @DefaultValue("") String zone,
        @DefaultValue Map<String, String> metadata,
        @DefaultValue Membership membership,
        @DefaultValue Links links,
        @DefaultValue Topics topics,
        @DefaultValue Maps maps,
        @DefaultValue Gossip gossip,
        @Nullable Integer expectedMembers,
        @DefaultValue("false") Boolean retireAbsentMembers,
        @Nullable Duration drainTimeout,
        @Nullable Duration shutdownTimeout,
        @DefaultValue("256") Integer maxPeers,
        @DefaultValue Storage storage,
        @DefaultValue State state,
        @DefaultValue RateLimits rateLimits,
        @DefaultValue Jobs jobs,
        @DefaultValue Workers workers,
        @DefaultValue Leases leases,
        @DefaultValue Tracing tracing) {

    private static final String MEMBERSHIP = "grapevine.membership.";
    private static final Duration SHORTEST_PROBE_INTERVAL =
            NodeSettings.defaults().tickInterval().multipliedBy(4);
    private static final String LINKS = "grapevine.links.";

    /**
     * Settings of the SWIM failure detector.
     *
     * @param probeInterval Interval at which this instance probes a peer. Must be at least 200 ms.
     * @param probeTimeout Timeout of a direct probe, after which other members probe indirectly. Must be shorter than
     *     the probe interval.
     * @param indirectProbes Number of members that are asked to probe indirectly.
     * @param suspicionMultiplier Multiplier of the minimum suspicion timeout. A suspect has at least twice this many
     *     probe intervals to refute in a cluster of up to 100 members, and more in a larger one.
     * @param leaveTimeout Maximum time that shutdown waits for peers to acknowledge that this instance leaves.
     */
    public record Membership(
            @DefaultValue("1s") Duration probeInterval,
            @DefaultValue("400ms") Duration probeTimeout,
            @DefaultValue("3") int indirectProbes,
            @DefaultValue("2") int suspicionMultiplier,
            @DefaultValue("1s") Duration leaveTimeout) {

        /**
         * Validates the values.
         *
         * @throws InvalidConfigurationPropertyValueException if a timeout or the multiplier is not positive, the number
         *     of indirect probes is negative, the probe timeout is not shorter than the interval, or the interval is
         *     shorter than 200 ms
         */
        public Membership {
            PropertyValidator.atLeast(MEMBERSHIP + "probe-interval", probeInterval, SHORTEST_PROBE_INTERVAL);
            PropertyValidator.positive(MEMBERSHIP + "probe-timeout", probeTimeout);
            PropertyValidator.positive(MEMBERSHIP + "leave-timeout", leaveTimeout);
            PropertyValidator.atLeast(MEMBERSHIP + "indirect-probes", indirectProbes, 0);
            PropertyValidator.atLeast(MEMBERSHIP + "suspicion-multiplier", suspicionMultiplier, 1);
            PropertyValidator.shorter(
                    MEMBERSHIP + "probe-timeout", probeTimeout, MEMBERSHIP + "probe-interval", probeInterval);
        }

        MembershipSettings toSettings() {
            return MembershipSettings.defaults()
                    .withProbeInterval(probeInterval)
                    .withProbeTimeout(probeTimeout)
                    .withIndirectProbes(indirectProbes)
                    .withSuspicionMultiplier(suspicionMultiplier)
                    .withLeaveTimeout(leaveTimeout);
        }
    }

    /**
     * Limits of the connections between instances.
     *
     * @param maxFrame Maximum size of an incoming frame. A larger frame closes the connection before memory is
     *     allocated for it.
     * @param maxInFlight Maximum bytes in flight to one peer. The effective limit is lower while delivery is slow.
     * @param weights Shares of the lanes on a saturated connection.
     * @param maxConnections Maximum number of concurrent peer connections, inbound and outbound. Further ones are
     *     refused.
     * @param handshakeTimeout Maximum time for a connection to complete its handshake.
     * @param keepAliveInterval Interval between keep-alives on an idle connection.
     * @param silenceTimeout Time after which a connection that has received nothing is closed.
     */
    public record Links(
            @DefaultValue("1MB") DataSize maxFrame,
            @DefaultValue("2MB") DataSize maxInFlight,
            @DefaultValue Weights weights,
            @DefaultValue("512") int maxConnections,
            @DefaultValue("5s") Duration handshakeTimeout,
            @DefaultValue("2s") Duration keepAliveInterval,
            @DefaultValue("15s") Duration silenceTimeout) {

        private static final long MIN_IN_FLIGHT = 128 << 10;

        LinkLimits toLimits() {
            LinkLimits defaults = LinkLimits.defaults();
            PropertyValidator.shorter(
                    LINKS + "keep-alive-interval", keepAliveInterval, LINKS + "silence-timeout", silenceTimeout);
            return new LinkLimits(
                    PropertyValidator.between(
                            LINKS + "max-frame",
                            maxFrame,
                            2L * defaults.maxBatchBytes(),
                            LinkLimits.LARGEST_FRAME_BYTES),
                    defaults.maxBatchBytes(),
                    defaults.framesInFlight(),
                    PropertyValidator.between(
                            LINKS + "max-in-flight", maxInFlight, MIN_IN_FLIGHT, LinkLimits.LARGEST_FRAME_BYTES),
                    weights.toWeights(),
                    PropertyValidator.atLeast(LINKS + "max-connections", maxConnections, 1),
                    defaults.maxHandshakes(),
                    PropertyValidator.positive(LINKS + "handshake-timeout", handshakeTimeout),
                    PropertyValidator.positive(LINKS + "keep-alive-interval", keepAliveInterval),
                    silenceTimeout);
        }
    }

    /**
     * Lane weights, each from 1 to 64. The lanes of a saturated connection share its bandwidth in proportion to them.
     *
     * @param control Weight of membership traffic, from 1 to 64.
     * @param critical Weight of critical messages, from 1 to 64.
     * @param data Weight of normal messages and new writes, from 1 to 64.
     * @param bulk Weight of repairs and state transfer, from 1 to 64.
     */
    public record Weights(
            @DefaultValue("4") int control,
            @DefaultValue("4") int critical,
            @DefaultValue("2") int data,
            @DefaultValue("1") int bulk) {

        LaneWeights toWeights() {
            PropertyValidator.valid(LINKS + "weights", this, () -> new LaneWeights(control, critical, data, bulk));
            return new LaneWeights(control, critical, data, bulk);
        }
    }

    /**
     * Limits of topics.
     *
     * @param maxPayload Maximum size of an encoded message, at most 64MB. Publishing a message fails if it exceeds this
     *     size or the retained size.
     * @param retained Total size of the published messages that this instance retains for retransmission, across all
     *     topics.
     * @param backlog Heap budget for messages that subscribers have not consumed yet, across all topics. Must be at
     *     least 1MB. Defaults to one eighth of the maximum heap.
     */
    public record Topics(
            @DefaultValue("4MB") DataSize maxPayload,
            @DefaultValue("16MB") DataSize retained,
            @Nullable DataSize backlog) {

        /** A frame must be able to hold two of the largest unchunked messages. */
        DisseminationSettings toSettings(int maxBytes) {
            int max = maxBytes < DisseminationFrame.MAX_CHUNK_BYTES
                    ? maxBytes
                    : DisseminationSettings.LARGEST_PAYLOAD_BYTES;
            return DisseminationSettings.defaults()
                    .withMaxPayloadBytes(PropertyValidator.between("grapevine.topics.max-payload", maxPayload, 1, max))
                    .withRetainedBytes(PropertyValidator.positive("grapevine.topics.retained", retained));
        }
    }

    /**
     * Limits of replicated maps.
     *
     * @param maxEntry Maximum combined size of an encoded key and value. Writing a larger entry fails.
     * @param maxMaps Maximum number of maps at a time.
     * @param readyTimeout Maximum time that startup waits for the initial sync. After it, the application accepts
     *     traffic with incomplete data.
     * @param handOverTimeout Maximum time that shutdown waits for a peer to receive the data that only this instance
     *     holds. Applies once when the node leaves and again when it stops, where it restarts whenever the peer
     *     answers. Set to 0 to skip the wait.
     * @param readyGracePeriod Time for which startup looks for a ready peer before it assumes that this is the first
     *     instance. Set to 0 to start even if the seeds time out, without the cluster's data.
     * @param readyWhenRefused Whether an instance that its cluster refuses (TLS, admission rule, version) starts
     *     without the cluster's data.
     */
    public record Maps(
            @DefaultValue("256KB") DataSize maxEntry,
            @DefaultValue("1024") int maxMaps,
            @DefaultValue("2m") Duration readyTimeout,
            @DefaultValue("10s") Duration handOverTimeout,
            @DefaultValue("5s") Duration readyGracePeriod,
            @DefaultValue("false") boolean readyWhenRefused) {

        AntiEntropySettings toSettings(int maxBytes) {
            PropertyValidator.atLeast("grapevine.maps.max-maps", maxMaps, 1);
            PropertyValidator.positive("grapevine.maps.ready-timeout", readyTimeout);
            PropertyValidator.atLeast("grapevine.maps.hand-over-timeout", handOverTimeout, Duration.ZERO);
            PropertyValidator.atLeast("grapevine.maps.ready-grace-period", readyGracePeriod, Duration.ZERO);
            return AntiEntropySettings.defaults()
                    .withMaxEntryBytes(PropertyValidator.between("grapevine.maps.max-entry", maxEntry, 1, maxBytes))
                    .withMaxStores(maxMaps)
                    .withReadyTimeout(readyTimeout)
                    .withReadyGracePeriod(readyGracePeriod)
                    .withReadyWhenRefused(readyWhenRefused)
                    .withHandOverTimeout(handOverTimeout);
        }
    }

    /**
     * Gossip tuning and bandwidth limits.
     *
     * @param adaptive Whether fanout, intervals and batch size adapt to the measured loss, round-trip time and cluster
     *     size.
     * @param bytesPerSecond Maximum gossip bytes that this instance sends per second. Must be 0 (unlimited) or at least
     *     1KB.
     * @param topicBytesPerSecond Maximum bytes per second of topic digests and repairs. Must be 0 (unlimited) or at
     *     least 16KB.
     */
    public record Gossip(
            @DefaultValue("true") boolean adaptive,
            @DefaultValue("0") DataSize bytesPerSecond,
            @DefaultValue("0") DataSize topicBytesPerSecond) {

        TuningSettings toSettings() {
            long budget = bytesPerSecond.toBytes();
            PropertyValidator.valid("grapevine.gossip.bytes-per-second", bytesPerSecond, () -> TuningSettings.defaults()
                    .withBytesPerSecond(budget));
            long topics = topicBytesPerSecond.toBytes();
            PropertyValidator.valid(
                    "grapevine.gossip.topic-bytes-per-second", topicBytesPerSecond, () -> TuningSettings.defaults()
                            .withTopicBytesPerSecond(topics));
            return new TuningSettings(adaptive, budget, topics);
        }
    }

    /**
     * Storage of the replicated state on disk. The path is a string because Spring's conversion to {@code Path}
     * resolves a relative name against the class path first.
     *
     * @param path Directory in which this instance stores the replicated state; created if necessary. A relative path
     *     is resolved against the working directory. If unset or empty, the state is held only in memory.
     * @param sync When writes are forced to disk: confirmed, every-second, always or never. Defaults to confirmed.
     */
    public record Storage(@Nullable String path, @Nullable String sync) {}

    /**
     * Limits of all replicated state.
     *
     * @param budget Heap budget of all replicated stores and enqueued jobs, beyond which local writes that grow them
     *     are refused. Must be at least 1MB. Defaults to three quarters of the maximum heap.
     */
    public record State(@Nullable DataSize budget) {}

    /**
     * Memory of the rate limits.
     *
     * @param memory Heap that the buckets of all rate limits, including Bucket4j's, may take on this instance. Must be
     *     at least 1MB.
     */
    public record RateLimits(@DefaultValue("32MB") DataSize memory) {}

    /**
     * Settings of all work queues.
     *
     * @param lastCopyTimeout Maximum time that a job which may have ended its worker waits for a second instance,
     *     instead of starting on one that holds the last copy of the data. 0 turns the wait off.
     */
    public record Jobs(@DefaultValue("12m") Duration lastCopyTimeout) {}

    /**
     * Settings of the annotated workers.
     *
     * @param enabled Whether this instance runs its GrapevineWorker methods. It can enqueue jobs in either case.
     */
    public record Workers(@DefaultValue("true") Boolean enabled) {}

    /**
     * Settings of locks, leaders and scheduled tasks.
     *
     * @param rule Which instances must confirm a lease: 'majority', or 'all' to let each side of a partition
     *     continue.
     * @param gracePeriod How long cancelled work keeps its lease, and how long a protected branch may outlast its work.
     *     By default 5s, or half the lease time if that is shorter.
     * @param releaseDelay How long every lease is kept after its work has ended, which covers cancelled branches
     *     without Lease.protect.
     */
    public record Leases(
            @DefaultValue("majority") String rule,
            @Nullable Duration gracePeriod,
            @DefaultValue("0s") Duration releaseDelay) {}

    /**
     * Settings of distributed tracing.
     *
     * @param enabled Whether to trace messages, events, requests and jobs if the application has a tracer.
     */
    public record Tracing(@DefaultValue("true") Boolean enabled) {}

    NodeSettings toSettings() {
        int maxBytes = links.toLimits().maxFrameBytes() / 2;
        return NodeSettings.defaults()
                .withMembership(defaults -> membership.toSettings())
                .withOverlay(
                        overlay -> overlay.withMaxPeers(PropertyValidator.atLeast("grapevine.max-peers", maxPeers, 1)))
                .withDissemination(defaults -> topics.toSettings(maxBytes))
                .withAntiEntropy(defaults -> maps.toSettings(maxBytes))
                .withTuning(defaults -> gossip.toSettings());
    }
}
