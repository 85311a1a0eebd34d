package dev.grapevine;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.HeldLease;
import dev.grapevine.lease.Leases;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.node.NodeCloser;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A cluster node: the entry point to membership, topics, services, work queues and replicated state.
 *
 * <pre>{@code
 * Grapevine grapevine = Grapevine.builder("orders").seeds("10.0.0.1", "10.0.0.2").secret(secret).build();
 * Topic<String> prices = grapevine.topic("prices", Codecs.utf8());
 * prices.messages().subscribe(message -> System.out.println(message.value()));
 * grapevine.start().then(prices.publish("42")).block();
 * }</pre>
 *
 * <p>All methods are thread-safe, and only {@link #close()} blocks. Streams call their subscribers on delivery threads,
 * where blocking is allowed. State streams emit the current state first and conflate updates for a slow subscriber.
 * All streams complete when the node stops.
 *
 * <p>Topics, maps and streams can be opened before the node starts. Until the node is bound, publish calls wait,
 * whereas map writes complete immediately and are lost if the node is never bound.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface Grapevine extends AutoCloseable {

    /**
     * Returns a builder for a node of the given cluster.
     *
     * @param cluster the cluster name, 1 to 128 characters; only nodes with the same cluster name connect to each other
     * @return a builder with the default settings
     */
    static GrapevineBuilder builder(String cluster) {
        return new GrapevineBuilder(cluster);
    }

    /**
     * Binds the port and joins the cluster.
     *
     * @return a {@code Mono} that emits this node once it participates in the protocols. It does not wait for the
     *     seeds, which are retried indefinitely, or for the initial sync of replicated maps; use {@link #ready()} for
     *     that
     */
    Mono<Grapevine> start();

    /**
     * Waits for the initial sync of the cluster's replicated maps:
     * {@code grapevine.start().then(grapevine.ready()).block()}.
     *
     * <p>On completion, {@link #members()} and the quorum include the peers. A node that the cluster refuses (because
     * of TLS, an admission rule or its version) waits indefinitely, unless {@code AntiEntropySettings.readyWhenRefused}
     * is set; {@link InitialSync#refusals()} reports the reason.
     *
     * <p>The first node of a cluster also waits until each seed name has a second result that is not from the JDK's DNS
     * cache. That takes 10 s for a name that does not resolve, and 30 s for a case-sensitive source such as
     * {@code jdk.net.hosts.file}. An unreadable seed registry suspends {@code readyTimeout}.
     *
     * <p>While the lookup of a seed times out, or the dial of an address that it lists, the node waits for
     * {@code readyTimeout}. With {@code expectedMembers} above one, it waits for an answer or for a majority of that
     * number instead, and also after any other failure of a lookup, unless the name does not exist.
     * See {@link InitialSync#silentSeeds()}; a {@code readyGracePeriod} of zero skips this wait.
     *
     * <p>Only outgoing dials count as refusals, and a seed of another cluster counts as unreachable. A refused node
     * still becomes ready if it links to a ready peer.
     *
     * <p>With storage and {@code expectedMembers}, a node with a new or restored directory must sync with one of these:
     *
     * <ul>
     *   <li>the last member that ran;
     *   <li>a majority of the voters;
     *   <li>enough members to make up {@code expectedMembers}, and every member that stopped after them.
     * </ul>
     *
     * <p>In partial-view mode, a node whose seeds name only starting nodes can become ready without data if it has no
     * link to a node that the cluster has refused.
     *
     * @return a {@code Mono} that completes after the initial sync, when no peer is found within
     *     {@code AntiEntropySettings.readyGracePeriod} (5 s), or after {@code readyTimeout} (2 min); see
     *     {@link #initialSync()}. It never completes before {@link #join()}, and fails with
     *     {@link IllegalStateException} if the node stops first
     */
    Mono<Void> ready();

    /** {@return the progress of the initial sync of replicated maps, whose stage is {@code SEEKING} before {@link #join()}} */
    InitialSync initialSync();

    /**
     * Binds the port without joining the cluster. This method is idempotent.
     *
     * <p>A later call that needs the cluster's state, such as a map's {@code update}, {@linkplain #join() joins} the node.
     *
     * <p>The node keeps the JVM alive from this point until {@link #stop()} completes; see
     * {@link GrapevineBuilder#daemon}.
     *
     * @return a {@code Mono} that completes when the port is bound, or fails with an error that names the address
     */
    Mono<Void> bind();

    /**
     * Joins the cluster through the seeds. This method is idempotent.
     *
     * @return a {@code Mono} that completes once the node participates in the protocols. It fails with
     *     {@link IllegalStateException} before {@link #bind()} and after {@link #leave()}
     */
    Mono<Void> join();

    /**
     * Leaves the cluster gracefully: notifies the other members and hands over the map entries that only this node
     * holds. This method is idempotent.
     *
     * <p>Links stay open until {@link #stop()}, so in-flight HTTP requests can still publish, write and call. The node
     * accepts no more requests or jobs from other members, and its running handlers continue. It resigns as a
     * {@linkplain Leases#lead leader}, and starts no more scheduled runs.
     *
     * @return a {@code Mono} that completes when the other members have acknowledged the leave (it waits at most 1 s)
     *     and received the entries (it waits at most {@code AntiEntropySettings.handOverTimeout}, 10 s)
     */
    Mono<Void> leave();

    /**
     * Leaves the cluster and {@linkplain GrapevineBuilder#drainTimeout drains} the node's requests, jobs and subscribers, so that
     * {@link #stop()} does not have to. This method is idempotent.
     *
     * <p>Until it stops, the node can still publish, write and enqueue. It refuses {@code request} and {@code send},
     * and its topic handlers, and subscribers that acknowledge or apply backpressure, take no further messages from other
     * members.
     *
     * <p>Without acknowledgements, the node does not see messages inside operators such as {@code flatMap}, and does
     * not wait for a subscriber that stalls.
     *
     * <p>Under {@code majority()}, locks and scheduled runs keep their leases while a majority answers. If all members
     * have left, those that still drain answer each other. With {@code expectedMembers} above one, most of that number
     * must then still be draining, or the last work loses its lease after 8.5 s. Until another member joins, this node
     * also counts toward the majority of a cluster that had at most that size.
     *
     * @return a {@code Mono} that completes when the handlers and calls have ended, or have been cancelled at the timeout
     */
    Mono<Void> drain();

    /**
     * Stops the node: {@linkplain #leave() leaves} the cluster, {@linkplain #drain() drains} its requests, jobs and subscribers, hands
     * over any writes made since leaving, completes all streams, and releases the port and threads. This method is idempotent.
     *
     * <p>Stopping usually takes milliseconds, and at most the {@linkplain GrapevineBuilder#shutdownTimeout shutdown timeout}.
     *
     * <p>A stopped node cannot be restarted. Besides the drain, these waits can delay the stop:
     *
     * <ul>
     *   <li>A leader waits for the grace period of its cancelled work, unless it is alone. Work that is cancelled at
     *       the end of the drain adds no wait: the other members wait before they take its lease.
     *   <li>A node that has published waits up to {@code handOverTimeout} for paused or unreachable members. If it
     *       reaches some members, it waits only 6 s for those that it had already lost.
     *   <li>A member on a slow link is served while it answers, until the handover ends. Its subscribers get a gap for
     *       the remaining messages.
     *   <li>Subscribers of dead letters get the drain timeout again, within the deadline. Other subscribers get 2 s,
     *       and are interrupted at the end if they still block.
     * </ul>
     *
     * @return a {@code Mono} that completes when all resources are released. One of this node's own subscribers may
     *     also wait for it, and is signalled as soon as the port is free
     */
    Mono<Void> stop();

    /**
     * {@linkplain #stop() Stops} the node and waits until it has released its port and threads. This method is
     * idempotent, and may be called before the node has started.
     *
     * <p>Where waiting would hold up the stop, this method only begins it: on a non-blocking thread such as an event
     * loop, on this node's own threads for subscribers and handlers, and for a simulated node, which stops as
     * virtual time advances. An interrupt ends the wait but not the stop, and the thread stays interrupted.
     *
     * <p>The stop waits for running handlers. A handler that has moved to another scheduler would therefore wait for
     * itself until the {@linkplain GrapevineBuilder#drainTimeout drain timeout}; call {@code stop().subscribe()} there.
     */
    @Override
    default void close() {
        NodeCloser.close(stop());
    }

    /** {@return the cluster name} */
    String cluster();

    /**
     * Returns the lifecycle state of this node, from {@link JoinState#NEW} to {@link JoinState#STOPPED}. Use
     * {@link #joinState()} to observe changes.
     *
     * @return the current state
     */
    JoinState currentState();

    /**
     * Streams the lifecycle state of this node, from {@link #join()} to {@link JoinState#LEFT}.
     *
     * @return the current state, followed by each change
     */
    Flux<JoinState> joinState();

    /**
     * Returns the local member as its peers see it.
     *
     * @return the local member
     * @throws IllegalStateException if {@link #bind()} has not completed, because the port is not known yet
     */
    Member self();

    /**
     * Replaces the metadata of the local member. Other members see an {@code UPDATED} event, usually within a second.
     *
     * @param metadata the complete new metadata; see {@link Member#metadata()} for the limits
     * @return a {@code Mono} that completes when the metadata is applied locally. It fails with
     *     {@link IllegalStateException} after {@link #leave()}
     * @throws IllegalArgumentException if a limit is exceeded
     */
    Mono<Void> updateMetadata(Map<String, String> metadata);

    /**
     * Returns the members of the cluster, including the local one.
     *
     * <p>Members that join in a burst are added as one batch, at most 3.2 s late and always before their first message.
     *
     * @return an immutable list sorted by member id; empty before {@link #join()}
     */
    List<Member> members();

    /**
     * Streams the full member list after each change. Use it to partition work among the members.
     *
     * @return the current {@link #members()}, followed by each change; a burst of joins is a single change
     */
    Flux<List<Member>> views();

    /**
     * Streams a {@code JOINED} event for each current member, including the local one, followed by every membership
     * change.
     *
     * @return the events; a slow subscriber may miss intermediate events, but always receives each member's latest
     *     status
     */
    Flux<MembershipEvent> membership();

    /**
     * Streams the health of this node: how reliably it can detect failures, whether it is isolated, and which members
     * are flapping.
     *
     * @return the current health, followed by each change
     */
    Flux<NodeHealth> health();

    /** {@return the current health of this node, which is the latest element of {@link #health()}} */
    NodeHealth currentHealth();

    /** {@return the state, round trip and backlog of the link to each peer, at most about a second old} */
    List<LinkStatus> links();

    /**
     * {@return the number of other members that this node can call at the same time} It is a little below
     * {@code maxConnections} in partial-view mode, and {@link Integer#MAX_VALUE} in a full mesh.
     *
     * <p>A call that needs more links behaves as follows:
     *
     * <ul>
     *   <li>Confirmed operations and leases fail. So do all majority calls of a new cluster whose members start
     *       together and cannot each dial all others.
     *   <li>Keyed jobs are ordered by a majority. If a majority does not fit either, {@code enqueue} fails, and the
     *       order of earlier jobs is not guaranteed.
     *   <li>A request waits until an unused link has closed.
     *   <li>Cache evictions do not wait. Read-your-writes and backpressure wait only for linked members.
     * </ul>
     */
    int maxLinks();

    /**
     * Returns what this node adds to its system clock, for expiry, jobs, scheduled tasks and timestamps. That is zero,
     * unless the clock is more than a minute away from the other members', or has jumped that far and has yet to be
     * compared with theirs.
     *
     * @return the correction, which is negative if the system clock is ahead
     */
    Duration clockCorrection();

    /**
     * Streams the adaptive rates of gossip and topic repair, with the reasons for them. {@link Tuning#explanation()}
     * summarizes each decision in a sentence.
     *
     * @return the latest decision once the node is bound, followed by each change
     */
    Flux<Tuning> tuning();

    /**
     * Streams the results of anti-entropy comparisons between this node's maps and those of its peers.
     *
     * @return a hot stream of comparisons; a subscriber that falls more than 1,024 behind loses the oldest
     */
    Flux<Comparison> comparisons();

    /**
     * {@return the latest comparison of each map with each current peer, at most 4,096, ordered from oldest to newest}
     */
    List<Comparison> latestComparisons();

    /**
     * Streams whether a {@linkplain Replicas#majority majority} of the voters is present.
     *
     * @return the current quorum state, followed by each change
     */
    Flux<Quorum> quorum();

    /**
     * Returns whether a majority of the voters is present.
     *
     * @return the latest element of {@link #quorum()}
     */
    Quorum currentQuorum();

    /**
     * Returns the quorum for monitoring. Unlike {@link #currentQuorum()}, this is not itself a use of majorities, from
     * which on the cluster keeps track of its voters.
     *
     * @return the current quorum, or empty while no member uses majorities
     * @since 0.10.0
     */
    Optional<Quorum> trackedQuorum();

    /**
     * Declares that no member runs besides those in {@link #members()}, so that these continue without a majority of the
     * earlier voters. The absent voters are retired. If no voter remains, the present members found a voter set, even
     * while seeds are silent.
     *
     * <p>Call it on any one member, if {@link Quorum#advice()} names members that will not return, and <b>only if they
     * have stopped</b>: behind a partition they could keep a majority of their own. A majority remains more than half of
     * {@code expectedMembers}.
     *
     * <p>After this call, a majority read can miss confirmed writes that only the retired members hold.
     *
     * @return the number of members retired, emitted once this node is ready
     */
    Mono<Integer> retireAbsentMembers();

    /** {@return the status of this node's storage, or empty if it has none or is not bound yet} */
    Optional<StorageStatus> currentStorage();

    /**
     * Writes the maps, the other data types and the enqueued jobs to a new directory, from which a node can start as from
     * its storage directory. This node needs no storage of its own. Waits until it is {@linkplain #ready() ready}.
     *
     * <p>The backup is this member's state at one instant, and includes every write that completed on it before the
     * subscription. The node keeps running meanwhile. The directory appears only once it is complete and on disk.
     *
     * <p>A process that is killed during a backup leaves only a directory whose name ends in {@code .tmp}. A new member
     * may start from a backup, to shorten its initial sync. A member with a fixed id may be superseded if it is
     * restored while its clock is behind.
     *
     * @param directory must not exist or lie within a storage directory; its parents are created if necessary
     * @return a {@code Mono} that completes when the backup is on disk. It fails with a {@link
     *     dev.grapevine.storage.StorageException} if the directory is refused or cannot be written, and with an {@link
     *     IllegalStateException} if this node has stopped or is writing another backup
     */
    Mono<Void> backup(Path directory);

    /** {@return the TLS status of this node's links, or empty if TLS is disabled or the node is not bound yet} */
    Optional<TlsStatus> currentTls();

    /**
     * Opens a topic with per-publisher FIFO order.
     *
     * @param name the topic name, 1 to 128 characters
     * @param codec the codec for the values
     * @param <T> the value type
     * @return the topic; the same instance is returned for a name while it is in use
     * @throws IllegalArgumentException if the name is blank or too long, or the topic is already open on this node with
     *     a different codec or order
     */
    <T> Topic<T> topic(String name, Codec<T> codec);

    /**
     * Opens a topic with causal order: a message is never delivered before the messages that its publisher had
     * received, so an answer never precedes its question.
     *
     * <p>All members must open the topic as causal. A causal topic supports neither critical messages nor
     * {@linkplain Topic#from replay of retained messages}.
     *
     * <p>Each message carries about 20 bytes of vector clock for each publisher from which this node has received since
     * its previous message. The maximum message size is 1 KiB lower. A message waits 30 s for a missing dependency, or
     * up to 120 s while dependencies keep arriving. It does not wait for a dependency that became a gap or predates
     * this member.
     *
     * @param name the topic name, 1 to 128 characters
     * @param codec the codec for the values
     * @param <T> the value type
     * @return the topic, as for {@link #topic(String, Codec)}
     */
    <T> Topic<T> causalTopic(String name, Codec<T> codec);

    /**
     * Selects the topics whose names match a pattern, to subscribe to all of them.
     *
     * @param pattern tokens separated by dots, up to 127 characters. The token {@code *} matches any one token, and
     *     {@code >} as the last token matches one or more: {@code orders.*.paid}, {@code orders.>}
     * @param codec the codec for the values of all matching topics
     * @param <T> the value type
     * @return the matching topics, including those that are first used later
     * @throws IllegalArgumentException if the pattern is malformed
     */
    <T> TopicPattern<T> matching(String pattern, Codec<T> codec);

    /**
     * Opens a request/reply service, to serve it or to call it.
     *
     * @param name the service name, 1 to 128 characters; independent of the names of topics, queues and maps
     * @param requests the codec for the requests
     * @param replies the codec for the replies
     * @param <Q> the request type
     * @param <R> the reply type
     * @return the service
     * @throws IllegalArgumentException if the name is blank or too long
     */
    <Q, R> RequestService<Q, R> service(String name, Codec<Q> requests, Codec<R> replies);

    /**
     * Opens a work queue with the {@linkplain QueueOptions#defaults() default options}.
     *
     * @param name the queue name, 1 to 128 characters; independent of the names of topics, services and maps
     * @param codec the codec for the jobs
     * @param <T> the job type
     * @return the queue, as for {@link #queue(String, Codec, QueueOptions)}
     */
    default <T> WorkQueue<T> queue(String name, Codec<T> codec) {
        return queue(name, codec, QueueOptions.defaults());
    }

    /**
     * Opens a work queue, to work on it or to send jobs to it.
     *
     * @param name the queue name, as for {@link #queue(String, Codec)}
     * @param codec the codec for the jobs
     * @param options the options for the jobs that are sent through the returned queue
     * @param <T> the job type
     * @return the queue; all handles of a name share one backlog, one order per key and one stream of dead letters
     * @throws IllegalArgumentException if the name is blank or too long, or the queue is already open on this node with
     *     a different codec
     */
    <T> WorkQueue<T> queue(String name, Codec<T> codec, QueueOptions<T> options);

    /**
     * Opens the leases, for a leader, locks and run-once schedules, under {@link Replicas#majority()}.
     *
     * @return the leases
     * @since 0.10.0
     */
    default Leases leases() {
        return leases(Replicas.majority());
    }

    /**
     * Opens the leases, for a leader, locks and run-once schedules. Use the same rule on all members.
     *
     * @param rule {@link Replicas#majority()}, under which a partition has at most one holder, or {@link Replicas#all()},
     *     under which each side has one and a single member suffices
     * @return the leases
     * @throws IllegalArgumentException for any other rule
     */
    Leases leases(Replicas rule);

    /**
     * Opens a rate limiter. Open it when the application starts: only members that have opened one hold buckets.
     *
     * @param name the name, 1 to 128 characters
     * @param limit the limit of each key. Limiters share buckets if they have the same name and the same limit, so a
     *     changed limit starts with full buckets
     * @return the limiter
     * @throws IllegalArgumentException if the name is blank or too long
     */
    RateLimiter rateLimiter(String name, RateLimit limit);

    /**
     * Opens the store of an adapter for a rate-limiting library.
     *
     * @param name the name, 1 to 100 characters
     * @param operation interprets the commands. It must be the same for all calls with this name, on all members
     * @return the store
     * @throws IllegalArgumentException if the name is empty or too long
     */
    BucketStore bucketStore(String name, BucketStore.Operation operation);

    /**
     * Lists the locks and leaders of the whole cluster. It scans this member's replica on the calling thread, and may
     * miss a lock in its first milliseconds.
     *
     * @return the held leases, oldest first
     */
    List<HeldLease> heldLeases();

    /**
     * Returns a handle that lists and repairs a queue's enqueued jobs, whether or not this member has opened the queue.
     *
     * @param name the name of the queue
     * @return the handle
     * @throws IllegalArgumentException if the name is invalid
     */
    QueueAdmin queueAdmin(String name);

    /** {@return the counts of each queue that holds enqueued jobs or dead letters, open here or not, sorted by name} */
    List<QueueStats> queueStats();

    /**
     * Lists the maps and other data types of which this member holds entries, whether or not it has opened them. The
     * library's internal stores are omitted.
     *
     * @return the stores, sorted by name
     */
    List<StoreStats> storeStats();

    /**
     * Removes all entries of a map or another data type from the cluster, without opening it. Waits until the node is
     * {@linkplain #ready() ready}.
     *
     * <p>The entries are removed in batches, and replicated and stored like any removal. A drop is not atomic: a
     * concurrent write may survive it, and one that was interrupted can be repeated. Afterwards, members that have not
     * opened the name since their start can open it as any type.
     *
     * @param name the name, as in {@link #storeStats()}
     * @return a {@code Mono} that emits, once this member has applied the removals, whether the store had entries. It
     *     fails with an {@link IllegalArgumentException} for an internal store, and for a presence, whose entries belong
     *     to their members
     */
    Mono<Boolean> dropStore(String name);

    /**
     * Waits until this member and enough others have the same writes of a store, without opening it. Chain it after
     * {@link #dropStore} to have the removals confirmed. The enqueued jobs are in the store {@code grapevine.jobs}.
     *
     * @param store the name, as in {@link #storeStats()}
     * @param replicas how many members are required
     * @param timeout the maximum time to wait
     * @return a {@code Mono} that completes, or fails with a {@link dev.grapevine.replicated.NotConfirmedException}
     * @since 0.10.0
     */
    Mono<Void> awaitConverged(String store, Replicas replicas, Duration timeout);

    /**
     * Opens a replicated map with string keys.
     *
     * @param name the map name, 1 to 128 characters
     * @param values the codec for the values
     * @param <V> the value type
     * @return the map, as for {@link #map(String, Codec, Codec)}
     */
    <V> ReplicatedMap<String, V> map(String name, Codec<V> values);

    /**
     * Opens an eventually consistent replicated map.
     *
     * @param name the map name, 1 to 128 characters; it must denote the same data type throughout the cluster
     * @param keys the codec for the keys. Equal keys must encode to equal bytes; see
     *     {@link dev.grapevine.codec.JsonCodec}
     * @param values the codec for the values
     * @param <K> the key type
     * @param <V> the value type
     * @return the map; the same instance is returned for a name while it is in use or holds data
     * @throws IllegalArgumentException if the name is blank or too long, or is in use on this node for a different data
     *     type or with a different codec
     */
    <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values);

    /**
     * Opens a replicated map with a time to live, a conflict resolution rule, or size limits.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @param keys the codec for the keys, as for {@link #map(String, Codec, Codec)}
     * @param values the codec for the values
     * @param options the options, which apply to all users of the returned map
     * @param <K> the key type
     * @param <V> the value type
     * @return the map
     */
    <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values, MapOptions<V> options);

    /**
     * Opens a replicated set.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @param elements the codec for the elements; equal elements must encode to equal bytes
     * @param <E> the element type
     * @return the set
     */
    <E> ReplicatedSet<E> set(String name, Codec<E> elements);

    /**
     * Opens a replicated flag.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @return the flag
     */
    ReplicatedFlag flag(String name);

    /**
     * Opens a replicated counter.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @return the counter
     */
    ReplicatedCounter counter(String name);

    /**
     * Opens an atomic map with string keys, under {@link Replicas#majority()}.
     *
     * @param name the name
     * @param values the codec for the values
     * @param <V> the value type
     * @return the map
     * @since 0.10.0
     */
    default <V> AtomicMap<String, V> atomicMap(String name, Codec<V> values) {
        return atomicMap(name, values, Replicas.majority());
    }

    /**
     * Opens an atomic map with string keys, as {@link #atomicMap(String, Codec, Codec, Replicas, AtomicMapOptions)} does.
     *
     * @param name the name
     * @param values the codec for the values
     * @param rule who decides a call
     * @param <V> the value type
     * @return the map
     * @since 0.9.0
     */
    default <V> AtomicMap<String, V> atomicMap(String name, Codec<V> values, Replicas rule) {
        return atomicMap(name, values, rule, AtomicMapOptions.defaults());
    }

    /**
     * Opens an atomic map with string keys and options.
     *
     * @param name the name
     * @param values the codec for the values
     * @param rule who decides a call
     * @param options the options of this handle
     * @param <V> the value type
     * @return the map
     * @since 0.9.0
     */
    default <V> AtomicMap<String, V> atomicMap(String name, Codec<V> values, Replicas rule, AtomicMapOptions options) {
        return atomicMap(name, Codecs.utf8(), values, rule, options);
    }

    /**
     * Opens an atomic map with a codec for its keys.
     *
     * @param name the name
     * @param keys the codec for the keys
     * @param values the codec for the values
     * @param rule who decides a call
     * @param <K> the key type
     * @param <V> the value type
     * @return the map
     * @since 0.9.0
     */
    default <K, V> AtomicMap<K, V> atomicMap(String name, Codec<K> keys, Codec<V> values, Replicas rule) {
        return atomicMap(name, keys, values, rule, AtomicMapOptions.defaults());
    }

    /**
     * Opens a map whose calls are atomic across the cluster. Open it when the application starts, with the same rule on
     * all members: only members that have opened it free the memory of its removed and expired keys.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @param keys the codec for the keys
     * @param values the codec for the values
     * @param rule {@link Replicas#majority()}, under which each key is linearizable, or {@link Replicas#all()}, under
     *     which a single member suffices and each side of a partition continues on its own
     * @param options the options of this handle
     * @param <K> the key type
     * @param <V> the value type
     * @return the map
     * @throws IllegalArgumentException for any other rule, or if the name is open with another type, value codec or rule
     * @since 0.9.0
     */
    <K, V> AtomicMap<K, V> atomicMap(
            String name, Codec<K> keys, Codec<V> values, Replicas rule, AtomicMapOptions options);

    /**
     * Opens a group of expiring counters, identified by key and held in one store.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @param keys the codec for the keys
     * @param timeToLive how long a counter lives after its first addition; at least 1 ms
     * @param <K> the key type
     * @return the counters
     */
    <K> KeyedCounters<K> counters(String name, Codec<K> keys, Duration timeToLive);

    /**
     * Opens a multi-value register, which exposes all values that were set concurrently.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @param values the codec for the values
     * @param <V> the value type
     * @return the register
     */
    <V> ReplicatedRegister<V> register(String name, Codec<V> values);

    /**
     * Opens a presence, whose entries exist only while the member that added them is in the cluster.
     *
     * @param name the name, as for {@link #map(String, Codec, Codec)}
     * @param keys the codec for the keys; equal keys must encode to equal bytes
     * @param values the codec for the values
     * @param <K> the key type
     * @param <V> the value type
     * @return the presence
     */
    <K, V> Presence<K, V> presence(String name, Codec<K> keys, Codec<V> values);
}
