package dev.grapevine.protocol.step;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StreamName;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An output of a protocol core: an action for the runtime, or a change to report.
 *
 * <p>Each effect belongs to one family, and each family has one handler in the runtime. The membership effects of a
 * step are applied first, then its store effects, then the rest in their order.
 *
 * @hidden
 */
public sealed interface Effect {

    /** An action on a link to a peer. */
    sealed interface OfLink extends Effect {}

    /** A change of the membership or of this member's place in it. */
    sealed interface OfMembership extends Effect {}

    /** A change of a replicated store, or a result of anti-entropy. */
    sealed interface OfStore extends Effect {}

    /** A delivery to topic subscribers, or a backpressure signal. */
    sealed interface OfTopic extends Effect {}

    /** A measurement for the log and the observer. */
    sealed interface OfDiagnostics extends Effect {}

    /** A signal from one core to another. It never leaves the {@code NodeCore}. */
    sealed interface Internal extends Effect {}

    /** The events of one step for local callers and handlers, in order. A family of its own. */
    record Calls(List<CallEvent> events) implements Effect {}

    /**
     * The changes of one step that the node's storage must persist, in order. A family of its own.
     *
     * @param position the number of entries so far, including these
     */
    record Journaled(List<JournalEntry> entries, long position) implements Effect {}

    /** Asks the node's storage to force the journal to disk up to a position, and to answer with {@link Input.Synced}. */
    record SyncRequested(long position) implements Effect {}

    /**
     * Sends a frame to a peer. Without a link the frame is dropped and counted; every protocol repairs such a loss.
     *
     * @param frame the frame; one instance may be sent to many peers
     */
    record Send(Origin to, Lane lane, Frame frame) implements OfLink {}

    /** Opens a link. Always answered by {@link Input.LinkUp} or {@link Input.DialFailed}. */
    record Dial(Address address) implements OfLink {}

    /** Closes the link to a peer that is dead, replaced or released. */
    record Close(Origin peer) implements OfLink {}

    /**
     * The health of a link changed.
     *
     * @param isSkipped whether publishers do not wait for the peer
     */
    record LinkChanged(Origin peer, LinkState state, boolean isSkipped) implements OfLink {

        /** Returns whether the connection, if there is one, should be replaced. */
        public boolean isStalled() {
            return state == LinkState.STALLED || state == LinkState.RELAYED;
        }
    }

    /**
     * A member, possibly this one, entered the view, left it or changed. Emitted when users should see the change. All
     * changes of one step are applied atomically.
     */
    record MemberChanged(Member member, MemberStatus status) implements OfMembership {}

    /**
     * The join state changed.
     *
     * @param othersLeft whether this member is alone because all others left gracefully, rather than being lost
     */
    record JoinChanged(JoinState state, boolean othersLeft) implements OfMembership {

        /** Creates a change that was not caused by other members leaving. */
        public JoinChanged(JoinState state) {
            this(state, false);
        }
    }

    /**
     * The node switched between a full mesh and partial-view mode.
     *
     * @param peers the number of other members
     */
    record ModeChanged(boolean isPartial, int peers, int maxPeers) implements OfMembership {}

    /**
     * What is known about the members that are not present has changed.
     *
     * @param voters how many of them the present members must outnumber to be a majority
     * @param mayBeStale whether one of them may have stored newer state than the present members
     * @param awaited how many of them this member's readiness waits for, because its directory is new
     * @param voting the details; null while no member uses majorities
     */
    record AbsenceChanged(
            int voters,
            boolean mayBeStale,
            int awaited,
            @Nullable Voting voting) implements OfMembership {
        /** No member is known to be absent. */
        public static final AbsenceChanged NONE = new AbsenceChanged(0, false, 0, null);

        /**
         * The state of the voter set.
         *
         * @param absent the names of the absent voters
         * @param obstacle why the present members, which lack a majority, may not found a voter set; otherwise null
         * @param isBlocked whether this member is ready, and the present members cannot regain a majority by themselves
         */
        public record Voting(List<String> absent, @Nullable String obstacle, boolean isBlocked) {}
    }

    /** The health of this member changed. */
    record HealthChanged(NodeHealth health) implements OfMembership {}

    /**
     * Completes {@link Input.Leave}: all linked peers confirmed the leave and the hand-over finished, or the wait timed
     * out.
     */
    record LeaveConfirmed() implements OfMembership {}

    /**
     * The visible values of keys changed. One effect covers a frame or a batch of local writes.
     *
     * @param changes at least one, in the order of application
     */
    record StoreChanged(String store, List<Change> changes) implements OfStore {

