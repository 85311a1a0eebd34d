package dev.grapevine.runtime.store;

import static dev.grapevine.runtime.store.CoreHost.COMMANDS_PER_TURN;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class CoreHostTest {
    private final VirtualTimeScheduler loop = VirtualTimeScheduler.create();
    private final List<String> calls = new ArrayList<>();
    private final List<Long> turns = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private final CoreHost host = new CoreHost(
            new RecordingCore(),
            new StoreView(),
            loop,
            new Environment(loop, loop, loop, () -> loop.now(NANOSECONDS), () -> 0, new SplittableRandom(1)),
            steps -> {
                steps.run();
                calls.add("flush");
            },
            writes -> {},
            failures::add);

    private String failingCall = "";
    private boolean hasReadStore = true;
    private boolean acceptsCommands = true;
    private long untilTurn = Long.MAX_VALUE;

    @Test
    void inputsOfOneTaskShareATurnInWhichResultsGoFirst() {
        loop.schedule(() -> {
            submit("command");
            host.post(() -> call("result"));
            host.wake();
        });

        assertThat(calls).containsExactly("begin", "result", "command", "end", "flush", "flushed");
    }

    @Test
    void aBacklogOfCommandsWaitsForTheTimerEvenIfMoreInputsArrive() {
        loop.schedule(
                () -> Collections.nCopies(COMMANDS_PER_TURN + 1, "command").forEach(this::submit));
        host.post(() -> call("result"));
        assertThat(calls).filteredOn("command"::equals).hasSize(COMMANDS_PER_TURN);
        calls.clear();

        advance(100);

        assertThat(calls).containsExactly("begin", "result", "command", "end", "flush", "flushed");
        assertThat(turns).containsExactly(0L, 1L);
    }

    @Test
    void commandsThatTheCoreDoesNotAcceptWaitWithoutTakingTurns() {
        acceptsCommands = false;
        submit("command");
        host.post(() -> call("result"));
        advance(100);
        assertThat(calls).contains("result").doesNotContain("command");
        assertThat(turns).containsExactly(0L, 0L);

        acceptsCommands = true;
        host.wake();

        assertThat(calls).containsOnlyOnce("command");
    }

    @Test
    void inputsWaitUntilTheCoreHasReadTheStore() {
        hasReadStore = false;
        host.post(() -> call("result"));
        assertThat(calls).containsExactly("begin", "flush", "flushed");

        hasReadStore = true;
        advance(1);

        assertThat(calls).endsWith("begin", "result", "end", "flush", "flushed");
    }

    @Test
    void theCoreSetsTheTimeOfItsNextTurn() {
        untilTurn = 40;
        host.wake();

        advance(100);

        assertThat(turns).containsExactly(0L, 40L, 80L);
    }

    @Test
    void onlyTheEarliestTimerFiresAndNoneAfterTheStop() {
        List.of(30L, 10L, 20L, Long.MAX_VALUE).forEach(delay -> host.wakeAfter(0, delay));
        advance(100);
        host.wakeAfter(100, 10);
        host.stop();
        host.wakeAfter(100, 5);
        advance(100);

        assertThat(turns).containsExactly(10L);
    }

    @Test
    void aStopRejectsPresentAndFutureCommandsAndIsNoFailure() {
        loop.schedule(() -> {
            submit("early");
            host.stop();
            host.stop();
            submit("late");
            host.post(() -> call("result"));
        });

        assertThat(calls).containsExactly("stopped", "rejected early", "rejected late");
        assertThat(host.hasResults()).isFalse();
        assertThat(failures).isEmpty();
    }

    @Test
    void commandsAreRejectedIfTheEventLoopHasEnded() {
        loop.dispose();

        submit("first");
        submit("second");

        assertThat(calls).containsExactly("rejected first", "rejected second");
    }

    @ParameterizedTest
    @ValueSource(strings = {"begin", "result", "command", "end", "flushed"})
    void anErrorInAnyPartOfATurnStopsTheCoreAndTheNode(String part) {
        failingCall = part;
        untilTurn = 10;
        loop.schedule(() -> {
            host.post(() -> call("result"));
            submit("command");
        });
        submit("late");
        host.turn();
        advance(100);

        List<String> afterError = calls.subList(calls.indexOf(part) + 1, calls.size());
        assertThat(afterError)
                .isEqualTo(
                        part.equals("end") || part.equals("flushed")
                                ? List.of("stopped", "rejected late")
                                : List.of("stopped", "rejected command", "rejected late"));
        assertThat(failures).singleElement().satisfies(failure -> assertThat(failure)
                .hasCauseInstanceOf(NoClassDefFoundError.class));
    }

    private void submit(String name) {
        host.submit(new CoreHost.Command() {
            @Override
            public void run() {
                call(name);
            }

            @Override
            public void reject() {
                call("rejected " + name);
            }
        });
    }

    private void call(String name) {
        calls.add(name);
        if (name.equals(failingCall)) {
            throw new NoClassDefFoundError("on purpose");
        }
    }

    private void advance(long nanos) {
        loop.advanceTimeBy(Duration.ofNanos(nanos));
    }

    private final class RecordingCore implements CoreHost.Core {
        @Override
        public boolean begin(SortedTree<Siblings> entries, Time now) {
            turns.add(now.nanos());
            call("begin");
            return hasReadStore;
        }

        @Override
        public boolean acceptsCommands() {
            return acceptsCommands;
        }

        @Override
        public void end() {
            call("end");
        }

        @Override
        public long flushed() {
            call("flushed");
            return untilTurn;
        }

        @Override
        public void stopped() {
            call("stopped");
        }
    }
}
