package dev.grapevine;

import dev.grapevine.discovery.Seed;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.runtime.node.NodeConfig;
import dev.grapevine.tls.Tls;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.NettyVersionCheck;
import dev.grapevine.transport.rsocket.RSocketTransport;
import dev.grapevine.wire.Hello;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * This builder configures a node, and {@link #build()} creates it.
 *
 * <pre>{@code
 * Grapevine.builder("orders").seeds("10.0.0.1", "10.0.0.2").build();
 * }</pre>
 *
 * <p>A bad value fails at the call with {@link IllegalArgumentException}. Use the builder from one thread.
 */
public final class GrapevineBuilder {

    /** The port of addresses that name none. */
    public static final int DEFAULT_PORT = 7946;

    /** How many seeds can be named. */
    public static final int MAX_SEEDS = 256;

    /** The smallest {@linkplain #backlogBytes backlog budget}: 1 MiB. */
    public static final long MIN_BACKLOG_BYTES = 1 << 20;

    private final String cluster;
    private @Nullable String name;
    private Address bind = new Address("0.0.0.0", DEFAULT_PORT);
    private @Nullable Address advertise;
    private List<String> seeds = List.of();
    private @Nullable SeedProvider seedProvider;
    private int expectedMembers;
    private String zone = "";
    private Map<String, String> metadata = Map.of();
    private @Nullable MemberId memberId;
    private @Nullable Long epoch;
    private NodeSettings settings = NodeSettings.DEFAULT;
    private @Nullable Tls tls;
    private LinkLimits links = LinkLimits.DEFAULT;
    private GrapevineObserver observer = GrapevineObserver.NONE;
    private long backlogBytes = SystemEnvironment.defaultBacklogBytes();
    private boolean daemon;
    private @Nullable Transport transport;
    private @Nullable Environment environment;

    GrapevineBuilder(String cluster) {
        if (cluster.isBlank() || cluster.length() > Hello.MAX_CLUSTER_LENGTH) {
            throw new IllegalArgumentException("A cluster's name has 1 to " + Hello.MAX_CLUSTER_LENGTH + " characters");
        }
        this.cluster = cluster;
    }

    /**
     * Gives the member a name for people. By default that is its address.
     *
     * @param name 1 to {@value Member#MAX_NAME_LENGTH} characters; need not be unique
     * @return this builder
     */
    public GrapevineBuilder name(String name) {
        if (name.isBlank() || name.length() > Member.MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("A member's name has 1 to " + Member.MAX_NAME_LENGTH + " characters");
        }
        this.name = name;
        return this;
    }

    /**
     * Sets the address to listen on. The default is {@code 0.0.0.0:7946}.
     *
     * @param address {@code host:port}, or a host alone, which gets port {@value #DEFAULT_PORT}; port 0 for any free port
     * @return this builder
     */
    public GrapevineBuilder bind(String address) {
        this.bind = Address.parse(address, DEFAULT_PORT);
        return this;
    }

    /**
     * Sets the address at which peers dial this member.
     *
     * <p>By default that is the bound address or, if that is a wildcard, the first routable address of this machine.
     *
     * @param address {@code host:port}, or a host alone, which gets the bound port
     * @return this builder
     */
    public GrapevineBuilder advertise(String address) {
        this.advertise = Address.parse(address, 0);
        return this;
    }

    /**
     * Names members through which this one joins. Any one that answers is enough.
     *
     * <p>All instances can have the same list, their own address included. Without seeds a node is alone until others join it.
     *
     * <p>Each IPv4 and IPv6 address of a host is a seed, so the name of a whole service will do, such as a headless service of
     * Kubernetes. Hosts are looked up every 10 s. The JDK repeats its last answer for 30 s, so a new address is seen within 43 s, or
     * within 13 s with {@code -Dsun.net.inetaddr.ttl=5}.
     *
     * @param addresses {@code host:port}; {@code host}, which gets port {@value #DEFAULT_PORT}; or {@code srv:name} for a DNS service
     *     (SRV records); at most {@value #MAX_SEEDS}
     * @return this builder
     */
    public GrapevineBuilder seeds(String... addresses) {
        return seeds(Arrays.asList(addresses));
    }

    /**
     * Names members through which this one joins, see {@link #seeds(String...)}.
     *
     * @param addresses the addresses
     * @return this builder
     */
    public GrapevineBuilder seeds(List<String> addresses) {
        if (addresses.size() > MAX_SEEDS) {
            throw new IllegalArgumentException("At most " + MAX_SEEDS + " seeds, not " + addresses.size());
        }
        this.seeds = addresses.stream()
                .map(address -> Seed.parse(address, DEFAULT_PORT).toString())
                .distinct()
                .toList();
        return this;
    }

    /**
     * Sets a provider that is asked for further seeds again and again. The default is none.
     *
     * @param provider the provider
     * @return this builder
     */
    public GrapevineBuilder seedProvider(SeedProvider provider) {
        this.seedProvider = provider;
        return this;
    }

    /**
     * Sets how many members the cluster is to have, so that the smaller side of a split is never a {@linkplain
     * dev.grapevine.replicated.Replicas#majority majority}. By default nobody knows.
     *
     * @param members at least 1; the same for all members
     * @return this builder
     */
    public GrapevineBuilder expectedMembers(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("A cluster has at least one member, not " + members);
        }
        this.expectedMembers = members;
        return this;
    }

    /**
     * Names the zone of this member, such as an availability zone, so that less traffic crosses zones. By default it is unknown.
     *
     * @param zone up to {@value Member#MAX_ZONE_LENGTH} characters
     * @return this builder
     */
    public GrapevineBuilder zone(String zone) {
        if (zone.length() > Member.MAX_ZONE_LENGTH) {
            throw new IllegalArgumentException("A zone has at most " + Member.MAX_ZONE_LENGTH + " characters");
        }
        this.zone = zone;
        return this;
    }

    /**
     * Gives this member labels that the others see. The default is none.
     *
     * @param metadata within the limits of {@link Member}
     * @return this builder
     */
    public GrapevineBuilder metadata(Map<String, String> metadata) {
        Member.checkMetadata(metadata);
        this.metadata = new TreeMap<>(metadata);
        return this;
    }

    /**
     * Sets the member's id. By default each build has a random one.
     *
     * @param memberId an id that no other process has at the same time
     * @return this builder
     */
    public GrapevineBuilder memberId(MemberId memberId) {
        this.memberId = memberId;
        return this;
    }

    /**
     * Sets the epoch, which tells this start of the member from earlier ones. By default it is the time of the bind in milliseconds.
     *
     * @param epoch positive and higher than at any earlier start of the same id or address
     * @return this builder
     */
    public GrapevineBuilder epoch(long epoch) {
        if (epoch <= 0) {
            throw new IllegalArgumentException("An epoch is positive, not " + epoch);
        }
        this.epoch = epoch;
        return this;
    }

    /**
     * Sets how the protocols behave. The default is {@link NodeSettings#DEFAULT}.
     *
     * @param settings the settings
     * @return this builder
     */
    public GrapevineBuilder settings(NodeSettings settings) {
        this.settings = settings;
        return this;
    }

    /**
     * Changes some of the settings.
     *
     * @param change takes the settings so far and returns those to use
     * @return this builder
     */
    public GrapevineBuilder settings(UnaryOperator<NodeSettings> change) {
        this.settings = change.apply(settings);
        return this;
    }

    /**
     * Sets how much heap the messages that wait for subscribers may take, over all topics. The default is an eighth of the maximum heap.
     *
     * <p>When the budget is exhausted, the subscriber that is furthest behind loses its oldest messages.
     *
     * @param bytes at least {@link #MIN_BACKLOG_BYTES}
     * @return this builder
     */
    public GrapevineBuilder backlogBytes(long bytes) {
        if (bytes < MIN_BACKLOG_BYTES) {
            throw new IllegalArgumentException(
                    "backlogBytes must be at least " + MIN_BACKLOG_BYTES + ", but is " + bytes);
        }
        this.backlogBytes = bytes;
        return this;
    }

    /**
     * Sets the limits of the links. The default is {@link LinkLimits#DEFAULT}. A {@link #transport(Transport)} has its own.
     *
     * @param links the limits
     * @return this builder
     */
    public GrapevineBuilder links(LinkLimits links) {
        this.links = links;
        return this;
    }

    /**
     * Secures the links with mutual TLS. Without it, which is the default, run the node on a network that you trust.
     *
     * <p>A {@link #transport(Transport)} does not use this, and the bind fails unless it has TLS of its own.
     *
     * @param tls key, certificates, and who is let in
     * @return this builder
     */
    public GrapevineBuilder tls(@Nullable Tls tls) {
        this.tls = tls;
        return this;
    }

    /**
     * Sets an observer, which is told what happens inside the node. The default is none.
     *
     * @param observer the observer
     * @return this builder
     */
    public GrapevineBuilder observer(GrapevineObserver observer) {
        this.observer = observer;
        return this;
    }

    /**
     * Lets the process end although the node runs.
     *
     * <p>By default the JVM stays up after {@code main} has returned, from {@link Grapevine#bind()} until {@link Grapevine#stop()} has
     * completed. {@code System.exit} and signals end it in either case. A {@link #transport(Transport)} ignores this.
     *
     * @param daemon true to let the process end with its own threads; what the node has not sent by then is lost
     * @return this builder
     */
    public GrapevineBuilder daemon(boolean daemon) {
        this.daemon = daemon;
        return this;
    }

    /**
     * Sets what carries frames between members. The default is RSocket over TCP.
     *
     * @param transport a transport that serves no other node. The node disposes it when it stops, and when its bind fails, after which it
     *     cannot be bound again
     * @return this builder
     */
    public GrapevineBuilder transport(Transport transport) {
        this.transport = transport;
        return this;
    }

    /**
     * Sets where the node takes time, chance and delivery threads from. The default is the machine.
     *
     * @param environment the environment, which the node does not dispose
     * @return this builder
     */
    public GrapevineBuilder environment(Environment environment) {
        this.environment = environment;
        return this;
    }

    /**
     * Creates the node. It holds no port and no thread until {@link Grapevine#bind()}.
     *
     * @return a new node
     * @throws IllegalArgumentException if settings and limits contradict each other
     * @throws IllegalStateException if the default transport is used and Netty is older than 4.2
     */
    public Grapevine build() {
        Transport given = transport;
        if (given == null) {
            NettyVersionCheck.run();
        }
        LinkLimits limits = given == null ? links : given.limits();
        boolean letsTheProcessEnd = daemon;
        Tls security = tls;
        int largest = Math.max(
                Math.min(settings.dissemination().maxPayloadBytes(), DisseminationFrame.MAX_CHUNK_BYTES),
                settings.antiEntropy().maxEntryBytes());
        if (largest > limits.maxFrameBytes() / 2) {
            throw new IllegalArgumentException("A payload limit of " + largest + " bytes needs frames of at least "
                    + 2L * largest + " bytes; the limit is " + limits.maxFrameBytes());
        }
        Environment ownEnvironment = environment;
        Environment used = ownEnvironment == null ? SystemEnvironment.create("grapevine-" + cluster) : ownEnvironment;
        MemberId id = memberId != null
                ? memberId
                : new MemberId(used.random().nextLong(), used.random().nextLong());
        return new DefaultGrapevine(new NodeConfig(
                cluster,
                name,
                bind,
                advertise,
                seeds,
                seedProvider,
                DEFAULT_PORT,
                expectedMembers,
                zone,
                metadata,
                id,
                epoch,
                settings,
                backlogBytes,
                () -> given != null ? given : RSocketTransport.create(limits, cluster, letsTheProcessEnd, security),
                security != null,
                used,
                ownEnvironment == null,
                observer));
    }
}
