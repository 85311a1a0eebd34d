package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.PendingWrite;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.ingress.WriteIngress;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.DrainSubscription;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** One store at one member without a node: what is written takes effect at once, and is kept to be handed to others. */
final class TypeReplica implements WriteIngress {

    /** An operation as it travels. */
    record Operation(Bytes key, Dot dot, @Nullable Sibling written, List<Dot> superseded) {}

    final Origin self;
    final DotMap map = new DotMap();
    final StoreView view = new StoreView();
    final List<RejectReason> rejected = new ArrayList<>();

    /** What was written here, in its order. */
    final List<Operation> made = new ArrayList<>();

    /** How far the clock is ahead; stamps differ with it. */
    int ahead;

    /** What its clock says to whoever reads. */
    long wallMillis;

    int maxEntryBytes = 256 << 10;

    Consumer<DrainSubscription<?>> toWake = subscriber -> {};

    TypeReplica(int number) {
        this.self = new Origin(new MemberId(0, number), 1);
    }

    <K, V> MapView<K, V> open(StoreType type, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        StoreContext store = new StoreContext(
                TypedValue.store("x"),
                view,
                this,
                new StateBudget(Long.MAX_VALUE, () -> 0, () -> 0, GrapevineObserver.NONE),
                new ConfirmationTracker(new CommandQueue(), List::of, new QuorumView(0, () -> 0)),
                new LeasedReader(() -> 0, () -> 0, () -> false),
                new QuorumView(0, () -> 0),
                () -> true,
                Mono.just(true),
                Schedulers.immediate(),
                new GrapevineObserver() {
                    @Override
                    public void rejected(RejectReason reason, String detail) {
                        rejected.add(reason);
                    }
                },
                () -> wallMillis,
                new AtomicLong());
        return new MapView<>(type, store, keys, values, options);
    }

    /** Applies what another one has made; false if it was applied before, or something is missing. */
    boolean receive(Operation operation) {
        if (map.context().contains(operation.dot) || map.firstMissing(operation.superseded) != null) {
            return false;
        }
        map.apply(operation.key, operation.dot, operation.written, operation.superseded);
        Siblings held = map.get(operation.key);
        Bytes shown = held == null ? null : held.winner().value();
        Effect change = new Effect.StoreChanged("x", operation.key, shown, operation.dot.origin());
        view.stage(map.entries());
        view.changed(map.entries(), List.of(change), toWake);
        return true;
    }

    @Override
    public int maxEntryBytes() {
        return maxEntryBytes;
    }

    void put(Bytes key, @Nullable Bytes value) {
        put(key, value, null);
    }

    private void put(Bytes key, @Nullable Bytes value, @Nullable List<Dot> superseded) {
        Siblings held = map.entries().get(key);
        if (held != null || value != null) {
            List<Sibling> all = held == null ? List.of() : held.all();
            Dot dot = new Dot(self, made.size() + 1L);
            HybridTimestamp stamp = new HybridTimestamp(made.size() + 1L + ahead, 0);
            Sibling written = value == null ? null : new Sibling(dot, stamp, value);
            Operation operation = new Operation(
                    key,
                    dot,
                    written,
                    superseded != null
                            ? superseded
                            : all.stream().map(Sibling::dot).toList());
            made.add(operation);
            receive(operation);
        }
    }

    @Override
    public Mono<Void> write(
            String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> way) {
        return Mono.fromRunnable(() -> put(key, value));
    }

    @Override
    public Mono<Void> update(String store, int length, Input.Update.Decision decision) {
        return Mono.fromRunnable(() -> {
            for (Input.Write write : decision.decide(map.entries())) {
                put(write.key(), write.value(), write.superseded());
            }
        });
    }

    @Override
    public Mono<Void> writeAll(Flux<PendingWrite> writes) {
        return writes.doOnNext(pending -> {
                    if (pending.input() instanceof Input.Update update) {
                        update.decision().decide(map.entries()).forEach(write -> put(write.key(), write.value()));
                        update.decision().throwIfFailed();
                    } else if (pending.input() instanceof Input.Write write) {
                        put(write.key(), write.value());
                    }
                })
                .then();
    }

    @Override
    public Mono<Void> bound() {
        return Mono.empty();
    }

    @Override
    public Mono<Void> onEventLoop(Mono<Void> action) {
        return action;
    }
}
