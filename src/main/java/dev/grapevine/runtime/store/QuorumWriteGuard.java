package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.MinorityException;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.PendingWrite;
import dev.grapevine.runtime.ingress.WriteIngress;
import dev.grapevine.runtime.ingress.WriteScope;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Rejects writes unless a majority of the expected members is present.
 *
 * @param delegate receives the accepted writes
 * @param quorum reports whether a majority is present
 */
record QuorumWriteGuard(WriteIngress delegate, QuorumView quorum) implements WriteIngress {

    @Override
    public Mono<Void> write(
            String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> submit) {
        return guarded(store, () -> delegate.write(store, key, value, submit));
    }

    @Override
    public Mono<Void> update(String store, int length, Input.Update.Decision decision) {
        return guarded(store, () -> delegate.update(store, length, decision));
    }

    @Override
    public Mono<Void> updateUnsynced(String store, int length, Input.Update.Decision decision) {
        return guarded(store, () -> delegate.updateUnsynced(store, length, decision));
    }

    @Override
    public Mono<Void> writeAll(Flux<PendingWrite> writes) {
        return delegate.writeAll(writes.doOnNext(write -> check(write.store())));
    }

    @Override
    public Mono<Void> inTurn(WriteScope scope, Supplier<Mono<Void>> write) {
        return delegate.inTurn(scope, write);
    }

    @Override
    public void joinEarly() {
        delegate.joinEarly();
    }

    private Mono<Void> guarded(String store, Supplier<Mono<Void>> write) {
        try {
            check(store);
        } catch (MinorityException refused) {
            return Mono.error(refused);
        }
        return write.get();
    }

    private void check(String store) {
        Quorum current = quorum.current();
        if (!current.isMajority() && !delegate.isClosed()) {
            throw new MinorityException(TypedValue.name(store), current);
        }
    }

    @Override
    public Mono<Void> synced(String store) {
        return delegate.synced(store);
    }

    @Override
    public Input.Write withinLimit(Input.Write write) {
        return delegate.withinLimit(write);
    }

    @Override
    public Mono<Void> bound() {
        return delegate.bound();
    }

    @Override
    public Mono<Void> delay(Duration time) {
        return delegate.delay(time);
    }

    @Override
    public int maxEntryBytes() {
        return delegate.maxEntryBytes();
    }

    @Override
    public int maxStores() {
        return delegate.maxStores();
    }

    @Override
    public boolean isClosed() {
        return delegate.isClosed();
    }

    @Override
    public Mono<Void> onEventLoop(Mono<Void> action) {
        return delegate.onEventLoop(action);
    }

    @Override
    public boolean isBound() {
        return delegate.isBound();
    }
}
