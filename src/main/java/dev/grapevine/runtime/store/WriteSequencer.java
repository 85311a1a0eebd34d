package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.runtime.support.InFlightCalls;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Orders the writes of each key of one store. A single write is in order once it is subscribed to, but updates and large
 * bulk writes reach the event loop later, so the caller's next writes of their keys wait for them. Updates of a key also wait
 * for each other, which only reduces contention: their compare-and-set makes them atomic. Thread-safe.
 *
 * <p>A caller is a thread, or the function of one update. A call is answered after its successors have started, because
 * its continuation may block.
 *
 * <p>The methods must be called when their result is subscribed to.
 */
final class WriteSequencer {

    private static final int MAX_TURNS = 1 << 20;
    private static final long MAX_BYTES = 64 << 20;
    private static final long MAX_RESULT_BYTES = 16 << 20;

    /** Identifies a FIFO queue. The owner is a caller, or this sequencer for the updates of all callers. */
    private record Lane(Object owner, Bytes key) {}

    /** The last link of each non-empty lane. Changed under this lock, like all links. */
    private final Map<Lane, Link> tails = new ConcurrentHashMap<>();

    private final InFlightCalls turns = new InFlightCalls("ordered writes of one map", MAX_TURNS, MAX_BYTES);

    /** The lane of the attempts that run one at a time, whatever their key. */
    private final Lane serial = new Lane(new Object(), Bytes.EMPTY);

    private final AtomicLong resultBytes = new AtomicLong();

    /** Returns whether a write of the key would have to wait for the caller's earlier writes. */
    boolean isPending(Bytes key) {
        return !tails.isEmpty() && tails.containsKey(new Lane(caller(), key));
    }

    /** Subscribes to a single write after the caller's earlier writes of the key. */
    Mono<Void> write(Bytes key, int length, Mono<Void> call) {
        return enqueue(List.of(new Lane(caller(), key)), length, () -> false, call);
    }

    /**
     * Runs a bulk write between the caller's earlier and later writes of the keys, which must be distinct.
     *
     * @param hasMore whether the call has yet to queue some of its writes. If not, it is in order like a single write
     */
    Mono<Void> writeAll(Collection<Bytes> keys, BooleanSupplier hasMore, Mono<Void> call) {
        Object caller = caller();
        return enqueue(keys.stream().map(key -> new Lane(caller, key)).toList(), 0, hasMore, call);
    }

    /** Runs an update like a bulk write, and after the other updates of its key. */
    <V> Mono<V> update(Bytes key, @Nullable NestedUpdate nesting, Function<UpdateScope, Mono<V>> call) {
        UpdateScope scope = new UpdateScope(this, key, nesting);
        Lane shared = new Lane(this, key);
        // A function's next write must not wait for this update, which may be waiting for that function.
        List<Lane> lanes = UpdateScope.current() == null ? List.of(new Lane(caller(), key), shared) : List.of(shared);
        UnaryOperator<Mono<V>> queue = turn -> enqueue(lanes, key.length(), () -> true, turn);
        Mono<V> update = call.apply(scope);
        return nesting == null ? queue.apply(update) : nesting.track(nesting.queue(update, queue));
    }

    /**
     * Runs one attempt of an update. Attempts take turns while too many results are in flight, which bounds their
     * memory. So do the retries of functions that write, which could otherwise invalidate each other for ever.
     *
     * @param resume completes on a thread that may run the function
     */
    <V> Mono<V> attempt(UpdateScope scope, Supplier<Mono<Void>> resume, Mono<V> attempt) {
        boolean sharesTurn = scope.nesting != null && scope.nesting.outer.holdsSerialLane(this);
        scope.isSerial = !sharesTurn && (scope.hasWritten() || resultBytes.get() > MAX_RESULT_BYTES);
        if (!scope.isSerial) {
            return attempt;
        }
        UnaryOperator<Mono<V>> queue = turn -> enqueue(List.of(serial), 0, () -> true, turn);
        Mono<V> resumed = resume.get().then(attempt);
        return scope.nesting == null ? queue.apply(resumed) : scope.nesting.queue(resumed, queue);
    }

    /** Counts the result of an update function while it is being written. */
    Mono<Void> track(int length, Mono<Void> write) {
        return Mono.using(
                () -> resultBytes.addAndGet(length), total -> write, total -> resultBytes.addAndGet(-length), true);
    }

    /** Returns the check for the keys that the caller writes, see {@link UpdateScope#checkWrite}. */
    Consumer<Bytes> writeCheck(String store) {
        UpdateScope scope = UpdateScope.current();
        return scope == null ? key -> {} : key -> scope.checkWrite(store, this, key);
    }

