package dev.grapevine.protocol.time;

import static dev.grapevine.protocol.time.ClockAnchor.agree;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * A member's clocks, as offsets in milliseconds from the local monotonic clock, so that readings of different ages compare.
 *
 * @param system its system clock
 * @param time the time that it uses
 * @param isEstablished whether that time has agreed with another member's system clock or established time
 */
@NullMarked
record ClockReading(long system, long time, boolean isEstablished) {

    private record Candidate(long system, long clocks, long times) {}

    /**
     * Returns the system clock with which most others agree; empty if nothing supports any. Established times only break
     * ties, as between two members, and are never chosen themselves. Corrections therefore cannot feed on each other.
     */
    OptionalLong elect(Collection<ClockReading> peers) {
        List<ClockReading> all = new ArrayList<>(peers);
        all.add(this);
        return all.stream()
                .map(reading -> reading.supportAmong(all))
                .filter(candidate -> candidate.clocks > 1 || candidate.times > 0)
                .max(Comparator.comparingLong(Candidate::clocks)
                        .thenComparingLong(Candidate::times)
                        .thenComparing(candidate -> agree(candidate.system, system))
                        .thenComparingLong(candidate -> -Math.abs(candidate.system - time)))
                .stream()
                .mapToLong(Candidate::system)
                .findFirst();
    }

    boolean vouchesFor(long clock) {
        return isEstablished && agree(time, clock);
    }

    private Candidate supportAmong(List<ClockReading> all) {
        return new Candidate(
                system,
                all.stream().filter(other -> agree(other.system, system)).count(),
                all.stream().filter(other -> other.vouchesFor(system)).count());
    }
}
