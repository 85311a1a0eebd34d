package dev.grapevine.swarm;

import dev.grapevine.faultcost.CostBounds;
import dev.grapevine.faultcost.Figure.Column;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * A fault as it was injected. It affects some pairs of hosts, and its victims do not count as healthy. If it continues
 * another outage, members have seen one fault since the start of that one, which is its onset.
 */
@NullMarked
record Outage(
        Fault.Kind kind, long onset, long from, long to, IntPredicate victims, BiPredicate<Integer, Integer> affects) {

    /** A silence of up to this length gets no member declared dead. */
    static final long SUSPICION = 3_000;

    /** Returns whether the fault or the recovery from it falls within a period. */
    boolean overlaps(long start, long end) {
        return from <= end && start <= to + recovery();
    }

    long recovery() {
        return recovery(kind, to - onset);
    }

    /** Retransmissions and redials back off, so the recovery from a short fault is short. */
    static long recovery(Fault.Kind kind, long length) {
        return switch (kind) {
            case FULL_DISK -> 31_000;
            case PAUSE, PARTITION, ONE_WAY, PARTITION_PAIR -> Math.min(Timeline.RECOVERY, 1_000 + 2 * length);
            case THIN_LINK, LOSSY_LINK, UNRELIABLE_FRAMES -> Math.min(Timeline.RECOVERY, 5_000 + 2 * length);
            default -> Timeline.RECOVERY;
        };
    }

    boolean separates() {
        return kind != Fault.Kind.FULL_DISK && kind != Fault.Kind.KILL;
    }

    /** An instance that starts after the fault need not recover from it, but may have to wait for a victim. */
    boolean separates(Instance one, Instance other) {
        return separates()
                && affects.test(one.host, other.host)
                && (to >= Math.max(one.startedAt, other.startedAt) || strikes(one) || strikes(other));
    }

    boolean strikes(Instance instance) {
        return victims.test(instance.host) && to >= instance.startedAt;
    }

    boolean isOfNetwork() {
        return separates() && kind != Fault.Kind.PAUSE && kind != Fault.Kind.STARVE;
    }

    boolean slowsHost() {
        return kind == Fault.Kind.LOSSY_LINK || kind == Fault.Kind.THIN_LINK || kind == Fault.Kind.STARVE;
    }

    boolean isOfPair() {
        return kind == Fault.Kind.PARTITION_PAIR || kind == Fault.Kind.REJECT_PAIR;
    }

    boolean refusesConnections() {
        return kind == Fault.Kind.REJECT || kind == Fault.Kind.REJECT_PAIR;
    }

    /** A refused connection looks like a kill, and a silence must last. */
    boolean mayCauseRemovalBy(long time) {
        return refusesConnections()
                || kind == Fault.Kind.FORGET_CONNECTIONS
                || (separates() && Math.min(time, to + (to - onset) / 4) - onset > SUSPICION);
    }

    /** Returns what the table of fault costs allows the healthy members for this fault. */
    long cost(Column column) {
        return switch (kind) {
            case FULL_DISK -> 0;
            case STARVE -> CostBounds.starvation(column);
            case THIN_LINK, LOSSY_LINK -> CostBounds.badLink(column);
            case PARTITION_PAIR, REJECT_PAIR -> CostBounds.noRoute(column);
            default -> CostBounds.silence(column);
        };
    }
}