        /**
         * The new state of a key.
         *
         * @param value the winning value, or null if the key was removed
         * @param writer the member that wrote or removed it
         */
        public record Change(Bytes key, @Nullable Bytes value, Origin writer) {}

        /** Creates the effect for one key. */
        public StoreChanged(String store, Bytes key, @Nullable Bytes value, Origin writer) {
            this(store, List.of(new Change(key, value, writer)));
        }
    }

    /**
     * A store merged the full state of a peer, which may change any number of keys.
     *
     * @param before the entries before the merge
     * @param entries the entries after the merge
     * @param from the peer that sent the state; counts as the remover of removed keys
     */
    record StateMerged(String store, SortedTree<Siblings> before, SortedTree<Siblings> entries, Origin from)
            implements OfStore {}

    /**
     * A store was compared with a peer's replica. Times are wall-clock milliseconds, or 0 for never.
     *
     * @param missingHere the number of operations that only the peer had applied
     * @param missingThere the number of operations that only this member had applied
     * @param at the time of the comparison
     * @param differsSince since when some of these operations have been missing, or 0 if none is
     * @param equalAt the last time that nothing was missing
     */
    record Compared(
            String store, Origin peer, long missingHere, long missingThere, long at, long differsSince, long equalAt)
            implements OfStore {}

    /**
     * Remote writes were applied.
     *
     * @param lag the age of the latest write in milliseconds, including the clock skew between the members
     */
    record WritesApplied(String store, int count, long lag) implements OfStore {}

    /** A stale member held entries that the cluster had removed, and they were removed again. */
    record StaleEntriesDropped(String store, int count) implements OfStore {}

    /** The progress of the initial sync changed. */
    record FillingChanged(Filling filling, List<String> unmetConditions, List<String> silentSeeds) implements OfStore {}

    /**
     * Completes an {@link Input.Confirm}.
     *
     * @param id the id of the request
     * @param by the members that confirmed, excluding this one
     * @param needed the number of members required, including this one
     */
    record Confirmed(long id, Verdict verdict, Set<Origin> by, int needed) implements OfStore {

        /** The outcome of waiting for replicas. */
        public enum Verdict {
            /** Enough members confirmed. */
            DONE,
            /** All members confirmed, and granted a read lease. */
            LEASED,
            /** The wait timed out. */
            LATE,
            /** The wait timed out; enough members answered, but some had not finished their initial sync. */
            RECOVERING,
            /** The wait timed out; enough other members confirmed, but this member's disk did not. */
            NOT_STORED,
            /** Enough members have the writes in memory, but too many of their disks have failed or are late. */
            TOO_FEW_DISKS,
            /** The write was applied before it had caught up, and then another member's write of the key arrived. */
            UNORDERED,
            /** The call, or the votes for it, need more links than {@code maxConnections} allows. */
            TOO_MANY_LINKS
        }
    }

    /**
     * Completes an {@link Input.HandOver}.
     *
     * @param left the number of operations that no remaining member is known to have
     * @param transferred the number of operations that remaining members have confirmed since the leave
     * @param unreached the number of members that may be alive, and lack published messages
     */
    record HandedOver(long left, long transferred, int unreached) implements OfStore {}

    /**
     * Long work was split into steps and more remains. Answered by {@link Input.Proceed} once other tasks on the event
     * loop have run.
     */
    record Unfinished() implements OfStore {}

    /**
     * Delivers messages to the subscribers of a topic, in order and without duplicates. Includes local messages.
     *
     * @param topic the {@linkplain StreamName stream name}: the topic or its critical stream
     * @param origin the publisher
     * @param first the sequence number of the first payload
     * @param payloads consecutive messages
     */
    record Deliver(String topic, Origin origin, long first, List<Bytes> payloads) implements OfTopic {}

    /**
     * Reports messages that are permanently lost.
     *
     * @param topic the {@linkplain StreamName stream name}: the topic or its critical stream
     * @param origin the publisher
     * @param from the first lost sequence number
     * @param to the last lost sequence number, inclusive
     */
    record Gap(String topic, Origin origin, long from, long to) implements OfTopic {}

    /**
     * Reports possible tail loss: a publisher is gone without having sent its final digest to all members, so it may
     * have published more than was delivered or reported as a gap.
     *
     * @param next the first sequence number that may be missing, for each of its {@linkplain StreamName streams} known
     *     here; 0 if the stream has pending deliveries, after which the loss is reported
     * @param wasAway whether this member was partitioned from the publisher, which may then have started other streams
     */
    record TailLoss(Origin publisher, Map<String, Long> next, boolean wasAway) implements OfTopic {

