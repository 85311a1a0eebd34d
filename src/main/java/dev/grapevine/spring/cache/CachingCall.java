package dev.grapevine.spring.cache;

import dev.grapevine.spring.support.EvictingCall;
import dev.grapevine.spring.support.TransactionBuffer;
import dev.grapevine.spring.support.Transactions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One call of a method with caching annotations. It gives the cache operations what Spring does not pass to them: the
 * subscriber's Reactor context, which holds the transaction, and the end of the method. That end waits for the other
 * instances.
 */
final class CachingCall {

    private record Eviction(NamedCache cache, Object key) {}

    private static final ThreadLocal<CachingCall> CURRENT = new ThreadLocal<>();

    private final boolean intercepted;
    private final List<OperationCache> caches = new ArrayList<>(2);
    private final List<Eviction> early = new ArrayList<>(0);
    private final Thread caller = Thread.currentThread();
    private @Nullable Set<Eviction> unseen = new LinkedHashSet<>();
    private volatile @Nullable ContextView context;
    private @Nullable EvictingCall evicting;
    private boolean isAsynchronous;
    private volatile @Nullable EvictingCall cancelled;
    private volatile BooleanSupplier hasLeftTransaction = () -> false;

    /** The caches whose evictions were sent, and are not awaited yet. */
    private final Set<NamedCache> unconfirmed = new LinkedHashSet<>();

    private CachingCall(boolean intercepted) {
        this.intercepted = intercepted;
    }

    /**
     * The call whose caches Spring is resolving. With AspectJ weaving there is no advice to wrap, so its end is never
     * seen.
     */
    static CachingCall current() {
        CachingCall call = CURRENT.get();
        return call == null ? new CachingCall(false) : call;
    }

    /** Runs Spring's cache interceptor as one call. */
    static @Nullable Object intercept(MethodInterceptor interceptor, MethodInvocation invocation) throws Throwable {
        CachingCall call = new CachingCall(true);
        CachingCall outer = CURRENT.get();
        CURRENT.set(call);
        try {
            return call.observe(interceptor.invoke(invocation));
        } finally {
            CURRENT.set(outer);
            // For a publisher too, since it may have done its work already and never be subscribed to.
            call.ended(call.evicting);
            if (call.evicting != null && !call.isAsynchronous) {
                call.waiter().await(call.takeUnconfirmed());
            }
        }
    }

    void add(OperationCache cache) {
        caches.add(cache);
        if (intercepted && evicting == null && cache.changes()) {
            evicting = new EvictingCall(cache.named.timer());
            evicting.begin();
            watchTransaction(null);
        }
    }

    private void watchTransaction(@Nullable ContextView subscriber) {
        TransactionBuffer buffer = Transactions.current(subscriber);
        if (buffer != null) {
            int before = buffer.suspensions();
            hasLeftTransaction = () -> buffer.suspensions() != before;
        }
    }

    private EvictionWaiter waiter() {
        return caches.get(0).named.waiter();
    }

    private synchronized List<NamedCache> takeUnconfirmed() {
        List<NamedCache> taken = List.copyOf(unconfirmed);
        unconfirmed.clear();
        return taken;
    }

    private <T> Mono<T> confirmation() {
        return Mono.defer(() -> waiter().confirm(takeUnconfirmed())).then(Mono.empty());
    }

    private <T> Mono<T> confirmThenFail(Throwable failure) {
        return confirmation().then(Mono.error(failure));
    }

    /** The context of the latest subscriber; null if the method is not reactive. */
    @Nullable ContextView context() {
        return context;
    }

    /**
     * Defers the cluster-wide eviction to the end of the method, since others would reload the old value before it has
     * changed.
     */
    void evictedBeforeInvocation(NamedCache cache, Object key) {
        if (intercepted) {
            early.add(new Eviction(cache, key));
        } else {
            cache.evictDirectly(key);
        }
    }

