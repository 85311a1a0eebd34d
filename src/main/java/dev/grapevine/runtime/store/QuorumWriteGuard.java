package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.MinorityException;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.WriteIngress;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Lets writes through where a majority of the expected members is present.
 *
 * @param writing the way in
 * @param quorum who is present
 */
record QuorumWriteGuard(WriteIngress writing, QuorumView quorum) implements WriteIngress {

    @Override
    public Mono<Void> write(
            String store, Bytes key, @Nullable Bytes value, @Nullable Function<Input.Write, Mono<Void>> way) {
        Quorum now = quorum.current();
        return now.isMajority() || writing.isClosed()
                ? writing.write(store, key, value, way)
                : Mono.error(new MinorityException(TypedValue.name(store), now));
    }

    @Override
    public Mono<Void> update(String store, int length, Input.Update.Decision decision) {
        Quorum now = quorum.current();
        return now.isMajority() || writing.isClosed()
                ? writing.update(store, length, decision)
                : Mono.error(new MinorityException(TypedValue.name(store), now));
    }

    @Override
    public Input.Write withinLimit(Input.Write write) {
        return writing.withinLimit(write);
    }

    @Override
    public Mono<Void> bound() {
        return writing.bound();
    }

    @Override
    public int mostStores() {
        return writing.mostStores();
    }

    @Override
    public boolean isClosed() {
        return writing.isClosed();
    }

    @Override
    public Mono<Void> onNode(Mono<Void> action) {
        return writing.onNode(action);
    }

    @Override
    public boolean isBound() {
        return writing.isBound();
    }
}
