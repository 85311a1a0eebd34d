package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.DotMap;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeEntries;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOutline;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.replica.StoreReplica;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a store's state from one peer at a time: asks again for a chunk that does not come, gives up a dead transfer.
 *
 * <p>Who holds much already compares ranges first and fetches what differs. If that leads to nothing, the whole state is fetched.
 */
final class StateFetcher {

    /** Who holds fewer keys fetches the whole state: they would fit a chunk or two. */
    static final int LEAST_COMPARED = 256;

    /** A lost chunk is asked for again this often within the time that a transfer may stand still. */
    private static final int ATTEMPTS = 4;

    private final String name;
    private final StoreReplica replica;
    private final RandomGenerator random;
    private final long timeout;
    private @Nullable IncomingTransfer transfer;
    private @Nullable RangeReconciler comparison;

    /** What was held when a comparison began that is to mend it, or null. */
    private @Nullable Healing healing;

    private record Healing(DotMap.Snapshot held, Consumer<Effects> healed) {}

    /** The session before, of which more may be under way. */
    private long lastSession;

    StateFetcher(String name, AntiEntropySettings settings, StoreReplica replica, RandomGenerator random) {
        this.name = name;
        this.replica = replica;
        this.random = random;
        this.timeout = settings.transferTimeout().toNanos();
    }

    /** Whether a state is being fetched, or has come and is being merged. */
    boolean isActive() {
        return transfer != null || comparison != null || replica.isMerging();
    }

    /**
     * Begins to fetch a peer's state.
     *
     * @param compares whether the peer answers questions about ranges, which those of the first release do not know
     */
    void begin(Origin peer, boolean compares, Time now, Effects out) {
        if (compares && replica.map().entries().size() >= LEAST_COMPARED) {
            end();
            RangeReconciler begun =
                    new RangeReconciler(peer, random.nextLong(), replica.map().entries(), now);
            comparison = begun;
            send(peer, begun.ask(name, now), out);
        } else {
            beginWhole(peer, random.nextLong(), now, out);
        }
    }

    /**
     * Begins to compare with a peer that has applied the same operations, to take over what it holds.
     *
     * @param healed called when that is done
     */
    void heal(Origin peer, Consumer<Effects> healed, Time now, Effects out) {
        end();
        healing = new Healing(replica.map().snapshot(), healed);
        RangeReconciler begun =
                new RangeReconciler(peer, random.nextLong(), replica.map().entries(), now);
        comparison = begun;
        send(peer, begun.ask(name, now), out);
    }

    private static void send(Origin peer, List<RangeQuery> queries, Effects out) {
        queries.forEach(query -> out.add(new Effect.Send(peer, Lane.BULK, query)));
    }

    private void beginWhole(Origin peer, long session, Time now, Effects out) {
        end();
        IncomingTransfer begun = new IncomingTransfer(peer, session, now);
        transfer = begun;
        ask(begun, now, out);
    }

    private void end() {
        lastSession = transfer != null ? transfer.session() : comparison != null ? comparison.session() : lastSession;
        transfer = null;
        comparison = null;
        healing = null;
    }

    private void ask(IncomingTransfer transfer, Time now, Effects out) {
        out.add(new Effect.Send(transfer.peer(), Lane.BULK, transfer.ask(name, now)));
    }

    /** Whether a transfer was given up, so that another peer should be found. */
    boolean tick(Time now, Effects out) {
        RangeReconciler compared = comparison;
        if (compared != null && compared.isStale(now, timeout)) {
            giveUp(compared, now, out);
        } else if (compared != null) {
            send(compared.peer(), compared.askAgain(name, now, timeout / ATTEMPTS), out);
        }
        IncomingTransfer current = transfer;
        if (current == null) {
            return false;
        }
        if (current.isStale(now, timeout)) {
            end();
            return true;
        }
        if (current.isUnanswered(now, timeout / ATTEMPTS)) {
            ask(current, now, out);
        }
        return false;
    }

    /** Whether the transfer came from this peer and is over with it. */
    boolean linkDown(Origin peer) {
        boolean over = (transfer != null && transfer.peer().equals(peer))
                || (comparison != null && comparison.peer().equals(peer));
        if (over) {
            end();
        }
        return over;
    }

    void chunk(Origin from, StateChunk chunk, DotMap map, Time now, Effects out) {
        IncomingTransfer current = transfer;
        if (current == null || !current.isOf(from, chunk)) {
            unexpected(from, chunk.session(), out);
            return;
        }
        chunk.entries().forEach(entry -> replica.observe(entry.stamp(), now));
        if (current.isNew() && !replica.hasRoomFor(chunk.context())) {
            refuse(from, out);
            return;
        }
        switch (current.accept(chunk, map.entries(), now)) {
            case REPEATED -> out.note(ProtocolEvent.DUPLICATE_OPERATION);
            case BROKEN -> beginWhole(from, random.nextLong(), now, out);
            case EARLY -> {}
            case MORE -> ask(current, now, out);
            case COMPLETE -> {
                end();
                replica.merge(from, current.state());
                replica.proceed(now, out);
            }
        }
    }

    private void unexpected(Origin from, long session, Effects out) {
        if (session == lastSession) {
            out.note(ProtocolEvent.DUPLICATE_OPERATION);
        } else {
            out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, name + ": a chunk that nobody asked for"));
        }
    }

    private void refuse(Origin from, Effects out) {
        end();
        out.add(new Effect.Rejected(
                RejectReason.CONTEXT_OVERFLOW, from, name + ": a state of too many origins or ranges"));
    }

    /** A peer told of ranges of its state. */
    void ranges(Origin from, RangeFrame answer, Time now, Effects out) {
        RangeReconciler current = comparison;
        if (current == null || !current.isOf(from, answer)) {
            unexpected(from, answer.session(), out);
            return;
        }
        if (answer instanceof StateOutline outline && !replica.hasRoomFor(outline.context())) {
            refuse(from, out);
            return;
        }
        switch (current.accept(answer, now)) {
            case REPEATED -> out.note(ProtocolEvent.DUPLICATE_OPERATION);
            case ABSURD ->
                out.add(new Effect.Rejected(
                        RejectReason.INVALID_RANGE, from, name + ": ranges that no state can have"));
            case FAILED -> giveUp(current, now, out);
            case MORE -> {
                observe(answer, now);
                send(from, current.ask(name, now), out);
            }
            case COMPLETE -> {
                observe(answer, now);
                Healing wanted = healing;
                end();
                out.note(ProtocolEvent.STATE_COMPARED);
                if (wanted == null) {
                    replica.merge(from, current.state());
                    replica.proceed(now, out);
                } else if (wanted.held.context().equals(current.state().context())) {
                    replica.heal(from, wanted.held.entries(), current.state().entries(), now, out);
                    wanted.healed.accept(out);
                }
            }
        }
    }

    /** Ranges lead to nothing: the whole state may, but not where both have applied the same. */
    private void giveUp(RangeReconciler compared, Time now, Effects out) {
        if (healing == null) {
            beginWhole(compared.peer(), compared.session(), now, out);
        } else {
            end();
        }
    }

    private void observe(RangeFrame answer, Time now) {
        if (answer instanceof RangeEntries come) {
            come.entries().forEach(entry -> replica.observe(entry.stamp(), now));
        }
    }
}
