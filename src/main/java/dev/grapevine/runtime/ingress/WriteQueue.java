package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Carries writes from user threads to the event loop, in order. Consecutive writes to a store that arrive before the
 * event loop reaches the first form a {@link WriteBatch}: if they are plain, one step of the core and one frame for the peers.
 *
 * <p>A write never waits for capacity. The completion of its batch does, in {@link WriteBackpressure} and {@link GrowthPacer}, and then for the storage.
 */
final class WriteQueue {

    /**
     * The writes, or their bytes, after which completions pause until the event loop has served its sockets and timers. A fast
     * caller would otherwise keep it busy with tasks where capacity never runs out, as on a node without peers.
     */
    static final int WRITES_PER_TURN = 8 * WriteBatch.MAX_WRITES;

    private static final int BYTES_PER_TURN = 4 << 20;

    private final CommandQueue commands;
    private final AdmissionController admission;
    private final WriteBarrier barrier;
    private final @Nullable GrowthPacer pacer;
    private final TaskDispatcher answers;

    /** The last batch, while it can take more writes. Guarded by this. */
    private @Nullable WriteBatch open;

    /** The heap that the batches will add to the stores, if all their keys are new. */
    private final AtomicLong queuedBytes = new AtomicLong();

    /** This and the following fields are confined to the event loop. */
    private boolean ended;

    private int turnWrites;
    private long turnBytes;

    WriteQueue(
            CommandQueue commands,
            AdmissionController admission,
            WriteBarrier barrier,
            @Nullable GrowthPacer pacer,
            TaskDispatcher answers) {
        this.commands = commands;
        this.admission = admission;
        this.barrier = barrier;
        this.pacer = pacer;
        this.answers = answers;
    }

    /** Applies a write, then waits for capacity and optionally for the storage. Completes on an answer thread. */
    Mono<Void> submit(PendingWrite write, boolean awaitsStorage) {
        return Mono.create(sink -> {
            Call call = new Call(sink);
            sink.onCancel(call::cancel);
            call.batch = enqueue(write, awaitsStorage, call);
            if (call.isCancelled) {
                call.cancel(); // the cancellation may have missed the batch
            }
        });
    }

    /** Lets {@code applier} pass a write to the core, in order, and completes as its result does. */
    Mono<Void> submitVia(Function<Input.Write, Mono<Void>> applier, Input.Write write) {
        Mono<Void> call =
                runInOrder(Mono.defer(() -> ended ? Mono.error(StoppedErrors.create()) : applier.apply(write)));
        return pacer == null
                ? call
                : pacer.whileConfirming(PendingWrite.of(write).weight(), call);
    }

    /** Subscribes to an action on the event loop, after the caller's earlier writes and before its later ones. */
    Mono<Void> runInOrder(Mono<Void> action) {
        return Mono.defer(() -> {
            synchronized (this) {
                open = null;
            }
            return action.subscribeOn(admission.eventLoop());
        });
    }

    long queuedBytes() {
        return queuedBytes.get();
    }

    /** Fails all writes that have not been applied yet. Runs on the event loop. */
    void end() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    /** Queues a write and returns its batch, which answers the caller exactly once, even if the event loop has stopped. */
    WriteBatch enqueue(PendingWrite write, boolean awaitsStorage, WriteBatch.Caller caller) {
        queuedBytes.addAndGet(write.weight());
        WriteBatch batch;
        synchronized (this) {
            if (open != null && open.fits(write, awaitsStorage)) {
                open.add(write, caller);
                return open;
            }
            batch = new WriteBatch(write, awaitsStorage, answers);
            batch.add(write, caller);
            open = batch;
            try {
                admission.eventLoop().schedule(() -> apply(batch));
                return batch;
            } catch (RejectedExecutionException stopped) {
                open = null;
            }
        }
        complete(batch, Mono.error(StoppedErrors.create())); // outside the lock, since it may run the caller's code
        return batch;
    }

    @SuppressWarnings("ReferenceEquality") // batches are compared by identity
    private synchronized void seal(WriteBatch batch) {
        open = open == batch ? null : open;
    }

    private void apply(WriteBatch batch) {
        seal(batch);
        long sizeBefore = pacer == null ? 0 : pacer.stateSize();
        for (Input step : batch.steps()) {
            if (!apply(step)) {
                complete(batch, Mono.error(StoppedErrors.create()));
                return;
            }
        }
        countTurn(batch);
        Mono<Void> links = admission.afterWrite(batch.bytes());
        Mono<Void> capacity =
                pacer == null ? links : pacer.afterWrite(batch.store(), sizeBefore, links, admission.eventLoop());
        complete(batch, batch.awaitsStorage() ? barrier.afterWrite(batch.store(), capacity) : capacity);
    }

    private boolean apply(Input input) {
        if (input instanceof Input.Update update) {
            Bytes key = update.decision().reads();
            if (key != null) {
                commands.accept(new Input.FlushKey(update.store(), key));
            }
        }
        return !ended && commands.accept(input);
    }

    private void countTurn(WriteBatch batch) {
        turnWrites += batch.size();
        turnBytes += batch.bytes();
        if (turnWrites >= WRITES_PER_TURN || turnBytes >= BYTES_PER_TURN) {
            turnWrites = 0;
            turnBytes = 0;
            admission.pauseWrites();
        }
    }

    private void complete(WriteBatch batch, Mono<Void> outcome) {
        queuedBytes.addAndGet(-batch.weight());
        batch.completeAfter(outcome);
    }

    /** A call with a single write. */
    private static final class Call extends WriteBatch.Caller {
        private final MonoSink<Void> sink;
        private volatile @Nullable WriteBatch batch;

        Call(MonoSink<Void> sink) {
            this.sink = sink;
        }

        void cancel() {
            isCancelled = true;
            WriteBatch joined = batch;
            if (joined != null) {
                joined.endIfAbandoned();
            }
        }

        @Override
        void onDone(List<PendingWrite> writes, @Nullable Throwable error) {
            if (isCancelled) {
                return;
            }
            if (error == null) {
                sink.success();
            } else {
                sink.error(error);
            }
        }
    }
}
