package dev.grapevine.protocol.step;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class SortedQueueTest {

    @Test
    void behavesAsASortedSet() {
        for (int seed = 0; seed < TestScale.seeds(200); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            SortedQueue<Integer> queue = new SortedQueue<>(Integer::compare);
            TreeSet<Integer> model = new TreeSet<>();
            for (int next = 1; next < 500; next++) {
                int kind = random.nextInt(20);
                if (kind < 11) {
                    int element = kind < 9 ? next : random.nextInt(next);
                    queue.add(element);
                    model.add(element);
                } else if (kind < 19) {
                    int element = kind < 17 && !model.isEmpty() ? model.first() : random.nextInt(next);
                    assertThat(queue.remove(element)).as("seed %d", seed).isEqualTo(model.remove(element));
                } else {
                    assertThat(queue.toSet()).as("seed %d", seed).isEqualTo(model);
                }
                assertThat(queue.isEmpty() ? null : queue.first())
                        .as("seed %d", seed)
                        .isEqualTo(model.isEmpty() ? null : model.first());
            }
        }
    }

    @Test
    void elementsInOrderTakeOneComparisonToAddAndOneToRemove() {
        AtomicLong comparisons = new AtomicLong();
        SortedQueue<Integer> queue = new SortedQueue<>((one, other) -> {
            comparisons.incrementAndGet();
            return one.compareTo(other);
        });

        addAndRemoveInOrder(queue, SortedQueue.MAX_TAIL);

        assertThat(comparisons).hasValueLessThan(2L * SortedQueue.MAX_TAIL + 10);
    }

    @Test
    void elementsBeyondTheTailKeepTheirOrder() {
        addAndRemoveInOrder(new SortedQueue<>(Integer::compare), 2 * SortedQueue.MAX_TAIL);
    }

    private static void addAndRemoveInOrder(SortedQueue<Integer> queue, int count) {
        for (int i = 0; i < count; i++) {
            queue.add(i);
        }
        for (int i = 0; i < count; i++) {
            assertThat(queue.first()).isEqualTo(i);
            assertThat(queue.remove(i)).isTrue();
        }
        assertThat(queue.isEmpty()).isTrue();
    }
}
