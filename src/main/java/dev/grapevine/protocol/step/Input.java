package dev.grapevine.protocol.step;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.ProtocolVersion;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An event or a command for a protocol core. Every input except {@link Tick} and {@link Calls} belongs to one family.
 *
 * @hidden
 */
public sealed interface Input {

    /** An event from the transport or from seed resolution. */
    sealed interface OfLink extends Input {}

    /** A command that changes this member's own membership. */
    sealed interface OfMembership extends Input {}

    /** A command from a local publisher or subscriber. */
    sealed interface OfTopic extends Input {}

    /** A command for the replicated stores. */
    sealed interface OfStore extends Input {}

    /**
     * Starts a gossip round. Rounds come every {@code tickInterval}, or less often if the core is idle; missed rounds
     * are not made up for.
     */
    record Tick() implements Input {}

    /** The commands of local callers and handlers, in order. */
    record Calls(List<CallCommand> commands) implements Input {}

    /** Frames arrived on a peer's link, in order. */
    record Received(Origin peer, List<Frame> frames) implements OfLink {}

    /** A peer's link is delivering a backlog in either direction, behind which pings or their acks wait. */
    record LinkProgressed(Origin peer) implements OfLink {}

    /**
     * A link is open and the handshake is complete.
     *
     * @param peer the peer as it described itself in the handshake
     * @param dialled the address of the {@link Effect.Dial} that opened the link, which may differ from the peer's
     *     advertised address; null if the peer opened it
     * @param version the newest protocol version that the peer speaks
     */
    record LinkUp(Member peer, @Nullable Address dialled, int version) implements OfLink {
        /** Creates the input for a peer of this release. */
        public LinkUp(Member peer, @Nullable Address dialled) {
            this(peer, dialled, ProtocolVersion.CURRENT);
        }
    }

    /** The link to a peer is closed. */
    record LinkDown(Origin peer, LinkLoss cause) implements OfLink {}

    /** A linked peer has dialled again and was refused. It may have found its connection dead. */
    record Redialled(Origin peer) implements OfLink {}

    /**
     * The state of all outboxes, after each tick for as long as publishers wait for a peer or skip one.
     *
     * @param longestWait the nanoseconds for which the oldest single {@code publish} call has waited for the links
     */
    record LinksLoaded(List<LinkLoad> links, long longestWait) implements OfLink {}

    /**
     * An {@link Effect.Dial} did not produce a link.
     *
     * @param detail the transport's description, which names the address
     */
    record DialFailed(Address address, DialFailure cause, String detail) implements OfLink {

        /** Creates a failure without further details. */
        public DialFailed(Address address, DialFailure cause) {
            this(address, cause, "No link to " + address);
        }
    }

    /**
     * Replaces the seed addresses with a new resolution.
     *
     * @param fixed the seeds that are configured as addresses; the others come from a name or a provider
     * @param outdated the seeds that are kept only because their latest lookup failed
     * @param live the seeds that a name or a provider lists now, which suggests that an instance runs there
     * @param silent the names and providers whose latest lookup got no answer
     * @param incomplete whether a lookup failed or returned nothing
     * @param cached whether a name has had only answers that a cache may have kept from before the node's start
     * @param inconclusive whether a registry has yet to show which members are running
     * @param conflict describes that another instance has registered this node's address; otherwise null
     * @param listing where members may be running
     */
    record Seeds(
            List<Address> seeds,
            List<Address> fixed,
            List<Address> outdated,
            List<Address> live,
            List<String> silent,
            boolean incomplete,
            boolean cached,
            boolean inconclusive,
            @Nullable String conflict,
            SeedListing listing)
            implements OfLink {

        /** Returns the state before the first lookup. */
        public static Seeds unresolved(boolean inconclusive) {
            return new Seeds(
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    false,
                    false,
                    inconclusive,
                    null,
                    SeedListing.PENDING);
        }

        /** Creates a list of fixed addresses. */
        public Seeds(List<Address> seeds) {
            this(
                    seeds,
                    seeds,
                    List.of(),
                    List.of(),
                    List.of(),
                    seeds.isEmpty(),
                    false,
                    false,
                    null,
                    new SeedListing(seeds, List.of(), false));
        }
    }

