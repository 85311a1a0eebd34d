package dev.grapevine.protocol;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Coordinates a graceful leave that hands over the data that only this node holds.
 *
 * <ol>
 *   <li>If the node holds such data and has no link, it waits for one: to a seed, which it does not dial once it has
 *       announced the leave, or to a member from which it was partitioned.
 *   <li>It announces the leave, so that other leaving nodes do not hand their data over to it.
 *   <li>It polls the remaining members for what they have applied, until together they cover everything that it held at
 *       the announcement.
 *   <li>It waits for the pending first dials of members, which would otherwise miss its last messages.
 * </ol>
 *
 * <p>The handover is limited by a timeout. Writes made after the announcement are handed over in the same way by
 * {@link #handOver}.
 */
final class LeaveCoordinator {

    /** The polling interval. A request or response may be lost, and peers need time to fetch what they lack. */
    private static final long POLL_NANOS = 100_000_000L;

    private final AntiEntropyCore stores;
    private final Predicate<Origin> stays;
    private final long limit;
    private final BooleanSupplier owesMessages;

    /** Dials unreachable members, and returns whether any has not rejected a dial since the given time. */
    private final LongPredicate reconnect;

    /** Announces the leave. */
    private final Runnable announcement;

    /** What is handed over. A snapshot, because under steady writes no answer of a peer covers the current state. */
    private Map<String, DotSet> target = Map.of();

    private boolean leaving;
    private boolean announced;
    private boolean confirmed;
    private boolean handingOver;
    private long until;
    private long nextPoll;

    /** The amount of data that was abandoned. It is not waited for again unless a new link opens. */
    private long givenUp;

    /**
     * Creates an idle coordinator.
     *
     * @param stores the stores to hand over
     * @param stays whether a linked peer is expected to stay in the cluster
     * @param limit the timeout of a handover
     * @param owesMessages whether peers have yet to fetch what was published during the join, which delays the
     *     announcement
     * @param reconnect dials unreachable members while there is no link
     * @param announcement announces the leave; {@link #confirmed} is called afterwards
     */
    LeaveCoordinator(
            AntiEntropyCore stores,
            Predicate<Origin> stays,
            Duration limit,
            BooleanSupplier owesMessages,
            LongPredicate reconnect,
            Runnable announcement) {
        this.reconnect = reconnect;
        this.owesMessages = owesMessages;
        this.stores = stores;
        this.stays = stays;
        this.limit = limit.toNanos();
        this.announcement = announcement;
    }

    /** Returns whether a leave or handover is in progress. */
    boolean isInProgress() {
        return leaving || handingOver;
    }

    /** Returns whether the input can cause progress. Only leave confirmations and store digests matter among frames. */
    boolean waitsFor(Input input) {
        return isInProgress()
                && ((announced && confirmed)
                        || !(input instanceof Input.Received received)
                        || received.frames().stream().anyMatch(AntiEntropyFrame.StoreDigest.class::isInstance));
    }

    /** Starts the leave, which ends with {@link Effect.LeaveConfirmed}. */
    void leave(Time now) {
        if (!leaving && !announced) {
            leaving = true;
            begin(now);
        }
    }

    /** Starts a handover of the current state, which ends with {@link Effect.HandedOver}. */
    void handOver(Time now) {
        handingOver = true;
        begin(now);
    }

    private void begin(Time now) {
        stores.flushWrites();
        target = stores.snapshot();
        until = now.nanos() + limit;
        nextPoll = now.nanos();
    }

    /** Records that the peers have acknowledged the leave, or that the wait has timed out. */
    void confirmed() {
        confirmed = true;
    }

    /** Records a new link, whose peer may accept the abandoned data. */
    void linkUp() {
        givenUp = 0;
    }

    /**
     * Advances the leave or handover as far as possible.
     *
     * @param seeking whether a first contact with a peer is still pending
     * @param linked whether there is a link to a peer that stays
     * @param now the current time
     * @param out receives the effects
     */
    void advance(boolean seeking, boolean linked, Time now, Effects out) {
        if (!isInProgress()) {
            return;
        }
        if (leaving && !announced) {
            target = stores.snapshot(); // until the announcement, peers may hand data over to this node
        }
        long alone = stores.heldAlone(target, stays);
        boolean late = now.nanos() - until >= 0 || alone == givenUp;
        boolean waits = alone > 0 && !late;
        if (waits && !linked && reconnect.test(until - limit)) {
            return;
        }
        if (leaving && !announced && !owesMessages.getAsBoolean() && !(waits && !linked && seeking)) {
            announced = true;
            announcement.run();
        }
        if (waits && linked) {
            if (now.nanos() - nextPoll >= 0) {
                nextPoll = now.nanos() + POLL_NANOS;
                stores.handOver(target, stays, out);
            }
        } else if ((!leaving || (announced && confirmed)) && (!seeking || now.nanos() - until >= 0)) {
            end(alone, out);
        }
    }

    private void end(long alone, Effects out) {
        givenUp = alone;
        if (leaving) {
            leaving = false;
            out.add(new Effect.LeaveConfirmed());
        }
        if (handingOver) {
            handingOver = false;
            out.add(new Effect.HandedOver(stores.leftBehind(target, stays)));
        }
    }
}
