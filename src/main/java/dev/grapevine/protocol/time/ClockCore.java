package dev.grapevine.protocol.time;

import static dev.grapevine.protocol.time.ClockAnchor.TOLERANCE_MILLIS;
import static dev.grapevine.protocol.time.ClockAnchor.agree;
import static dev.grapevine.protocol.time.ClockAnchor.toMillis;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.ClockFrame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.ProtocolVersion;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which time this member uses: its system clock, or that of the others if its own is over a minute away. It
 * owns the {@link ClockAnchor}, and the latest {@link ClockReading} of each linked peer.
 *
 * <p>It compares clocks when its own has jumped, when a hello or a query shows an unexpected one, and once an hour
 * against drift. Only answers count, because their round trip bounds their age (Cristian, 1989).
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>The time moves by over a minute only to a system clock: after a comparison, or if nobody is left to compare with.
 *   <li>No reading precedes the last jump, because the monotonic clock may have stood still in a suspended machine.
 * </ul>
 *
 * @hidden
 */
@NullMarked
public final class ClockCore {

    /** A clock that has moved this far from its last known position is compared again. */
    private static final long JUMP_MILLIS = 10_000;

    /** The maximum round trip of an answer, and the age up to which a comparison reuses it. */
    private static final long FRESH_NANOS = 10_000_000_000L;

    /** After this time, a comparison does without the missing answers, and asks for them again. */
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    /** Short, because a time daemon that slews a wrong clock also changes the rate of the monotonic one. */
    private static final long CORRECTED_INTERVAL_NANOS = 30_000_000_000L;

    private static final long HOUR_NANOS = 3_600_000_000_000L;
    private static final int MAX_HELLOS = 1024;

    private record Answered(ClockReading reading, long at) {}

    private final Origin self;
    private final PeerView peers;
    private final BooleanSupplier hasSilentMembers;
    private final Effects out;

    /** The offsets of the system clocks in the hellos of links that are not up yet. */
    private final Map<Origin, Long> hellos = new LinkedHashMap<>();

    private final Map<Origin, Answered> answers = new TreeMap<>();
    private final Set<Origin> awaited = new TreeSet<>();
    private ClockAnchor anchor;
    private List<Member> ahead = List.of();
    private List<Member> behind = List.of();

    /** The offset of the system clock since its last jump. */
    private long system;

    private long jumpedAt;
    private long askedAt;
    private long askedAllAt;
    private long linkedAt;
    private boolean isComparing;
    private boolean isEstablished;

    /** Whether a comparison since the last jump has found the system clock wrong. */
    private boolean isCorrected;

    /** @param hasSilentMembers tells whether any member that was declared dead may still run */
    public ClockCore(Origin self, PeerView peers, BooleanSupplier hasSilentMembers, Effects out, Time start) {
        this.self = self;
        this.peers = peers;
        this.hasSilentMembers = hasSilentMembers;
        this.out = out;
        this.anchor = new ClockAnchor(start.nanos(), start.systemMillis(), false);
        this.system = offset(start.systemMillis(), start);
        this.jumpedAt = start.nanos();
        this.askedAllAt = start.nanos();
        this.linkedAt = start.nanos();
    }

    public ClockAnchor anchor() {
        return anchor;
    }

    /** Returns whether answers that may change the time are expected, and not yet overdue. */
    public boolean isComparing() {
        return isComparing;
    }

    /** Returns the members, possibly with this one, whose system clocks are over a minute ahead of its time. */
    public List<Member> ahead() {
        return ahead;
    }

    /** Like {@link #ahead}, for the clocks that are behind. */
    public List<Member> behind() {
        return behind;
    }

    /** Must precede each input. */
    public void beginStep(Time now) {
        long current = offset(now.systemMillis(), now);
        if (Math.abs(current - system) > JUMP_MILLIS) {
            isEstablished &= anchor.holds();
            system = current;
            jumpedAt = now.nanos();
            isCorrected = false;
            answers.clear();
            awaited.clear();
            compare(now);
        }
    }

    /** Records the system clock in a peer's hello, between steps. The hello may yet be refused. */
    public void greeted(Origin peer, long systemMillis, Time now) {
        BoundedMaps.put(hellos, peer, offset(systemMillis, now), MAX_HELLOS);
    }

    public void linkUp(Origin peer, Time now) {
        Long greeting = hellos.remove(peer);
        if (comparesClocks(peer)) {
            setTime(time(now), true, now);
            awaited.remove(peer); // a replaced link may have lost the query
            if (isDoubtful(now) || (greeting != null && isUnexpected(peer, greeting, now))) {
                answers.remove(peer);
                compare(now);
            } else if (greeting != null) {
                isEstablished |= agree(greeting, offset(time(now), now));
            }
            decideIfAnswered(now);
        }
    }

    public void linkDown(Origin peer, Time now) {
        hellos.remove(peer);
        awaited.remove(peer);
        answers.remove(peer);
        decideIfAnswered(now);
    }

