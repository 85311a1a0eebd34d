package dev.grapevine.transport;

import dev.grapevine.protocol.frame.Lane;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A weighted scheduler that decides which lane of a link, if any, sends the next batch. All lanes
 * share one limit on the bytes in flight.
 *
 * <p>Busy lanes share the link by weight, using surplus round robin (Adiseshu, Parulkar and Varghese, "A reliable and
 * scalable striping protocol", 1996). This is a variant of deficit round robin (Shreedhar and Varghese, 1995) for
 * senders that do not know the size of the next batch in advance. A lane sends while its balance is positive, may
 * overdraw it by one batch, and receives its quantum in the next round. Each round serves the lanes in order, control
 * first. A balance is capped at one quantum, so an idle lane cannot accumulate credit.
 *
 * <p>Data that is already in the network cannot be overtaken, so {@link InFlightLimit} bounds the bytes that are sent
 * but unacknowledged. At that limit, the control and critical lanes may each still send a fraction of it, since their
 * frames would queue behind the rest in any case. These bytes are charged to their balances and the rounds are
 * suspended, so the shares follow the weights as long as that fraction does not exceed them.
 *
 * <p>A lane that was polled while empty may produce its batch at any later time, so the limit can be exceeded by one
 * batch per lane. This class reads no clock and is not thread-safe.
 *
 * @hidden
 */
public final class LaneScheduler {

    /** The number of consumed bytes on a lane after which a receiver must acknowledge them. */
    public static final int GRANT_BYTES = 16 << 10;

    /** The interval at which a receiver acknowledges parts of batches: half the default probe timeout. */
    public static final long PROGRESS_NANOS = 200_000_000L;

    static final int LANES = Lane.values().length;

    /** The bytes that a lane of weight 1 sends per round. A batch has up to 64 KiB by default. */
    private static final int QUANTUM_BYTES = 16 << 10;

    /** The maximum debt of a lane in quanta, which bounds the number of rounds that it has to wait. */
    private static final long MAX_DEBT = 64;

    /** At the limit, the control and critical lanes may each have {@code limit / RESERVE_PART} bytes in flight. */
    private static final int RESERVE_PART = 4;

    /** In the order of the lanes. */
    private final Account[] accounts;

    private final InFlightLimit limit;
    private long inFlight;
    private boolean everFull;
    private long lastFull;
    private long busyNanos;
    private long countedAt;

    /**
     * Creates the scheduler for a new link, with no lane open yet.
     *
     * @param limits the lane weights and the maximum bytes in flight
     */
    public LaneScheduler(LinkLimits limits) {
        this.limit = new InFlightLimit(limits.maxBytesInFlight());
        this.accounts = Arrays.stream(Lane.values())
                .map(lane -> new Account(lane, limits.weights().of(lane) * QUANTUM_BYTES))
                .toArray(Account[]::new);
    }

    /**
     * Records that the peer has opened a lane.
     *
     * @param lane the lane
     * @param frames the initial credit, in wire frames
     */
    public void opened(Lane lane, long frames) {
        account(lane).granted(frames);
    }

    /**
     * Selects the lane that sends the next batch.
     *
     * @param ready tests whether a lane can be polled: it has data, or it may have data and has not been polled yet
     * @param now the current time in nanoseconds
     * @return the lane, or null if no lane is ready and allowed to send
     */
    public @Nullable Lane next(Predicate<Lane> ready, long now) {
        boolean full = limit.isDraining() || inFlight >= limit.bytes();
        if (full) {
            lastFull = now;
            everFull = true;
        }
        return full ? furthestBehind(ready) : inTurn(ready);
    }

    /**
     * Selects a lane at the limit, without starting a round: that would refill the balances of blocked lanes, which
     * cannot use them. A lane that sends now is charged, and gets less in the following rounds.
     */
    private @Nullable Lane furthestBehind(Predicate<Lane> ready) {
        Account furthest = null;
        for (Account account : accounts) {
            if (account.frames > 0
                    && hasReserve(account)
                    && ready.test(account.lane)
                    && (furthest == null || account.credit() > furthest.credit())) {
                furthest = account;
            }
        }
        return furthest == null ? null : furthest.lane;
    }

    private @Nullable Lane inTurn(Predicate<Lane> ready) {
        while (true) {
            boolean any = false;
            for (Account account : accounts) {
                if (account.frames > 0 && ready.test(account.lane)) {
                    if (account.balance > 0) {
                        return account.lane;
                    }
                    any = true;
                }
            }
            if (!any) {
                return null;
            }
            for (Account account : accounts) {
                account.newRound();
            }
        }
    }

    private boolean hasReserve(Account account) {
        long reserve = limit.isDraining() && account.lane != Lane.CONTROL ? GRANT_BYTES : limit.bytes() / RESERVE_PART;
        return (account.lane == Lane.CONTROL || account.lane == Lane.CRITICAL) && account.inFlight < reserve;
    }

    /**
     * Records that a batch was sent.
     *
     * @param lane the lane
     * @param bytes the size of the batch
     * @param now the current time in nanoseconds
     */
    public void sent(Lane lane, int bytes, long now) {
        busyNanos(now);
        account(lane).sent(bytes, now);
        inFlight += bytes;
    }

    /**
     * Records that the peer has consumed the oldest batches of a lane and granted credit for as many more.
     *
     * @param lane the lane
     * @param frames the number of wire frames; any excess over those in flight only adds credit
     * @param now the current time in nanoseconds
     */
    public void taken(Lane lane, long frames, long now) {
        busyNanos(now);
        Account account = account(lane);
        account.granted(frames);
        for (long left = frames; left > 0 && !account.sent.isEmpty(); left--) {
            Sent oldest = account.sent.remove();
            account.inFlight -= oldest.bytes;
            inFlight -= oldest.bytes;
            limit.taken(oldest.bytes, now - oldest.time, everFull && lastFull - oldest.time >= 0);
            if (left == 1) {
                limit.roundTrip(now - oldest.time, now);
            }
        }
        if (limit.isDraining() && Arrays.stream(accounts).allMatch(LaneScheduler::isDrained)) {
            limit.drained(now);
        }
    }

    /** The peer does not acknowledge a small remainder, and the control lane never pauses. */
    private static boolean isDrained(Account account) {
        return account.lane == Lane.CONTROL || account.inFlight < GRANT_BYTES;
    }

    /**
     * Returns the total time for which the peer has owed an acknowledgement.
     *
     * @param now the current time in nanoseconds
     * @return the time in nanoseconds
     */
    public long busyNanos(long now) {
        for (Account account : accounts) {
            if (account.inFlight >= GRANT_BYTES) {
                busyNanos += now - countedAt;
                break;
            }
        }
        countedAt = now;
        return busyNanos;
    }

    /** Returns the number of bytes in flight. */
    long inFlight() {
        return inFlight;
    }

    @SuppressWarnings("EnumOrdinal") // an index, never stored or sent
    private Account account(Lane lane) {
        return accounts[lane.ordinal()];
    }

    private record Sent(int bytes, long time) {}

    /** The credit, balance and in-flight batches of one lane. */
    private static final class Account {
        private final Lane lane;
        private final int quantum;
        private final ArrayDeque<Sent> sent = new ArrayDeque<>();
        private long frames;
        private long balance;
        private long inFlight;

        private Account(Lane lane, int quantum) {
            this.lane = lane;
            this.quantum = quantum;
        }

        /** Returns the balance in quanta. */
        private double credit() {
            return (double) balance / quantum;
        }

        private void newRound() {
            balance = Math.min(balance + quantum, quantum);
        }

        private void granted(long more) {
            frames = frames + more < 0 ? Long.MAX_VALUE : frames + more;
        }

        private void sent(int bytes, long now) {
            frames--;
            balance = Math.max(balance - bytes, -MAX_DEBT * quantum);
            inFlight += bytes;
            sent.add(new Sent(bytes, now));
        }
    }
}
