package dev.grapevine.runtime.ingress;

import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;

/**
 * The way of writes to the node's thread. Those that come before it has turned to the first of them are one step of the core, and
 * peers get them in one frame.
 */
final class WriteQueue {

    /** What a step takes at most: a fraction of a millisecond's work, and a frame. */
    private static final int MOST_WRITES = 256;

    private static final int MOST_BYTES = 60 << 10;

    private final Predicate<Input> core;

    /** The last group, while it can take more. Guarded by this. */
    private @Nullable Group open;

    /**
     * No writes yet.
     *
     * @param core takes an input on the node's thread; false if nothing comes of it
     */
    WriteQueue(Predicate<Input> core) {
        this.core = core;
    }

    private static final class Call {

        private final Input.Write write;
        private final MonoSink<Void> sink;
        private volatile boolean cancelled;

        private Call(Input.Write write, MonoSink<Void> sink) {
            this.write = write;
            this.sink = sink;
        }
    }

    private static final class Group {

        private final String store;
        private final List<Call> calls = new ArrayList<>();
        private long bytes;

        private Group(String store) {
            this.store = store;
        }

        private boolean takes(Input.Write write, int length) {
            return store.equals(write.store()) && calls.size() < MOST_WRITES && bytes + length <= MOST_BYTES;
        }

        private void add(Call call, int length) {
            calls.add(call);
            bytes += length;
        }
    }

    /**
     * Carries out a write.
     *
     * @param write the write
     * @param length of its key and value
     * @param scheduler the node's thread
     * @return completes there when the write was carried out
     */
    Mono<Void> carryOut(Input.Write write, int length, Scheduler scheduler) {
        return Mono.create(sink -> {
            Call call = new Call(write, sink);
            sink.onCancel(() -> call.cancelled = true);
            enter(call, length, scheduler);
        });
    }

    private synchronized void enter(Call call, int length, Scheduler scheduler) {
        Group group = open;
        if (group != null && group.takes(call.write, length)) {
            group.add(call, length);
            return;
        }
        Group next = new Group(call.write.store());
        next.add(call, length);
        open = next;
        try {
            scheduler.schedule(() -> carryOut(next));
        } catch (RejectedExecutionException stopped) {
            open = null;
            throw stopped;
        }
    }

    /** Whatever is written from now on comes behind what is given to the node's thread next. */
    synchronized void close() {
        open = null;
    }

    @SuppressWarnings("ReferenceEquality") // of groups there is one each
    private synchronized void close(Group group) {
        open = open == group ? null : open;
    }

    private void carryOut(Group group) {
        close(group);
        List<Call> calls = group.calls.stream().filter(call -> !call.cancelled).toList();
        if (calls.isEmpty()) {
            return;
        }
        List<Input.Write> writes = calls.stream().map(call -> call.write).toList();
        boolean done = core.test(writes.size() == 1 ? writes.get(0) : new Input.Writes(group.store, writes));
        for (Call call : calls) {
            if (done) {
                call.sink.success();
            } else {
                call.sink.error(StoppedErrors.create());
            }
        }
    }
}
