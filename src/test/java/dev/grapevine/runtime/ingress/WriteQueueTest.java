package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

class WriteQueueTest {

    private final ArrayDeque<Runnable> node = new ArrayDeque<>();
    private final Scheduler scheduler = Schedulers.fromExecutor(node::add);
    private final List<Input> steps = new ArrayList<>();
    private final CommandQueue commands = new CommandQueue();
    private final Disposable pipeline = commands.flux().subscribe(steps::add);
    private final WriteQueue writes = new WriteQueue(
            commands,
            new AdmissionController((priority, isLarge) -> true, scheduler),
            WriteBarrier.NONE,
            null,
            new TaskDispatcher(scheduler, 1));

    private static Input.Write write(String store, String key) {
        return new Input.Write(store, Bytes.utf8(key), Bytes.EMPTY);
    }

    private Disposable begin(Input.Write write) {
        return writes.submit(PendingWrite.of(write), true).subscribe();
    }

    private void turn() {
        while (!node.isEmpty()) {
            node.remove().run();
        }
    }

    @Test
    void writesThatWaitForTheNodeAreOneStep() {
        begin(write("a", "1"));
        begin(write("a", "2"));
        begin(write("b", "3"));
        turn();
        begin(write("a", "4"));
        turn();
        assertThat(steps)
                .containsExactly(
                        new Input.Writes("a", List.of(write("a", "1"), write("a", "2"))),
                        write("b", "3"),
                        write("a", "4"));
    }

    @Test
    void aWriteComesBehindWhatItsCallerGaveToTheNodeBefore() {
        begin(write("a", "1"));
        writes.runInOrder(Mono.fromRunnable(() -> steps.add(new Input.Proceed())))
                .subscribe();
        begin(write("a", "2"));
        turn();
        assertThat(steps).containsExactly(write("a", "1"), new Input.Proceed(), write("a", "2"));
    }

    @Test
    void aWriteWhoseCallIsCancelledBeforeItsTurnIsNotMade() {
        Disposable cancelled = begin(write("a", "1"));
        begin(write("a", "2"));
        cancelled.dispose();
        turn();
        assertThat(steps).containsExactly(write("a", "2"));
    }

    @Test
    void whatTheCoreDoesNotTakeFails() {
        pipeline.dispose();
        StepVerifier.create(writes.submit(PendingWrite.of(write("a", "1")), true))
                .then(this::turn)
                .verifyError(IllegalStateException.class);
    }
}
