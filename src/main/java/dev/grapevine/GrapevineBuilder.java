package dev.grapevine;

import dev.grapevine.discovery.Seed;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.internal.Arguments;
import dev.grapevine.internal.Secrets;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.runtime.link.AddressSelector;
import dev.grapevine.runtime.link.LocalSeedRegistry;
import dev.grapevine.runtime.node.NodeConfig;
import dev.grapevine.runtime.node.ShutdownTimeouts;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.Disk;
import dev.grapevine.storage.log.FileDisk;
import dev.grapevine.tls.Tls;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.NettyVersionCheck;
import dev.grapevine.transport.rsocket.RSocketTransport;
import dev.grapevine.wire.Hello;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A builder of {@link Grapevine} nodes.
 *
 * <pre>{@code
 * Grapevine.builder("orders").seeds("10.0.0.1", "10.0.0.2").secret(secret).build();
 * }</pre>
 *
 * <p>Without a {@linkplain #secret secret}, {@linkplain #tls TLS} or a {@linkplain #trustedNetwork trusted network}, a
 * node listens and dials only on {@linkplain Address#isLoopback loopback}. Its start then fails if a seed, the bound
 * address or the advertised address is any other. Unless {@link #bind} is called, it also fails with a seed provider or
 * registry, and if a node without seeds {@linkplain #expectedMembers expects} other members.
 *
 * <p>Each method throws {@link IllegalArgumentException} immediately if its argument is invalid. The builder is not
 * thread-safe.
 */
public final class GrapevineBuilder {

    /** The port used for addresses that do not specify one. */
    public static final int DEFAULT_PORT = 7946;

    /** The maximum number of configured seeds. */
    public static final int MAX_SEEDS = 256;

    /** The smallest {@linkplain #stateBudget state budget}: 1 MiB. */
    public static final long MIN_STATE_BUDGET = 1 << 20;

    /** The smallest {@linkplain #backlogBytes backlog budget}: 1 MiB. */
    public static final long MIN_BACKLOG_BYTES = 1 << 20;

    /** The default {@linkplain #drainTimeout drain timeout}: 20 s. */
    public static final Duration DEFAULT_DRAIN_TIMEOUT = Duration.ofSeconds(20);

    /** The default {@link #lastCopyTimeout}: 12 minutes, for Kubernetes' longest restart backoff and a slow start. */
    public static final Duration DEFAULT_LAST_COPY_TIMEOUT = Duration.ofMinutes(12);

    /** The {@linkplain #seeds(String...) seed} for instances on one machine. */
    public static final String LOCAL_SEED = "local:";

    private static final Duration LOCAL_LOST_RETENTION = Duration.ofSeconds(10);

    private final String cluster;
    private @Nullable String name;
    private @Nullable Address bind;
    private @Nullable Address advertise;
    private List<String> seeds = List.of();
    private @Nullable SeedProvider seedProvider;
    private @Nullable SeedRegistry seedRegistry;
    private boolean local;
    private int expectedMembers;
    private boolean retiresAbsentMembers;
    private String zone = "";
    private Map<String, String> metadata = Map.of();
    private @Nullable MemberId memberId;
    private @Nullable Long epoch;
    private NodeSettings settings = NodeSettings.defaults();
    private @Nullable Tls tls;
    private @Nullable List<String> secrets;
    private boolean trustedNetwork;
    private LinkLimits links = LinkLimits.defaults();
    private GrapevineObserver observer = GrapevineObserver.NONE;
    private GrapevineTracing tracing = GrapevineTracing.NONE;
    private long backlogBytes = SystemEnvironment.defaultBacklogBytes();
    private long stateBudget = SystemEnvironment.defaultStateBudget();
    private long rateLimitMemory = 32 << 20;
    private @Nullable Duration shutdownTimeout;
    private @Nullable Duration drainTimeout;
    private Duration lastCopyTimeout = DEFAULT_LAST_COPY_TIMEOUT;
    private @Nullable Disk disk;
    private SyncPolicy sync = SyncPolicy.CONFIRMED;
    private boolean daemon;
    private @Nullable Transport transport;
    private @Nullable Environment environment;

    GrapevineBuilder(String cluster) {
        if (cluster.isBlank() || cluster.length() > Hello.MAX_CLUSTER_LENGTH) {
            throw new IllegalArgumentException("The cluster name must have 1 to " + Hello.MAX_CLUSTER_LENGTH
                    + " characters, but " + describeLength(cluster));
        }
        this.cluster = cluster;
    }

    private static String describeLength(String name) {
        return name.isBlank() ? "was blank" : "had " + name.length();
    }

    /**
     * Sets a human-readable name for this member. The default is its address.
     *
     * @param name 1 to {@value Member#MAX_NAME_LENGTH} characters; need not be unique
     * @return this builder
     */
    public GrapevineBuilder name(String name) {
        if (name.isBlank() || name.length() > Member.MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "name must have 1 to " + Member.MAX_NAME_LENGTH + " characters, but " + describeLength(name));
        }
        this.name = name;
        return this;
    }

    /**
     * Sets the address to listen on. The default is {@code 0.0.0.0:7946} with a secret, TLS or a trusted network,
     * and {@code 127.0.0.1:7946} otherwise.
     *
     * @param address {@code host:port}, or {@code host} for port {@value #DEFAULT_PORT}; port 0 selects any free port
     * @return this builder
     */
    public GrapevineBuilder bind(String address) {
        this.bind = Address.parse(address, DEFAULT_PORT);
        return this;
    }

    /**
     * Sets the address that peers use to connect to this member.
     *
     * <p>The default is the bound address or, if that is a wildcard, the address from which this machine reaches its
     * seeds, or else that of its default route.
     *
     * <p>If the machine has several addresses, the bind looks up the seeds for up to 5 s. It prefers, in this order:
     * the address that reaches most remote seeds, an address that is a seed, IPv4, the default route, and the first
     * interface. The choice is fixed until the node stops. The first member may find no seed, so set the address if the
     * cluster is not on the default route.
     *
     * @param address {@code host:port}, or {@code host} for the bound port
     * @return this builder
     * @throws IllegalArgumentException if the address is invalid, or a wildcard such as {@code 0.0.0.0}
     */
    public GrapevineBuilder advertise(String address) {
        Address parsed = Address.parse(address, 0);
        if (AddressSelector.isWildcard(parsed.host())) {
            throw new IllegalArgumentException(
                    "advertise must be an address at which other members reach this one, but was the wildcard '"
                            + address + "'. Leave it unset to select one automatically; a wildcard belongs in bind.");
        }
        this.advertise = parsed;
        return this;
    }

    /**
     * Sets the seeds, the members through which this node joins the cluster. One reachable seed is enough.
     *
     * <p>All instances can use the same list, even if it includes their own address. List at least two, so that
     * instances can join while one is down. A node that finds no ready peer waits some seconds for a running cluster to
     * dial it before it is ready. A node without seeds stays alone until others join it.
     *
     * <p>Every IPv4 and IPv6 address of a host is a seed, so you can use the name of a whole service, such as a
     * Kubernetes headless service. Hosts are resolved every 10 s. The JDK caches DNS results for 30 s, so a new address
     * is discovered within 43 s, or within 13 s with {@code -Dsun.net.inetaddr.ttl=5}.
     *
     * <p>For development, the single seed {@value #LOCAL_SEED} finds the instances of this cluster that the same user
     * runs on this machine. The node then listens on a free loopback port, and ignores {@link #bind},
     * {@link #advertise}, {@link #seedProvider} and {@link #seedRegistry}.
     *
     * <p>A seed that starts late is found within 2 s, or within {@code handshakeTimeout} if its host was silent.
     *
     * <p>Two deployments with the same cluster name and credentials refuse each other, but merge in these cases:
     *
     * <ul>
     *   <li>One lists an address of the other as a literal seed.
     *   <li>A name or provider keeps listing an address of the other for 3 minutes.
     *   <li>A starting node has an outdated address of the other, and finds no ready member of its own within a second.
     *   <li>One has a member without seeds, at an address that the other's seeds list.
     *   <li>A custom transport omits {@code Handshake.extension}.
     * </ul>
     *
     * @param addresses at most {@value #MAX_SEEDS} addresses, each {@code host:port}, {@code host} for port
     *     {@value #DEFAULT_PORT}, or {@code srv:name} for DNS SRV records
     * @return this builder
     */
    public GrapevineBuilder seeds(String... addresses) {
        return seeds(Arrays.asList(addresses));
    }

    /**
     * Sets the seeds through which this node joins the cluster, see {@link #seeds(String...)}.
     *
     * @param addresses the seed addresses
     * @return this builder
     */
    public GrapevineBuilder seeds(List<String> addresses) {
        if (addresses.size() > MAX_SEEDS) {
            throw new IllegalArgumentException(
                    "seeds must have at most " + MAX_SEEDS + " addresses, but had " + addresses.size());
        }
        List<String> distinct = addresses.stream().map(String::trim).distinct().toList();
        boolean isLocal = distinct.equals(List.of(LOCAL_SEED));
        this.seeds = isLocal
                ? List.of()
                : distinct.stream().map(GrapevineBuilder::parseSeed).distinct().toList();
        this.local = isLocal;
        return this;
    }

    private static String parseSeed(String text) {
        if (text.equals(LOCAL_SEED)) {
            throw new IllegalArgumentException("The seed '" + LOCAL_SEED + "' cannot be combined with other seeds");
        }
        if (text.matches("database:(\\D.*)?")) {
            throw new IllegalArgumentException("The seed '" + text + "' requires Spring Boot. Call"
                    + " seedRegistry(new JdbcSeedRegistry(dataSource)) instead");
        }
        return Seed.parse(text, DEFAULT_PORT).toString();
    }

    /**
     * Sets a provider that is polled for additional seeds. The default is none.
     *
     * @param provider the seed provider
     * @return this builder
     */
    public GrapevineBuilder seedProvider(SeedProvider provider) {
        this.seedProvider = provider;
        return this;
    }

    /**
     * Sets a registry in which this node records its address and finds additional seeds. The default is none.
     *
     * @param registry the registry, such as a {@link dev.grapevine.discovery.JdbcSeedRegistry}
     * @return this builder
     */
    public GrapevineBuilder seedRegistry(SeedRegistry registry) {
        this.seedRegistry = Objects.requireNonNull(registry, "registry");
        return this;
    }

    /**
     * Sets a floor for the number of voters: a {@linkplain dev.grapevine.replicated.Replicas#majority majority} is then
     * also more than half of this number. Above 1, the seeds and closed ports no longer decide who may continue, so half
     * of the voters never do. With storage, a member with a new directory waits for this many members before it is
     * ready. By default there is no floor.
     *
     * @param members at least 1, and the same on all members
     * @return this builder
     */
    public GrapevineBuilder expectedMembers(int members) {
        if (members < 1) {
            throw new IllegalArgumentException("expectedMembers must be at least 1, but was " + members);
        }
        this.expectedMembers = members;
        return this;
    }

    /**
     * Sets whether the node calls {@link Grapevine#retireAbsentMembers()} if it lacks a majority when it becomes ready.
     * Set it for one start only, and only if the absent members have stopped. The default is false.
     *
     * @param retire whether to continue without the absent members
     * @return this builder
     * @since 0.10.0
     */
    public GrapevineBuilder retireAbsentMembers(boolean retire) {
        this.retiresAbsentMembers = retire;
        return this;
    }

    /**
     * Sets this member's zone, such as an availability zone, to reduce cross-zone traffic. By default it is unknown.
     *
     * @param zone up to {@value Member#MAX_ZONE_LENGTH} characters
     * @return this builder
     */
    public GrapevineBuilder zone(String zone) {
        if (zone.length() > Member.MAX_ZONE_LENGTH) {
            throw new IllegalArgumentException(
                    "zone must have at most " + Member.MAX_ZONE_LENGTH + " characters, but had " + zone.length());
        }
        this.zone = zone;
        return this;
    }

    /**
     * Sets the metadata that other members see for this member. The default is none.
     *
     * @param metadata key-value pairs within the limits defined by {@link Member}
     * @return this builder
     */
    public GrapevineBuilder metadata(Map<String, String> metadata) {
        Member.checkMetadata(metadata);
        this.metadata = new TreeMap<>(metadata);
        return this;
    }

    /**
     * Sets the member's id. By default each {@link #build()} generates a random one.
     *
     * <p>If two processes share an id, the higher epoch stays, or the lower address if the epochs are equal. The other
     * process is superseded.
     *
     * @param memberId an id that no other process uses at the same time
     * @return this builder
     */
    public GrapevineBuilder memberId(MemberId memberId) {
        this.memberId = memberId;
        return this;
    }

    /**
     * Sets the epoch, which distinguishes this run of the member from earlier ones. The default is the time of the bind
     * in milliseconds. With {@linkplain #storage(Path) storage}, either is raised above the epoch of the previous run.
     *
     * @param epoch a positive number, higher than in any earlier run with the same id or address
     * @return this builder
     */
    public GrapevineBuilder epoch(long epoch) {
        if (epoch <= 0) {
            throw new IllegalArgumentException("epoch must be positive, but was " + epoch);
        }
        this.epoch = epoch;
        return this;
    }

    /**
     * Sets the protocol settings. The default is {@link NodeSettings#defaults()}.
     *
     * @param settings the settings
     * @return this builder
     */
    public GrapevineBuilder settings(NodeSettings settings) {
        this.settings = settings;
        return this;
    }

    /**
     * Modifies the current protocol settings.
     *
     * @param change receives the current settings and returns the ones to use
     * @return this builder
     */
    public GrapevineBuilder settings(UnaryOperator<NodeSettings> change) {
        this.settings = change.apply(settings);
        return this;
    }

    /**
     * Sets the heap budget for messages that wait for subscribers, across all topics. The default is an eighth of the
     * maximum heap.
     *
     * <p>When the budget is exhausted, the subscriber that is furthest behind loses its oldest messages.
     *
     * <p>Subscribers are ranked by their pending bytes times the time since they last consumed, so a stuck subscriber
     * loses first. A message counts once for all subscribers: its encoded size plus 64 bytes, and 192 bytes per batch.
     *
     * @param bytes at least {@link #MIN_BACKLOG_BYTES}
     * @return this builder
     */
    public GrapevineBuilder backlogBytes(long bytes) {
        if (bytes < MIN_BACKLOG_BYTES) {
            throw new IllegalArgumentException(
                    "backlogBytes must be at least " + MIN_BACKLOG_BYTES + ", but was " + bytes);
        }
        this.backlogBytes = bytes;
        return this;
    }

    /**
     * Sets the heap budget of the replicated state: all maps, the other data types and the enqueued jobs. The default is
     * three quarters of the maximum heap. Growth is refused earlier once less than a fifth of the heap is free, which
     * the node first confirms with a garbage collection.
     *
     * <p>A local write that would grow the state beyond the budget fails with a {@link
     * dev.grapevine.replicated.StateFullException}. Removals and the writes of other members are always applied, so give
     * all members the same budget. The log of recent operations is part of it, and is limited to an eighth of it.
     *
     * <p>The size is an estimate: keys and values, plus about 140 bytes per entry, 240 with a time to live, and 4 KiB
     * per store. Expired entries count until they are removed. The first {@code touch} of a value stores a copy, and so
     * can be refused. A value that is no larger than the one it replaces is always accepted.
     *
     * <p>Snapshots, backups and state transfers hold replaced values outside the budget while they run. If a JVM runs
     * several nodes, divide the budget among them.
     *
     * @param bytes at least {@link #MIN_STATE_BUDGET}
     * @return this builder
     */
    public GrapevineBuilder stateBudget(long bytes) {
        if (bytes < MIN_STATE_BUDGET) {
            throw new IllegalArgumentException(
                    "stateBudget must be at least " + MIN_STATE_BUDGET + " bytes, but was " + bytes);
        }
        this.stateBudget = bytes;
        return this;
    }

    /**
     * Sets the heap that the buckets of all {@linkplain Grapevine#rateLimiter rate limits} may take on this member,
     * apart from the {@link #stateBudget}. The default is 32 MiB, or 262,144 token buckets, which include the copies of
     * other members' buckets. An evicted bucket is full again.
     *
     * @param bytes at least 1 MiB
     * @return this builder
     */
    public GrapevineBuilder rateLimitMemory(long bytes) {
        Arguments.atLeast(1 << 20, bytes, "rateLimitMemory");
        this.rateLimitMemory = bytes;
        return this;
    }

    /**
     * Sets the deadline of a shutdown: the total time of {@link Grapevine#leave()}, {@link Grapevine#drain()} and
     * {@link Grapevine#stop()}, whatever the peers and handlers do. Its last 5 s, or at most half of it, are reserved
     * for the last writes and messages.
     *
     * <p>The default is 25 s, or longer if {@link #drainTimeout} is set or the hand-over or leave timeout is raised, so
     * that each can be used in full. {@link #build()} fails if such a timeout does not fit into an explicit deadline.
     *
     * <p>By default, the leave ends within 11 s of the start, the drain within 20 s, and the last handover within 22.5
     * s. The time between the three calls does not count.
     *
     * @param timeout at least 1 s
     * @return this builder
     */
    public GrapevineBuilder shutdownTimeout(Duration timeout) {
        if (timeout.toSeconds() < 1) {
            throw new IllegalArgumentException(
                    "shutdownTimeout must be at least 1 s, but was " + timeout.toMillis() + " ms");
        }
        this.shutdownTimeout = timeout;
        return this;
    }

    /**
     * Sets how long {@link Grapevine#stop()} waits, in total, for running responders and workers, this node's requests
     * and {@code send} calls, topic subscribers, and work under leases, including scheduled runs. The default is what
     * the {@link #shutdownTimeout} allows: 20 s.
     *
     * <p>Responders, workers and work under leases that are still running then are cancelled, and other workers repeat
     * the jobs. This node's unfinished {@code send} calls become dead letters.
     * Streams of replies get at most 5 s.
     *
     * @param timeout zero or more
     * @return this builder
     */
    public GrapevineBuilder drainTimeout(Duration timeout) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("drainTimeout must not be negative, but was " + timeout);
        }
        this.drainTimeout = timeout;
        return this;
    }

    /**
     * Sets how long a job that may have ended its worker waits for a second member, instead of starting on one that
     * holds the last copy of the cluster's data and has no storage. It counts from the loss of a member, and applies to
     * the jobs that this node has submitted or adopted. After a single shutdown, a job waits at most 5 minutes.
     *
     * <p>Other jobs continue, except later jobs of the same key. Among short jobs, this protection can miss a job that
     * ends its process within milliseconds, or within 400 ms while several bulks share its worker. Storage protects the
     * data in any case.
     *
     * @param timeout zero, which turns the wait off, or more; default 12 minutes
     * @return this builder
     */
    public GrapevineBuilder lastCopyTimeout(Duration timeout) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("lastCopyTimeout must not be negative, but was " + timeout);
        }
        this.lastCopyTimeout = timeout;
        return this;
    }

    /**
     * Stores the replicated state on disk with {@link SyncPolicy#CONFIRMED}, so that it survives the end of all
     * members. By default it is held only in memory.
     *
     * <p>{@link Grapevine#bind()} loads all data types except presence, and fails with a
     * {@link dev.grapevine.storage.StorageException} if the directory cannot be used. Enqueued jobs are stored too.
     * Messages and the jobs of {@code send} are not.
     *
     * <p>Only their owner can read the files. If the directory is group-writable and has the setgid bit, as with a
     * Kubernetes {@code fsGroup}, the group can read and write them too. Other files, such as {@code lost+found}, are
     * ignored. On Windows, leave {@code grapevine.lock} out of a copy of a running node's directory.
     *
     * <p>A restarted member votes without a sync only if its directory is complete. That requires a graceful stop with
     * a working disk, or {@link SyncPolicy#ALWAYS}. A copied or damaged directory is never complete, and neither is one
     * on Windows or on a file system without stable inode numbers.
     *
     * <p>Until the members of its previous run return, a restarted member hides expired entries but keeps them, because
     * those members may have touched them. A majority keeps them for one more time to live. A minority keeps them for a
     * week of running time, or while those members are voters.
     *
     * @param directory a directory that no other node uses; created if it does not exist
     * @return this builder
     */
    public GrapevineBuilder storage(Path directory) {
        return storage(directory, SyncPolicy.CONFIRMED);
    }

    /**
     * Stores the replicated state on disk, see {@link #storage(Path)}.
     *
     * @param directory a directory that no other node uses; created if it does not exist
     * @param sync when writes are forced to disk
     * @return this builder
     */
    public GrapevineBuilder storage(Path directory, SyncPolicy sync) {
        if (directory.toString().isBlank()) {
            throw new IllegalArgumentException("The storage directory must not be blank");
        }
        return storage(new FileDisk(directory), sync);
    }

    /**
     * Stores the replicated state on a custom disk, such as the simulator's, see {@link #storage(Path)}.
     *
     * @hidden
     * @param disk a disk that no other node uses
     * @param sync when writes are forced to disk
     * @return this builder
     */
    public GrapevineBuilder storage(Disk disk, SyncPolicy sync) {
        this.disk = Objects.requireNonNull(disk, "disk");
        this.sync = Objects.requireNonNull(sync, "sync");
        return this;
    }

    /**
     * Sets the limits of the links to peers. The default is {@link LinkLimits#defaults()}. A custom
     * {@linkplain #transport(Transport) transport} uses its own limits instead.
     *
     * @param links the limits
     * @return this builder
     */
    public GrapevineBuilder links(LinkLimits links) {
        this.links = links;
        return this;
    }

    /**
     * Secures the links with mutual TLS 1.3, from a secret that all members share. Unless {@link #tls} is set, the
     * default is the environment variable {@code GRAPEVINE_SECRET}.
     *
     * <p>The node identifies itself with the first secret, and accepts peers with any of them. To rotate from A to B,
     * deploy {@code A,B}, then {@code B,A}, then {@code B}. To move a running cluster to a secret, see {@link Tls#secret}.
     *
     * @param secrets up to 8 secrets of at least 32 random characters, as from {@code openssl rand -base64 32}. Commas
     *     separate secrets, and white space and quotes around each are ignored. A null or empty value is no secret
     * @return this builder
     * @throws IllegalArgumentException if a secret is too short, or contains an unresolved placeholder
     * @since 0.10.0
     */
    public GrapevineBuilder secret(@Nullable String... secrets) {
        this.secrets = Secrets.parse(secrets);
        return this;
    }

    /**
     * Sets whether the node may use the network without a secret or TLS. Any host that reaches its port can then read
     * and change all data. The default is false.
     *
     * @param trusted true if only trusted hosts can reach the port
     * @return this builder
     * @since 0.10.0
     */
    public GrapevineBuilder trustedNetwork(boolean trusted) {
        this.trustedNetwork = trusted;
        return this;
    }

    /**
     * Secures the links with mutual TLS (mTLS), instead of a {@linkplain #secret secret}. The default is none.
     *
     * <p>A custom {@linkplain #transport(Transport) transport} ignores this configuration, and the bind fails unless
     * that transport provides TLS itself.
     *
     * @param tls the key, the certificates and the peers to accept, or null for no TLS
     * @return this builder
     */
    public GrapevineBuilder tls(@Nullable Tls tls) {
        this.tls = tls;
        return this;
    }

    /**
     * Sets an observer of the node's internal events. The default is none.
     *
     * @param observer the observer
     * @return this builder
     */
    public GrapevineBuilder observer(GrapevineObserver observer) {
        this.observer = observer;
        return this;
    }

    /**
     * Traces messages, requests and jobs from their senders to their handlers. The default is no tracing.
     *
     * @param tracing the tracing, such as {@code new MicrometerTracing(observationRegistry)}
     * @return this builder
     */
    public GrapevineBuilder tracing(GrapevineTracing tracing) {
        this.tracing = Objects.requireNonNull(tracing, "tracing");
        return this;
    }

    /**
     * Sets whether the JVM may exit while the node is running.
     *
     * <p>By default the node keeps the JVM alive after {@code main} has returned, from {@link Grapevine#bind()} until
     * {@link Grapevine#stop()} has completed. {@code System.exit} and signals end the JVM in either case. A custom
     * {@linkplain #transport(Transport) transport} ignores this setting.
     *
     * @param daemon true to let the JVM exit when the application's own threads end; anything that the node has not
     *     sent by then is lost
     * @return this builder
     */
    public GrapevineBuilder daemon(boolean daemon) {
        this.daemon = daemon;
        return this;
    }

    /**
     * Sets the transport that carries frames between members. The default is RSocket over TCP.
     *
     * @param transport a transport that no other node uses. The node disposes it when it stops or its bind fails; after
     *     such a failure the node cannot be bound again
     * @return this builder
     */
    public GrapevineBuilder transport(Transport transport) {
        this.transport = transport;
        return this;
    }

    /**
     * Sets the source of the node's clocks, randomness and delivery threads. The default uses those of the system.
     *
     * @hidden
     * @param environment the environment, which the node does not dispose
     * @return this builder
     */
    public GrapevineBuilder environment(Environment environment) {
        this.environment = environment;
        return this;
    }

    /**
     * Creates the node. It opens no port and starts no thread until {@link Grapevine#bind()}.
     *
     * @return a new node
     * @throws IllegalArgumentException if the settings conflict with the link limits, both a secret and TLS are set,
     *     or {@code GRAPEVINE_SECRET} is invalid
     * @throws IllegalStateException if the default transport is used and Netty is older than 4.2
     */
    public Grapevine build() {
        Transport given = transport;
        if (given == null) {
            NettyVersionCheck.run();
        }
        LinkLimits limits = given == null ? links : given.limits();
        boolean letsTheProcessEnd = daemon;
        Tls security = effectiveTls();
        int largest = Math.max(
                Math.min(settings.dissemination().maxPayloadBytes(), DisseminationFrame.MAX_CHUNK_BYTES),
                settings.antiEntropy().maxEntryBytes());
        if (largest > limits.maxFrameBytes() / 2) {
            throw new IllegalArgumentException(
                    "maxFrameBytes must be at least " + 2L * largest + " for a payload limit of " + largest
                            + " bytes (maxPayloadBytes, maxEntryBytes), but was " + limits.maxFrameBytes());
        }
        ShutdownTimeouts shutdown = ShutdownTimeouts.of(shutdownTimeout, drainTimeout, settings);
        Environment ownEnvironment = environment;
        Environment used = ownEnvironment == null ? SystemEnvironment.create("grapevine-" + cluster) : ownEnvironment;
        MemberId id = memberId != null
                ? memberId
                : new MemberId(used.random().nextLong(), used.random().nextLong());
        NodeConfig config = new NodeConfig(
                cluster,
                name,
                local ? new Address(LocalSeedRegistry.HOST, 0) : bind,
                local ? null : advertise,
                seeds,
                local ? null : seedProvider,
                local ? new LocalSeedRegistry() : seedRegistry,
                DEFAULT_PORT,
                expectedMembers,
                zone,
                metadata,
                id,
                epoch,
                effectiveSettings(),
                backlogBytes,
                stateBudget,
                rateLimitMemory,
                lastCopyTimeout,
                shutdown,
                disk,
                sync,
                () -> given != null ? given : RSocketTransport.create(limits, cluster, letsTheProcessEnd, security),
                security != null,
                trustedNetwork,
                used,
                ownEnvironment == null,
                observer);
        return new DefaultGrapevine(config, tracing, retiresAbsentMembers);
    }

    private @Nullable Tls effectiveTls() {
        if (tls != null) {
            if (secrets != null && !secrets.isEmpty()) {
                throw new IllegalArgumentException("Both secret(...) and tls(...) are set. Remove one of them");
            }
            String derivedFor = tls.secretCluster().orElse(cluster);
            Arguments.check(derivedFor.equals(cluster), "The cluster of Tls.secret must be " + cluster, derivedFor);
            return tls;
        }
        List<String> given = secrets != null ? secrets : Secrets.parse(System.getenv("GRAPEVINE_SECRET"));
        return given.isEmpty() ? null : Tls.secret(cluster, given.toArray(String[]::new));
    }

    private NodeSettings effectiveSettings() {
        NodeSettings budgeted =
                settings.withAntiEntropy(maps -> maps.withLogBytes(Math.min(maps.logBytes(), stateBudget / 8)));
        // The port of a killed local member is free for other applications, and the registry finds a paused one again.
        return local ? budgeted.withOverlay(overlay -> overlay.withLostRetention(LOCAL_LOST_RETENTION)) : budgeted;
    }
}