    /**
     * Joins the cluster.
     *
     * @param seeds the addresses to try, in any order; may be empty
     * @param more whether {@link Seeds} may follow, so that an empty list does not mean that no seeds are configured
     * @param expectedMembers the configured size of the cluster, or 0
     * @param possiblePeers how many members may be running that only their own dial would reveal
     */
    record Join(List<Address> seeds, boolean more, int expectedMembers, int possiblePeers) implements OfMembership {
        /** Joins a cluster of unknown size. */
        public Join(List<Address> seeds, boolean more) {
            this(seeds, more, 0, 0);
        }
    }

    /** Replaces this member's metadata, which must be within the limits of {@link Member}. */
    record UpdateMetadata(Map<String, String> metadata) implements OfMembership {}

    /** Leaves the cluster and hands over state like {@link HandOver}. Completed by {@link Effect.LeaveConfirmed}. */
    record Leave() implements OfMembership {}

    /**
     * Publishes messages.
     *
     * @param topic the {@linkplain dev.grapevine.protocol.frame.StreamName stream name}: the topic or its critical
     *     stream
     * @param payloads the messages in order, each within the payload limit
     */
    record Publish(String topic, List<Bytes> payloads) implements OfTopic {}

    /**
     * The demand of the local subscribers of a stream changed.
     *
     * @param stream the name of a stream, or of all streams that match a pattern
     * @param demand the limit for all of the stream's publishers together
     * @param subscribedAt since when the stream has had subscribers, in {@link Time#nanos()}; null if it has none. Ignored
     *     for a critical stream, which has the subscribers of its topic
     */
    record DemandChanged(
            String stream, Demand demand, @Nullable Long subscribedAt) implements OfTopic {}

    /** All subscribers so far have been reported as {@link DemandChanged}, so streams without any may be muted. */
    record DemandKnown() implements OfTopic {}

    /** A command from a subscription that replays retained messages. */
    sealed interface OfReplay extends OfTopic {}

    /**
     * Starts a subscription that first receives the retained messages of its topic. Until {@link ReplayEnd}, it is
     * served only by {@link Effect.Replayed} and {@link Effect.ReplayGap}.
     *
     * @param subscription an id that is unique within this node
     */
    record Replay(long subscription, String topic) implements OfReplay {}

    /**
     * Requests more retained messages, in response to {@link Effect.ReplayAvailable}.
     *
     * @param messages the maximum to deliver before the next {@link Effect.ReplayAvailable}; at least 1
     */
    record ReplayDemand(long subscription, int messages) implements OfReplay {}

    /** Ends a replaying subscription. */
    record ReplayEnd(long subscription) implements OfReplay {}

    /**
     * Declares that this member uses a store, even if it never writes to it.
     *
     * @param expiry null unless the store is opened as a map with a TTL
     */
    record OpenStore(String store, @Nullable Expiry expiry) implements OfStore {
        /** Opens a store that is not a map with a TTL. */
        public OpenStore(String store) {
            this(store, null);
        }
    }

    /**
     * The expiry policy of a map.
     *
     * @param timeToLive the default TTL in milliseconds
     * @param perSibling whether concurrent values of a key outlive the latest one
     */
    record Expiry(long timeToLive, boolean perSibling) {}

    /**
     * Writes or removes a key.
     *
     * @param value the value, or null to remove the key
     * @param superseded the writes of the key to replace, or null for all
     */
    record Write(
            String store,
            Bytes key,
            @Nullable Bytes value,
            @Nullable List<Dot> superseded) implements OfStore {

        public Write(String store, Bytes key, @Nullable Bytes value) {
            this(store, key, value, null);
        }

        /** Returns a write that replaces only these writes of the key, and becomes a sibling of the others. */
        public Write superseding(List<Dot> dots) {
            return new Write(store, key, value, dots);
        }
    }

    /** Applies a {@link Write} or an {@link Update} from before the bind, with the wall-clock time of its call. */
    record Backdated(Input write, long wallMillis) implements OfStore {}

    /** Applies several writes to one store in order, and replicates them as one batch. */
    record Writes(String store, List<Write> writes) implements OfStore {}

    /**
     * Applies writes that depend on the current entries of a store.
     *
     * @param decision evaluated once, within the step
     */
    record Update(String store, Decision decision) implements OfStore {