        /** Receives the loss of one stream for the subscribers of one topic or pattern. */
        @FunctionalInterface
        public interface Recipient {
            /**
             * Handles a loss.
             *
             * @param subscribed the normal-priority stream name of the topic or pattern, which may have no subscribers
             * @param stream the affected stream; a pattern itself stands for the unknown streams that it matches
             * @param first the first sequence number that may be missing
             */
            void accept(String subscribed, String stream, long first);
        }

        /**
         * Reports each affected stream to its topic and to the patterns that match it. After a partition, every unknown
         * stream that is not critical is assumed to have been started.
         *
         * @param subscribed the stream names of all topics and patterns with subscribers; read only after a partition
         * @param patterns returns the subscribed patterns that match a topic
         */
        public void route(Collection<String> subscribed, Function<String, List<String>> patterns, Recipient recipient) {
            if (wasAway) {
                subscribed.stream()
                        .filter(name -> !next.containsKey(name))
                        .forEach(name -> recipient.accept(name, name, 1));
            }
            next.forEach((stream, first) -> {
                if (first > 0) {
                    recipient.accept(StreamName.priorities(stream).get(0), stream, first);
                    patterns.apply(StreamName.topic(stream))
                            .forEach(pattern -> recipient.accept(pattern, stream, first));
                }
            });
        }
    }

    /** Publishers that wait for {@linkplain PublishCapacity#credit credit} on a stream may have some again. */
    record CreditAvailable(String stream) implements OfTopic {}

    /**
     * A subscriber with backpressure receives messages from a publisher that cannot be slowed down.
     *
     * @param cause the reason, for the log
     */
    record BackpressureBypassed(String stream, String cause) implements OfTopic {}

    /**
     * Delivers retained or live messages to one replaying subscription, in order per stream and without duplicates.
     *
     * @param subscription the id from {@link Input.Replay}
     */
    record Replayed(long subscription, Deliver messages) implements OfTopic {}

    /**
     * Reports messages that a replaying subscription will never receive.
     *
     * @param subscription the id from {@link Input.Replay}
     */
    record ReplayGap(long subscription, Gap gap) implements OfTopic {}

    /** A stream's replay starts at {@code first}; a live subscription would have started at {@code live}. */
    record ReplayStarted(long subscription, String topic, Origin origin, long first, long live) implements OfTopic {}

    /** A replaying subscription has received the history of every member, or gaps in its place. Occurs once. */
    record ReplayCaughtUp(long subscription) implements OfTopic {}

    /**
     * More retained messages are available. Answered by {@link Input.ReplayDemand} when the subscription has demand.
     *
     * @param subscription the id from {@link Input.Replay}
     */
    record ReplayAvailable(long subscription) implements OfTopic {}

    /**
     * Input from outside was rejected.
     *
     * @param reason the reason under which it is counted
     * @param peer the peer at fault, if known
     * @param detail a description for the debug log
     */
    record Rejected(RejectReason reason, @Nullable Origin peer, String detail) implements OfDiagnostics {}

    /** Counts occurrences of a protocol event. */
    record Noted(ProtocolEvent event, long count) implements OfDiagnostics {}

    /** A direct probe was acknowledged after the given round-trip time. */
    record RoundTrip(Origin peer, long nanos) implements OfDiagnostics {}

    /** The gossip rate was adapted. */
    record Tuned(Tuning tuning) implements OfDiagnostics {}

    /**
     * Opens or keeps a link in partial-view mode. A core repeats this for as long as it needs the link.
     *
     * @param acceptsRelay whether a relay may stand in for a link that cannot be dialled
     */
    record LinkDemanded(Origin peer, boolean acceptsRelay) implements Internal {}

    /** SWIM needs a temporary link to a member, for a probe. */
    record LinkWanted(Member member) implements Internal {}

    /** A member started after this one and is gone, without ever having been in the view. */
    record MemberMissed(Origin member) implements Internal {}

    /**
     * A linked peer became a neighbour: any linked peer in a full mesh, otherwise a member of the active view. Repeated
     * when its link is replaced.
     */
    record NeighbourUp(Origin peer) implements Internal {}

    /** A peer ceased to be a neighbour, whether or not it still has a link. */
    record NeighbourDown(Origin peer) implements Internal {}
}
