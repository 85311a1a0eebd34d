package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random partitions that shift without healing, while members stop, crash and start. Until the network heals, at most one
 * member ends and then one starts, which excludes the conditions under which the manual allows two majorities.
 */
@Tag("full")
class ShiftingPartitionTest {

    private static final int STEPS = 18;
    private static final int[] PAUSE_SECONDS = {0, 2, 8, 25};

    @Test
    void majorityReadsSeeEveryConfirmedWriteAndSucceedOnceAllAreBack() {
        Seeds.run("ShiftingPartitionTest", 30, seed -> new Run(seed).play());
    }

    private static final class Run {
        private final Random random;
        private final CensusCluster at;
        private final boolean hasStorage;
        private final List<Integer> running = new ArrayList<>();
        private final List<Integer> stopped = new ArrayList<>();
        private final List<String> history = new ArrayList<>();
        private boolean isSplit;
        private boolean hasEnded;
        private boolean hasStarted;
        private int written;
        private int confirmed;

        Run(long seed) {
            random = new Random(new Random(seed).nextLong());
            int members = 4 + random.nextInt(3);
            SimulatedClusterBuilder builder = SimulatedCluster.builder()
                    .members(members)
                    .expectedMembers(3)
                    .seed(seed)
                    .replay(Seeds.replay("ShiftingPartitionTest", seed));
            hasStorage = random.nextBoolean();
            SyncPolicy sync = random.nextBoolean() ? SyncPolicy.ALWAYS : SyncPolicy.EVERY_SECOND;
            at = new CensusCluster(hasStorage ? builder.storage(sync) : builder);
            IntStream.range(0, members).forEach(running::add);
            IntStream.range(0, 1 + random.nextInt(members - 3)).forEach(i -> at.stop(move(running, stopped)));
        }

        void play() {
            for (int step = 0; step < STEPS; step++) {
                switch (random.nextInt(10)) {
                    case 0 -> heal();
                    case 1 -> end();
                    case 2, 3, 4 -> start();
                    default -> split();
                }
                at.pass(Duration.ofSeconds(PAUSE_SECONDS[random.nextInt(PAUSE_SECONDS.length)]));
                running.forEach(this::readAndWrite);
            }
            heal();
            at.start(stopped.stream().mapToInt(Integer::intValue).toArray());
            assertThat(readAndWrite(0)).as("a majority after %s", history).isTrue();
        }

        private void split() {
            Set<Integer> one = new TreeSet<>();
            Set<Integer> other = new TreeSet<>();
            IntStream.range(0, at.cluster.size()).forEach(member -> (random.nextBoolean() ? one : other).add(member));
            if (!one.isEmpty() && !other.isEmpty()) {
                history.add("split off " + one);
                at.cluster.heal();
                at.cluster.partition(one, other);
                isSplit = true;
            }
        }

        private void heal() {
            history.add("heal");
            at.cluster.heal();
            at.pass(Duration.ofSeconds(20));
            isSplit = false;
            hasEnded = false;
            hasStarted = false;
        }

        private void start() {
            if (!stopped.isEmpty() && !(isSplit && hasStarted)) {
                int member = move(stopped, running);
                history.add("start " + member);
                if (hasStorage && random.nextInt(3) == 0) {
                    at.cluster.disk(member).wipe();
                }
                at.cluster.replace(member);
                hasStarted = true;
            }
        }

        private void end() {
            if (running.size() > 2 && !hasEnded && !hasStarted) {
                hasEnded = true;
                int member = move(running, stopped);
                history.add("end " + member);
                if (random.nextBoolean()) {
                    at.cluster.stop(member);
                    at.pass(Duration.ofSeconds(35));
                } else {
                    at.cluster.crash(member);
                }
            }
        }

        private int move(List<Integer> from, List<Integer> to) {
            int member = from.remove(random.nextInt(from.size()));
            to.add(member);
            return member;
        }

        /** Returns whether the member has a majority. */
        private boolean readAndWrite(int member) {
            if (!at.catchesUp(member)) {
                return false;
            }
            String value = at.config(member).get("key");
            assertThat(value == null ? 0 : Integer.parseInt(value))
                    .as("the value at member %d after %s", member, history)
                    .isGreaterThanOrEqualTo(confirmed);
            boolean isConfirmed = at.confirms(member, Integer.toString(++written));
            confirmed = isConfirmed ? written : confirmed;
            return isConfirmed;
        }
    }
}