    /** Follows each change. A method that suspended its caller's transaction may have committed its write already. */
    void changed(NamedCache cache, Object key, boolean isSent) {
        boolean hasLeft = hasLeftTransaction.getAsBoolean();
        if (hasLeft) {
            cache.evictNow(key);
        }
        if (!intercepted) {
            cache.waiter().leaveToResponses(cache);
        } else if (isSent || hasLeft) {
            synchronized (this) {
                unconfirmed.add(cache);
            }
        }
        noteIfUnseen(cache, key);
    }

    /** Notes a change on another thread, which cannot see a blocking transaction of the caller. */
    private synchronized void noteIfUnseen(NamedCache cache, Object key) {
        if (unseen != null && !Thread.currentThread().equals(caller)) {
            unseen.add(new Eviction(cache, key));
        }
    }

    private synchronized Set<Eviction> takeUnseen() {
        Set<Eviction> taken = unseen == null ? Set.of() : unseen;
        unseen = null;
        return taken;
    }

    private void repeatAfterBlockingTransaction() {
        TransactionBuffer buffer = Transactions.current(null);
        if (buffer == null) {
            takeUnseen();
        } else {
            buffer.addEviction(end -> takeUnseen().forEach(each -> each.cache().ended(each.key(), end)), Mono.empty());
        }
    }

    private void ended(@Nullable EvictingCall waitedFor) {
        try {
            repeatEarlyEvictions();
        } finally {
            if (waitedFor != null) {
                waitedFor.end();
            }
        }
    }

    /** Spring runs a {@code Flux} to its end even if the caller cancels it, and evicts then. */
    private void fluxCancelled(EvictingCall subscription) {
        repeatEarlyEvictions();
        cancelled = subscription;
        releaseIfCancelled();
    }

    /** Releases the events of a cancelled {@code Flux} once all its changes are made. */
    void releaseIfCancelled() {
        EvictingCall subscription = cancelled;
        if (subscription != null && caches.stream().noneMatch(OperationCache::isPending)) {
            subscription.end();
            takeUnconfirmed().forEach(waiter()::leaveToResponses);
        }
    }

    private void repeatEarlyEvictions() {
        for (Eviction eviction : early) {
            NamedCache cache = eviction.cache();
            boolean keepsResult = caches.stream().anyMatch(used -> used.named.equals(cache) && used.stores());
            Object key = eviction.key();
            changed(cache, key, keepsResult ? cache.evictElsewhere(key, context) : cache.evict(key, context));
        }
    }

    private @Nullable Object observe(@Nullable Object result) {
        if (result == null || caches.stream().noneMatch(OperationCache::changes)) {
            return result;
        }
        if (result instanceof CompletionStage<?> stage) {
            isAsynchronous = true;
            repeatAfterBlockingTransaction();
            return stage.whenComplete((value, failure) -> repeatEarlyEvictions())
                    .handle((value, failure) -> confirmation().toFuture())
                    .thenCompose(confirmed -> confirmed)
                    .thenCompose(none -> stage);
        }
        ReactiveAdapter adapter = ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
        if (adapter == null) {
            return result;
        }
        isAsynchronous = true;
        repeatAfterBlockingTransaction();
        context = Context.empty();
        if (adapter.isMultiValue()) {
            return adapter.fromPublisher(Flux.deferContextual(subscriber -> {
                EvictingCall subscription = subscribed(subscriber);
                return Flux.from(adapter.toPublisher(result))
                        .doOnTerminate(() -> ended(subscription))
                        .doOnCancel(() -> fluxCancelled(subscription))
                        .onErrorResume(this::confirmThenFail)
                        .concatWith(confirmation())
                        .contextWrite(subscription::addTo);
            }));
        }
        return adapter.fromPublisher(Mono.deferContextual(subscriber -> {
            EvictingCall subscription = subscribed(subscriber);
            return Mono.from(adapter.toPublisher(result))
                    .doOnTerminate(() -> ended(subscription))
                    .doOnCancel(() -> ended(subscription))
                    .onErrorResume(this::confirmThenFail)
                    .switchIfEmpty(confirmation())
                    .delayUntil(value -> confirmation())
                    .contextWrite(subscription::addTo);
        }));
    }

    private EvictingCall subscribed(ContextView subscriber) {
        context = subscriber;
        watchTransaction(subscriber);
        return new EvictingCall(caches.get(0).named.timer());
    }
}