    private static Object caller() {
        UpdateScope scope = UpdateScope.current();
        return scope == null ? Thread.currentThread() : scope;
    }

    private <T> Mono<T> enqueue(List<Lane> lanes, int length, BooleanSupplier isHeld, Mono<T> call) {
        return Mono.create(sink -> {
            Turn<T> turn = new Turn<>(call, sink, turns.acquire(length), isHeld);
            Cascade cascade = new Cascade();
            add(turn, lanes, cascade);
            sink.onCancel(turn::abandon);
            cascade.run();
        });
    }

    private synchronized void add(Turn<?> turn, List<Lane> lanes, Cascade cascade) {
        for (Lane lane : lanes) {
            Link link = new Link(lane, turn);
            turn.links.add(link);
            link.previous = tails.put(lane, link);
            if (link.previous != null) {
                link.previous.next = link;
                turn.predecessors++;
            }
        }
        if (turn.predecessors == 0) {
            cascade.ready.add(turn);
        }
    }

    /** Takes a turn out of its lanes, and collects the turns that it was the last to hold back. Idempotent. */
    private synchronized void remove(Turn<?> turn, Cascade cascade) {
        if (turn.isRemoved) {
            return;
        }
        turn.isRemoved = true;
        turns.release(turn.length);
        for (Link link : turn.links) {
            Link previous = link.previous;
            Link next = link.next;
            if (previous != null) {
                previous.next = next;
            }
            if (next == null) {
                tails.compute(link.lane, (lane, last) -> previous);
            } else {
                next.previous = previous;
                if (previous == null && --next.turn.predecessors == 0) {
                    cascade.ready.add(next.turn);
                }
            }
        }
        turn.links.clear();
    }

    /** A turn's place in one lane. Lanes are doubly linked, so that a cancelled call leaves in constant time. */
    private static final class Link {
        private final Lane lane;
        private final Turn<?> turn;
        private @Nullable Link previous;
        private @Nullable Link next;

        Link(Lane lane, Turn<?> turn) {
            this.lane = lane;
            this.turn = turn;
        }
    }

    /** Starts turns without recursion, and then answers the callers of those that have ended. Confined to one thread. */
    private static final class Cascade {
        private final Thread thread = Thread.currentThread();
        private final Queue<Turn<?>> ready = new ArrayDeque<>(2);
        private final List<Runnable> answers = new ArrayList<>();

        void run() {
            for (Turn<?> turn = ready.poll(); turn != null; turn = ready.poll()) {
                turn.start(this);
            }
            for (Runnable answer : answers) {
                try {
                    answer.run();
                } catch (Throwable fatal) { // Reactor rethrows it from a continuation, and the other callers would hang
                    Operators.onErrorDropped(fatal, Context.empty());
                }
            }
        }
    }

    /** One subscription to a call. */
    private final class Turn<T> extends BaseSubscriber<T> {
        private final Mono<T> call;
        private final MonoSink<T> sink;
        private final long length;

        /** Whether its successors wait until it has terminated, rather than started. Evaluated after its start. */
        private final BooleanSupplier isHeld;

        private final List<Link> links = new ArrayList<>(2);
        private int predecessors;
        private boolean isRemoved;
        private @Nullable T value;

        /** The cascade that is inside {@link #start}. */
        private volatile @Nullable Cascade starter;

        Turn(Mono<T> call, MonoSink<T> sink, long length, BooleanSupplier isHeld) {
            this.call = call;
            this.sink = sink;
            this.length = length;
            this.isHeld = isHeld;
        }

        void start(Cascade cascade) {
            if (!isDisposed()) {
                starter = cascade;
                call.contextWrite(sink.contextView()).subscribe(this);
                starter = null;
            }
            if (!isHeld.getAsBoolean()) {
                remove(this, cascade);
            }
        }

        void abandon() {
            cancel();
            end(() -> {});
        }

        @Override
        protected void hookOnNext(T next) {
            value = next;
        }

        @Override
        protected void hookOnComplete() {
            end(() -> sink.success(value));
        }

        @Override
        protected void hookOnError(Throwable error) {
            end(() -> sink.error(error));
        }

        private void end(Runnable answer) {
            Cascade running = starter;
            if (running != null && running.thread.equals(Thread.currentThread())) {
                remove(this, running);
                running.answers.add(answer);
            } else {
                Cascade cascade = new Cascade();
                remove(this, cascade);
                cascade.answers.add(answer);
                cascade.run();
            }
        }
    }
}