        /** Computes the writes of an update. Must be fast and must not throw. */
        @FunctionalInterface
        public interface Decision {

            /** Returns the writes to apply, possibly none, given the visible entries of the store. */
            List<Write> decide(SortedTree<Siblings> entries);

            /** Returns the key whose current value the decision depends on, if confirmed writes can change it. */
            default @Nullable Bytes reads() {
                return null;
            }

            /** Throws what {@link #decide} could not. For the caller of the update; the core never invokes it. */
            default void throwIfFailed() {}
        }
    }

    /**
     * Applies the confirmed writes of a key that are still reading from their replicas, so that the next step sees
     * them.
     */
    record FlushKey(String store, Bytes key) implements OfStore {}

    /** The application uses majorities, so the cluster has to keep track of its voters from now on. */
    record TrackVoters() implements OfStore {}

    /**
     * Retires all absent voters without a majority, and reports their number within the step. The remaining members may
     * then found a voter set.
     */
    record RetireAbsent(IntConsumer retired) implements OfStore {}

    /**
     * Writes or removes a key and waits until other replicas have applied the write.
     *
     * @param update evaluated after the replicas have been read
     * @param wanted the replicas to wait for
     */
    record ConfirmedWrite(Bytes key, Update update, Confirm wanted) implements OfStore {}

    /**
     * Waits until this member and other replicas have applied the same writes. Always completed by
     * {@link Effect.Confirmed}.
     *
     * @param id an id that is unique within this node
     * @param members maps the number of present members to the number required, both including this one
     * @param ofAll whether the required number depends on the size of the cluster
     * @param majority whether only members that finished their initial sync count for reading
     * @param what the direction to confirm
     * @param limit the timeout in nanoseconds
     * @param isLenient whether a call under the read lease does without its majority where one lost host would end it
     */
    record Confirm(
            long id,
            String store,
            IntUnaryOperator members,
            boolean ofAll,
            boolean majority,
            What what,
            long limit,
            boolean isLenient)
            implements OfStore {

        /** The direction in which writes must have been replicated. */
        public enum What {
            /** The other replicas have all of this member's earlier writes, at least in memory. */
            APPLIED,
            /** {@link #APPLIED}, and on the disks of those that sync on request, unless the store needs no disk. */
            WRITTEN,
            /** {@link #WRITTEN} and then {@link #CAUGHT_UP}, in one round trip where that is equivalent. */
            WRITTEN_THEN_READ,
            /** This member has all writes that the other replicas had at the request. */
            CAUGHT_UP,
            /** Both sides have all writes that either had at the request. */
            CONVERGED,
            /** The writer's half of the read lease, for all that this member had at the request. */
            VISIBLE,
            /** {@link #VISIBLE}, and this member has caught up with the majority that confirmed it. */
            VISIBLE_AND_CAUGHT_UP,
            /** A renewal of the read lease: this member has every write that was {@link #VISIBLE} at the request. */
            LATEST
        }
    }

    /**
     * Ends the writes and messages, and waits until the remaining members have the last ones. Always completed by
     * {@link Effect.HandedOver} within the hand-over timeout and the given limit.
     */
    record HandOver(long maxNanos) implements OfStore {}

    /**
     * Restores the stored state, and has all later changes reported as {@link Effect.Journaled}. Precedes every other
     * input for the stores.
     */
    record Restore(List<StoredState> stores, Syncing syncing, DirectoryId id) implements OfStore {

        /** Which of this member's confirmations wait until {@link Synced} has covered their state. */
        public enum Syncing {
            /** None. */
            IN_BACKGROUND,
            /** Those of the calls that must be on disk, which cause an {@link Effect.SyncRequested}. */
            ON_REQUEST,
            /** All. */
            ALWAYS
        }

        /** Restores a directory that is not recognized in later runs. */
        public Restore(List<StoredState> stores, Syncing syncing) {
            this(stores, syncing, DirectoryId.NONE);
        }
    }

    /** The journal is on disk up to the position of an {@link Effect.Journaled}. */
    record Synced(long position) implements OfStore {}

    /** Reports that the journal cannot be written, or that it can again. */
    record StorageChanged(boolean isWorking) implements OfStore {}

    /** Continues long work, in response to {@link Effect.Unfinished}. */
    record Proceed() implements OfStore {}
}
