package dev.grapevine.runtime.ingress;

import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Keeps members that write at the same time from filling the same free heap. Each admits writes by the state that it has
 * seen, and links shed what a busy peer cannot take. So each {@linkplain StateBudget#stride stride} of growth starts an
 * exchange with the peers. Until it ends, the budget keeps heap for what the peers may have written. Writes wait for it only
 * if that makes the heap {@linkplain StateBudget#isTight tight}. Confined to the event loop, unless noted.
 */
@NullMarked
public final class GrowthPacer {

    private final StateBudget budget;
    private final Function<String, Mono<Void>> exchange;

    /** The net growth by this member's plain writes that no exchange has covered. */
    private long grown;

    private String lastStore = "";
    private @Nullable Mono<Void> running;

    /** @param exchange completes when both sides have all writes of a store, or after a timeout, without an error */
    public GrowthPacer(StateBudget budget, Function<String, Mono<Void>> exchange) {
        this.budget = budget;
        this.exchange = exchange;
    }

    long stateSize() {
        return budget.used();
    }

    /** Records the writes that were applied since a {@link #stateSize}, and extends their wait if they are too far ahead. */
    Mono<Void> afterWrite(String store, long sizeBefore, Mono<Void> wait, Scheduler eventLoop) {
        long growth = stateSize() - sizeBefore;
        add(growth);
        if (growth <= 0 || grown <= budget.stride()) {
            return wait;
        }
        lastStore = store;
        if (running == null) {
            // It repeats, because no further write may come to release the heap that is kept for the rest.
            running = Mono.defer(this::exchangeOnce)
                    .repeat(() -> grown > budget.stride())
                    .then()
                    .doOnTerminate(() -> running = null)
                    .cache();
        } else if (grown <= 2 * budget.stride()) {
            return wait;
        }
        // The cache keeps the exchange running when a write does not wait for its end.
        return wait.and(
                budget.isTight()
                        ? running.timeout(WriteBackpressure.MAX_DELAY, Mono.empty(), eventLoop)
                        : running.or(Mono.empty()));
    }

    private Mono<Void> exchangeOnce() {
        long covered = grown;
        return exchange.apply(lastStore).doOnTerminate(() -> add(-covered));
    }

    private void add(long bytes) {
        long change = Math.max(-grown, bytes);
        if (change != 0) {
            grown += change;
            budget.addUnshared(change);
        }
    }

    /** Counts a write that waits for the peers by itself, until it ends. Thread-safe. */
    Mono<Void> whileConfirming(long weight, Mono<Void> write) {
        return write.doFirst(() -> budget.addUnshared(weight)).doFinally(signal -> budget.addUnshared(-weight));
    }
}
