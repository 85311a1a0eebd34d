package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.DotMap;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * What it costs to find and fetch scattered differences between two states: bytes over the real codec and round trips. The
 * argument is the number of entries.
 */
public final class RangeBenchmark {

    private RangeBenchmark() {}

    /**
     * Prints a line for each number of differences.
     *
     * @param args the number of entries, by default 1,000,000
     */
    public static void main(String[] args) {
        int size = args.length == 0 ? 1_000_000 : Integer.parseInt(args[0]);
        System.out.println("differences  round trips       bytes       ms");
        for (int differences : new int[] {100, 1000, 10_000, 100_000}) {
            ComparedStates states = ComparedStates.equal(size, new SplittableRandom(differences));
            states.differ(differences);
            long begun = System.nanoTime();
            DotMap.Snapshot fetched = Objects.requireNonNull(states.fetch(), "the states could not be compared");
            long millis = (System.nanoTime() - begun) / 1_000_000;
            if (fetched.entries().sum() != states.there.entries().sum()) {
                throw new IllegalStateException("Another state came out");
            }
            System.out.printf("%,11d  %11d  %,10d  %,7d%n", differences, states.roundTrips + 1, states.bytes, millis);
        }
    }
}
