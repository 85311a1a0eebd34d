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
import java.util.function.Predicate;

/**
 * How a member goes without taking with it what only it holds.
 *
 * <ol>
 *   <li>If it holds something alone and has no link yet, it waits for one: who has announced that it goes finds nobody any more.
 *   <li>It announces that it goes. Others that go too know of it from then on and do not count on it.
 *   <li>It asks members that stay what they have applied, until together they have everything that it held at the announcement.
 * </ol>
 *
 * <p>Handing over takes no longer than the limit. What is written after the announcement is handed over in the same way when that
 * is asked for again.
 */
final class LeaveCoordinator {

    /** A question or its answer may be lost, and who lacks something needs time to fetch it. */
    private static final long POLL_NANOS = 100_000_000L;

    private final AntiEntropyCore stores;
    private final Predicate<Origin> stays;
    private final long limit;
    private final BooleanSupplier owesMessages;

    /** Announces that this member goes. */
    private final Runnable announcement;

    /** What is handed over. A snapshot, because under steady writes no answer of a peer covers the current state. */
    private Map<String, DotSet> target = Map.of();

    private boolean leaving;
    private boolean announced;
    private boolean confirmed;
    private boolean handingOver;
    private long until;
    private long nextPoll;

    /** What was given up: it is not waited for again unless somebody comes who could take it. */
    private long givenUp;

    /**
     * Nothing goes yet.
     *
     * @param stores what is to be handed over
     * @param stays whether a linked peer stays in the cluster, as far as is known
     * @param limit how long handing over may take
     * @param owesMessages whether peers have yet to fetch what was published during the join, which delays the announcement
     * @param announcement tells the others that this member goes; {@link #confirmed} follows
     */
    LeaveCoordinator(
            AntiEntropyCore stores,
            Predicate<Origin> stays,
            Duration limit,
            BooleanSupplier owesMessages,
            Runnable announcement) {
        this.owesMessages = owesMessages;
        this.stores = stores;
        this.stays = stays;
        this.limit = limit.toNanos();
        this.announcement = announcement;
    }

    /** Whether it waits for something. */
    boolean isUnderWay() {
        return leaving || handingOver;
    }

    /** Whether it may go on after an input: of frames matter those that confirm, and what peers have applied of a store. */
    boolean waitsFor(Input input) {
        return isUnderWay()
                && ((announced && confirmed)
                        || !(input instanceof Input.Received received)
                        || received.frames().stream().anyMatch(AntiEntropyFrame.StoreDigest.class::isInstance));
    }

    /** The member goes; ends with {@link Effect.LeaveConfirmed}. */
    void leave(Time now) {
        if (!leaving && !announced) {
            leaving = true;
            begin(now);
        }
    }

    /** What came since is handed over too; ends with {@link Effect.HandedOver}. */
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

    /** The others have confirmed that this member goes, or were waited for long enough. */
    void confirmed() {
        confirmed = true;
    }

    /** A link is open: somebody may take what was given up. */
    void linkUp() {
        givenUp = 0;
    }

    /**
     * Looks whether it may go on.
     *
     * @param seeking whether somebody may still be found for the first time
     * @param linked whether there is a link to a peer that stays
     * @param now the time
     * @param out takes the effects
     */
    void look(boolean seeking, boolean linked, Time now, Effects out) {
        if (!isUnderWay()) {
            return;
        }
        if (leaving && !announced) {
            target = stores.snapshot(); // others still count on this member
        }
        long alone = stores.heldAlone(target, stays);
        boolean late = now.nanos() - until >= 0 || alone == givenUp;
        boolean waits = alone > 0 && !late;

        if (leaving && !announced && !owesMessages.getAsBoolean() && !(waits && !linked && seeking)) {
            announced = true;
            announcement.run();
        }
        if (waits && linked) {
            if (now.nanos() - nextPoll >= 0) {
                nextPoll = now.nanos() + POLL_NANOS;
                stores.handOver(target, stays, out);
            }
        } else if (!leaving || (announced && confirmed)) {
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
