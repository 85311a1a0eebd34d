package dev.grapevine.spring.handler;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SynchronousSink;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Takes the single reply to a request from a {@code Flux} without undoing its transaction. Spring commits when the
 * {@code Flux} completes and rolls back when it is cancelled, so the first element is held until no writing transaction
 * is open. Any other {@code Flux} may be infinite, and is cancelled after its first element. Requires spring-tx.
 */
final class CommittedReply {

    /** The transactions that began upstream. Weak, because only those that are still subscribed to matter. */
    private final Set<TransactionContext> transactions = Collections.newSetFromMap(new WeakHashMap<>());

    private CommittedReply() {}

    static Mono<Object> of(Publisher<?> replies) {
        return Mono.defer(() -> new CommittedReply().first(replies));
    }

    private Mono<Object> first(Publisher<?> replies) {
        return Flux.from(replies)
                .contextWrite(ObservedContext::new)
                .handle(this::completeUnlessWriting)
                .hide() // fusion would bypass the limit
                .limitRate(1)
                .reduce((first, later) -> first);
    }

    private void completeUnlessWriting(Object reply, SynchronousSink<Object> sink) {
        sink.next(reply);
        if (!isWriting()) {
            sink.complete();
        }
    }

    private synchronized boolean isWriting() {
        return transactions.stream()
                .anyMatch(context -> context.isActualTransactionActive() && !context.isCurrentTransactionReadOnly());
    }

    private synchronized void began(TransactionContext transaction) {
        transactions.add(transaction);
    }

    /**
     * Notices the transactions that upstream operators add to the subscriber context, also those of beans that the
     * method calls. Providing a transaction context instead would merge transactions that are meant to be separate.
     */
    private final class ObservedContext implements Context {

        private final Context delegate;

        ObservedContext(Context delegate) {
            this.delegate = delegate;
        }

        @Override
        public Context put(Object key, Object value) {
            if (value instanceof TransactionContext transaction) {
                began(transaction);
            }
            return new ObservedContext(delegate.put(key, value));
        }

        @Override
        public Context putAll(ContextView other) {
            return new ObservedContext(delegate.putAll(other));
        }

        @Override
        public Context delete(Object key) {
            return new ObservedContext(delegate.delete(key));
        }

        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals") // the interface's signature
        public <T> T get(Object key) {
            return delegate.get(key);
        }

        @Override
        public boolean hasKey(Object key) {
            return delegate.hasKey(key);
        }

        @Override
        public int size() {
            return delegate.size();
        }

        @Override
        public Stream<Map.Entry<Object, Object>> stream() {
            return delegate.stream();
        }
    }
}
