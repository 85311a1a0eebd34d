package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.HeapWeights;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Carries writes from user threads to the event loop, in order. Consecutive writes to a store that arrive before the
 * event loop reaches the first form a batch: one step of the core, and one frame for the peers.
 *
 * <p>A write never waits for capacity. Its completion does, in {@link WriteBackpressure}.
 */
final class WriteQueue {

    /** Together with {@link #BATCH_BYTES}, limits a batch to a fraction of a millisecond's work and to one frame. */
    private static final int BATCH_WRITES = 256;

    private static final int BATCH_BYTES = 60 << 10;

    private final CommandQueue commands;
    private final AdmissionController admission;

    /** The last batch, while it can take more writes. Guarded by this. */
    private @Nullable Batch open;

    /** The heap that the batches will add to the stores, if all their keys are new. */
    private final AtomicLong queuedBytes = new AtomicLong();

    /** Confined to the event loop. */
    private boolean ended;

    WriteQueue(CommandQueue commands, AdmissionController admission) {
        this.commands = commands;
        this.admission = admission;
    }

    /** Applies a write or an update of this many bytes, then waits for capacity. Completes on the event loop. */
    Mono<Void> submit(Input input, int length) {
        Mono<Void> applied = input instanceof Input.Write write
                ? Mono.create(sink -> {
                    Call call = new Call(write, sink);
                    sink.onCancel(() -> call.cancelled = true);
                    enqueue(call, length);
                })
                : runInOrder(Mono.fromRunnable(() -> {
                    if (!apply(input)) {
                        throw StoppedErrors.create();
                    }
                }));
        return applied.then(admission.afterWrite(length));
    }

    /** Lets {@code applier} pass a write to the core, in order, and completes as its result does. */
    Mono<Void> submitVia(Function<Input.Write, Mono<Void>> applier, Input.Write write) {
        return runInOrder(Mono.defer(() -> ended ? Mono.error(StoppedErrors.create()) : applier.apply(write)));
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

    /** Returns the heap that a write adds if its key is new. */
    static long weight(Input input) {
        return input instanceof Input.Write write && write.value() != null
                ? HeapWeights.entry(write.key().length(), write.value().length())
                : 0;
    }

    /** Fails all writes that have not been applied yet. Runs on the event loop. */
    void end() {
        ended = true;
    }

    private synchronized void enqueue(Call call, int length) {
        queuedBytes.addAndGet(weight(call.write));
        if (open != null && open.fits(call.write, length)) {
            open.add(call, length);
            return;
        }
        Batch batch = new Batch(call.write.store());
        batch.add(call, length);
        open = batch;
        try {
            admission.eventLoop().schedule(() -> applyBatch(batch));
        } catch (RejectedExecutionException stopped) {
            open = null;
            throw stopped;
        }
    }

    @SuppressWarnings("ReferenceEquality") // batches are compared by identity
    private synchronized void seal(Batch batch) {
        open = open == batch ? null : open;
    }

    private void applyBatch(Batch batch) {
        seal(batch);
        List<Call> calls = batch.calls.stream().filter(call -> !call.cancelled).toList();
        List<Input.Write> writes = calls.stream().map(call -> call.write).toList();
        boolean isApplied =
                writes.isEmpty() || apply(writes.size() == 1 ? writes.get(0) : new Input.Writes(batch.store, writes));
        queuedBytes.addAndGet(-batch.weight);
        for (Call call : calls) {
            if (isApplied) {
                call.sink.success();
            } else {
                call.sink.error(StoppedErrors.create());
            }
        }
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

    private static final class Call {
        final Input.Write write;
        final MonoSink<Void> sink;
        volatile boolean cancelled;

        Call(Input.Write write, MonoSink<Void> sink) {
            this.write = write;
            this.sink = sink;
        }
    }

    private static final class Batch {
        final String store;
        final List<Call> calls = new ArrayList<>();
        long bytes;
        long weight;

        Batch(String store) {
            this.store = store;
        }

        boolean fits(Input.Write write, int length) {
            return store.equals(write.store()) && calls.size() < BATCH_WRITES && bytes + length <= BATCH_BYTES;
        }

        void add(Call call, int length) {
            calls.add(call);
            bytes += length;
            weight += weight(call.write);
        }
    }
}
