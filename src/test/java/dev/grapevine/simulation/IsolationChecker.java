package dev.grapevine.simulation;

import dev.grapevine.simulation.LinkEvent.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Checks, from the events of each member's {@link LinkWorkload}, that a member with a bad link delays only itself. */
@NullMarked
public final class IsolationChecker {

    /** The delay of an operation that failed or is still pending. */
    public static final long NEVER = Integer.MAX_VALUE;

    private static final int ANY_MEMBER = -1;

    private final int members;
    private final int impaired;
    private final List<LinkEvent> rounds = new ArrayList<>();
    private final Map<Operation, Long> delays = new HashMap<>();
    private final long[] published;
    private final long[] received;
    private final long[] inGaps;

    /** Ignores the rounds before {@code since}, which are a warm-up. */
    public IsolationChecker(int members, int impaired, long since, List<LinkEvent> events) {
        this.members = members;
        this.impaired = impaired;
        published = new long[members];
        received = new long[members];
        inGaps = new long[members];
        for (LinkEvent event : events) {
            switch (event.kind()) {
                case ROUND -> rounds.add(event);
                case TOTAL_PUBLISHED -> published[event.to()] = event.value();
                case TOTAL_RECEIVED -> received[event.to()] = event.value();
                case TOTAL_IN_GAPS -> inGaps[event.to()] = event.value();
                case MAJORITY_WRITE, KEYED_JOB -> completed(event, ANY_MEMBER);
                default -> completed(event, event.to());
            }
        }
        rounds.removeIf(round -> round.value() < since);
        rounds.sort(Comparator.comparingLong(LinkEvent::value));
    }

    private void completed(LinkEvent event, int at) {
        delays.merge(
                new Operation(event.kind(), event.from(), at, event.value()),
                event.millis() - event.value(),
                Math::min);
    }

    /** Returns what is missing: an operation among the healthy members, or a part of the feed at any member. */
    public List<String> missing() {
        List<String> missing = new ArrayList<>();
        amongHealthy()
                .filter(operation -> delay(operation) == NEVER)
                .limit(3)
                .forEach(operation -> missing.add(operation + " never completed"));
        long total = Arrays.stream(published).sum();
        for (int member = 0; member < members; member++) {
            if (received[member] + (member == impaired ? inGaps[member] : 0) != total) {
                missing.add("Member %d has %d of %d feed messages, and gaps for %d"
                        .formatted(member, received[member], total, inGaps[member]));
            }
        }
        return missing;
    }

    /**
     * Returns what is {@link #missing}, and the excessive delays among the healthy members.
     *
     * @param noticeable operations that take longer are held up; those that overlap count as one hold-up
     * @param longest the limit for a hold-up, from the start of its first operation to the end of its last
     */
    public List<String> violations(Duration noticeable, Duration longest, int maxHoldUps) {
        List<String> violations = missing();
        List<HoldUp> holdUps = new ArrayList<>();
        amongHealthy()
                .filter(operation -> delay(operation) > noticeable.toMillis() && delay(operation) != NEVER)
                .forEach(operation -> {
                    long end = operation.began() + delay(operation);
                    int last = holdUps.size() - 1;
                    if (last < 0 || holdUps.get(last).end() < operation.began()) {
                        holdUps.add(new HoldUp(operation, end));
                    } else if (holdUps.get(last).end() < end) {
                        holdUps.set(last, new HoldUp(holdUps.get(last).first(), end));
                    }
                });
        if (holdUps.size() > maxHoldUps || holdUps.stream().anyMatch(holdUp -> holdUp.millis() > longest.toMillis())) {
            Map<Kind, Long> slowest = new EnumMap<>(Kind.class);
            amongHealthy().forEach(operation -> slowest.merge(operation.kind(), delay(operation), Math::max));
            violations.add("Healthy members had delays of up to " + slowest + " ms, in hold-ups of " + holdUps);
        }
        return violations;
    }

    /** Returns the longest delay of any operation among the healthy members, in milliseconds. */
    public long longestHealthyDelay() {
        return amongHealthy().mapToLong(this::delay).max().orElseThrow();
    }

    /** Returns the longest delay of a message from or to the impaired member, in milliseconds. */
    public long longestImpairedDelay() {
        return operations()
                .filter(operation -> operation.kind() == Kind.MESSAGE && operation.involves(impaired))
                .mapToLong(this::delay)
                .max()
                .orElseThrow();
    }

    private long delay(Operation operation) {
        return delays.getOrDefault(operation, NEVER);
    }

    private Stream<Operation> amongHealthy() {
        return operations().filter(operation -> !operation.involves(impaired));
    }

    private Stream<Operation> operations() {
        if (rounds.isEmpty()) {
            throw new AssertionError("The workload has run no round");
        }
        return rounds.stream().flatMap(round -> Stream.of(Kind.values()).flatMap(kind -> targets(kind, round.from())
                .mapToObj(to -> new Operation(kind, round.from(), to, round.value()))));
    }

    private IntStream targets(Kind kind, int from) {
        return switch (kind) {
            case MESSAGE, WRITE, REQUEST -> IntStream.range(0, members);
            case FEED_MESSAGE -> IntStream.range(0, published[from] > 0 ? members : 0);
            case MAJORITY_WRITE, KEYED_JOB -> IntStream.of(ANY_MEMBER);
            default -> IntStream.empty();
        };
    }

    private record Operation(Kind kind, int from, int to, long began) {
        boolean involves(int member) {
            return from == member || to == member;
        }

        @Override
        public String toString() {
            return kind + " from " + from + (to == ANY_MEMBER ? "" : " to " + to) + " at " + began;
        }
    }

    private record HoldUp(Operation first, long end) {
        long millis() {
            return end - first.began();
        }

        @Override
        public String toString() {
            return millis() + " ms (first " + first + ")";
        }
    }
}