    public void receive(Origin peer, ClockFrame frame, Time now) {
        if (frame instanceof ClockFrame.Query query) {
            send(peer, new ClockFrame.Answer(query.sentAt(), now.systemMillis(), time(now), isEstablished));
            if (isUnexpected(peer, offset(query.systemMillis(), now), now)) {
                answers.remove(peer);
                compare(now);
            }
        } else if (frame instanceof ClockFrame.Answer answer) {
            long roundTrip = now.nanos() - answer.sentAt();
            if (answer.sentAt() - jumpedAt >= 0 && roundTrip >= 0 && roundTrip <= FRESH_NANOS && awaited.remove(peer)) {
                long readAt = toMillis(now.nanos() - roundTrip / 2);
                ClockReading reading = new ClockReading(
                        answer.systemMillis() - readAt, answer.timeMillis() - readAt, answer.isEstablished());
                answers.put(peer, new Answered(reading, now.nanos()));
                if (awaited.isEmpty()) {
                    decide(now);
                }
            }
        }
    }

    /** Must run about once a second. */
    public void tick(Time now) {
        if (!awaited.isEmpty() && now.nanos() - askedAt >= TIMEOUT_NANOS) {
            decide(now);
            askedAt = now.nanos();
            awaited.forEach(peer -> send(peer, new ClockFrame.Query(now.nanos(), now.systemMillis())));
        } else if (now.nanos() - askedAllAt >= (isCorrected ? CORRECTED_INTERVAL_NANOS : HOUR_NANOS)) {
            compare(now);
        }
        boolean holds = isCorrected || mayCompare(now);
        isEstablished &= holds || !isDoubtful(now);
        setTime(time(now), holds, now);
        if (awaited.isEmpty() && !(ahead.isEmpty() && behind.isEmpty())) {
            report(now);
        }
    }

    /** A member that is cut off waits an hour for the others. It may be the only survivor, on a machine that was suspended. */
    private boolean mayCompare(Time now) {
        if (!peers.linked().isEmpty()) {
            linkedAt = now.nanos();
            return peers.linked().stream().anyMatch(this::comparesClocks);
        }
        return now.nanos() - linkedAt < HOUR_NANOS && (peers.present().size() > 1 || hasSilentMembers.getAsBoolean());
    }

    private boolean comparesClocks(Origin peer) {
        return peers.speaks(peer, ProtocolVersion.CLOCKS);
    }

    /** Returns whether the system clock is corrected, or its jump is held back. */
    private boolean isDoubtful(Time now) {
        return time(now) != now.systemMillis();
    }

    private boolean isUnexpected(Origin peer, long offset, Time now) {
        Answered last = answers.get(peer);
        return Math.abs(offset - (last == null ? offset(time(now), now) : last.reading.system())) > JUMP_MILLIS;
    }

    /** Asks the peers that have not answered recently. The query also shows them this member's clock. */
    private void compare(Time now) {
        askedAllAt = now.nanos();
        for (Origin peer : peers.linked()) {
            Answered last = answers.get(peer);
            if (comparesClocks(peer) && (last == null || now.nanos() - last.at > FRESH_NANOS) && awaited.add(peer)) {
                askedAt = isComparing ? askedAt : now.nanos();
                isComparing = true;
                send(peer, new ClockFrame.Query(now.nanos(), now.systemMillis()));
            }
        }
    }

    private void decideIfAnswered(Time now) {
        if (isComparing && awaited.isEmpty()) {
            decide(now);
        }
    }

    private void decide(Time now) {
        isComparing = false;
        if (answers.isEmpty()) {
            return;
        }
        ClockReading own = new ClockReading(offset(now.systemMillis(), now), offset(time(now), now), isEstablished);
        List<ClockReading> others =
                answers.values().stream().map(Answered::reading).toList();
        OptionalLong elected = own.elect(others);
        if (elected.isPresent()) {
            isCorrected = !agree(elected.getAsLong(), own.system());
            long offset = isCorrected ? elected.getAsLong() : own.system();
            isEstablished |=
                    others.stream().anyMatch(other -> agree(other.system(), offset) || other.vouchesFor(offset));
            setTime(offset + toMillis(now.nanos()), true, now);
        } else if (!isCorrected && awaited.isEmpty()) {
            isEstablished = false;
            setTime(now.systemMillis(), true, now);
        }
        report(now);
    }

    private void report(Time now) {
        ahead = members(difference -> difference > TOLERANCE_MILLIS, now);
        behind = members(difference -> difference < -TOLERANCE_MILLIS, now);
    }

    private List<Member> members(LongPredicate differs, Time now) {
        Map<Origin, Long> clocks = new TreeMap<>();
        answers.forEach((peer, answered) -> clocks.put(peer, answered.reading.system()));
        if (isCorrected) {
            clocks.put(self, offset(now.systemMillis(), now));
        }
        long time = offset(time(now), now);
        return clocks.entrySet().stream()
                .filter(clock -> differs.test(clock.getValue() - time))
                .map(clock -> peers.present().get(clock.getKey()))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Unlike the time of the step, this follows a decision within the step. */
    private long time(Time now) {
        return anchor.timeAt(now.nanos(), now.systemMillis());
    }

    private void setTime(long millis, boolean holds, Time now) {
        anchor = new ClockAnchor(now.nanos(), millis, holds);
    }

    private static long offset(long millis, Time now) {
        return millis - toMillis(now.nanos());
    }

    private void send(Origin peer, ClockFrame frame) {
        out.add(new Effect.Send(peer, Lane.CONTROL, frame));
    }
}
