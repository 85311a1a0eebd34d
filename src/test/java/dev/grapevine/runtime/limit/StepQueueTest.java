package dev.grapevine.runtime.limit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.Schedulers;

/** The test runs the workers' tasks itself, and so sees which thread a step or signal would take. */
@NullMarked
class StepQueueTest {

    private final Queue<Runnable> workerTasks = new ArrayDeque<>();
    private final StepQueue steps = new StepQueue(new TaskDispatcher(Schedulers.fromExecutor(workerTasks::add), 1));
    private final List<Object> ran = new ArrayList<>();

    private void runWorkers() {
        while (!workerTasks.isEmpty()) {
            workerTasks.remove().run();
        }
    }

    @Test
    void onlyTheCallerThatDrainsContinuesOnItsThread() {
        steps.run("first", () -> {
            steps.run("second", () -> steps.signal("second", () -> ran.add("second")));
            steps.signal("first", () -> ran.add("first"));
        });
        assertThat(ran).containsExactly("first");

        runWorkers();

        assertThat(ran).containsExactly("first", "second");
    }

    @Test
    void aWorkerTakesOverALongBacklogInOrder() {
        steps.run(null, () -> IntStream.range(0, 100).forEach(step -> steps.run(null, () -> ran.add(step))));
        assertThat(ran).hasSize(31);

        runWorkers();

        assertThat(ran)
                .containsExactlyElementsOf(IntStream.range(0, 100).boxed().toList());
    }

    @Test
    void theEventLoopLeavesOtherStepsToAWorker() {
        steps.runAlone(() -> steps.run(null, () -> ran.add("operation")));
        steps.runAlone(() -> ran.add("tick"));
        assertThat(ran).isEmpty();

        runWorkers();

        assertThat(ran).containsExactly("operation", "tick");
    }

    @Test
    void aStepThatThrowsIsLoggedAndTheNextRuns() {
        List<String> lines = LogLines.of(
                StepQueue.class.getName(),
                () -> steps.run(null, () -> {
                    steps.run(null, () -> ran.add("next"));
                    throw new IllegalStateException("expected by the test");
                }));

        assertThat(lines).hasSize(1);
        assertThat(ran).containsExactly("next");
    }
}
