package dev.grapevine.runtime.ingress;

import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Mono;

/**
 * Consecutive writes of one kind to one store, from any number of callers. They are applied in one task of the event loop,
 * wait for the outboxes and the storage together, and complete together. Filled under the lock of {@link WriteQueue}, and
 * unchanged once the event loop has taken it.
 */
final class WriteBatch extends BaseSubscriber<Void> {

    /** Together with {@link #MAX_BYTES}, limits a batch to a fraction of a millisecond's work and to one frame. */
    static final int MAX_WRITES = 256;

    private static final int MAX_BYTES = 60 << 10;

    /** A call that has writes in batches. */
    abstract static class Caller {

        /** Drops the writes that are not applied yet. Setting it must be followed by {@link #endIfAbandoned}. */
        volatile boolean isCancelled;

        /** Receives consecutive writes that have completed, failed or been dropped. Runs on an answer thread, and may block. */
        abstract void onDone(List<PendingWrite> writes, @Nullable Throwable error);
    }

    private final PendingWrite first;
    private final boolean awaitsStorage;
    private final TaskDispatcher answers;
    private final List<PendingWrite> writes = new ArrayList<>();

    /** The caller of each write. */
    private final List<Caller> callers = new ArrayList<>();

    private int bytes;
    private long weight;
    private volatile boolean isApplied;

    /** Creates an empty batch for writes like {@code first}. */
    WriteBatch(PendingWrite first, boolean awaitsStorage, TaskDispatcher answers) {
        this.first = first;
        this.awaitsStorage = awaitsStorage;
        this.answers = answers;
    }

    boolean fits(PendingWrite write, boolean awaitsStorage) {
        return writes.size() < MAX_WRITES
                && write.length() <= MAX_BYTES - bytes
                && awaitsStorage == this.awaitsStorage
                && write.input().getClass() == first.input().getClass()
                && write.store().equals(store());
    }

    void add(PendingWrite write, Caller caller) {
        writes.add(write);
        callers.add(caller);
        bytes += write.length();
        weight += write.weight();
    }

    String store() {
        return first.store();
    }

    boolean awaitsStorage() {
        return awaitsStorage;
    }

    int size() {
        return writes.size();
    }

    int bytes() {
        return bytes;
    }

    long weight() {
        return weight;
    }

    /** Returns the steps for the core: one for all plain writes, or one per update, which must see the previous one. */
    List<? extends Input> steps() {
        List<Input> updates = new ArrayList<>();
        List<Input.Write> plain = new ArrayList<>(writes.size());
        for (int i = 0; i < writes.size(); i++) {
            if (callers.get(i).isCancelled) {
                continue;
            }
            Input input = writes.get(i).input();
            if (input instanceof Input.Write write) {
                plain.add(write);
            } else {
                updates.add(input);
            }
        }
        return plain.isEmpty() ? updates : plain.size() == 1 ? plain : List.of(new Input.Writes(store(), plain));
    }

    /** Answers the callers with the outcome. */
    void completeAfter(Mono<Void> outcome) {
        outcome.subscribe(this);
        isApplied = true;
        endIfAbandoned();
    }

    /** Stops waiting once all callers have cancelled, or their retries would pile up behind a stalled disk. Thread-safe. */
    void endIfAbandoned() {
        if (isApplied && !isDisposed() && callers.stream().allMatch(caller -> caller.isCancelled)) {
            cancel();
        }
    }

    @Override
    protected void hookOnComplete() {
        answer(null);
    }

    @Override
    protected void hookOnError(Throwable error) {
        answer(error);
    }

    @Override
    protected void hookOnCancel() {
        answer(null);
    }

    @SuppressWarnings("ReferenceEquality") // callers are compared by identity
    private void answer(@Nullable Throwable error) {
        int from = 0;
        for (int to = 1; to <= writes.size(); to++) {
            Caller caller = callers.get(from);
            if (to == writes.size() || callers.get(to) != caller) {
                List<PendingWrite> done = writes.subList(from, to);
                answers.add(() -> caller.onDone(done, error));
                from = to;
            }
        }
        answers.flush();
    }
}
