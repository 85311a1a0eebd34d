package dev.grapevine.runtime.ingress;

import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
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
    private Sinks.@Nullable Empty<Void> running;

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
        if (growth <= 0) {
            return wait;
        }
        lastStore = store;
        boolean isAhead = running == null || grown > 2 * budget.stride();
        exchangeIfDue();
        return running != null && isAhead && budget.isTight()
                ? wait.and(running.asMono().timeout(WriteBackpressure.MAX_DELAY, Mono.empty(), eventLoop))
                : wait;
    }

    private void exchangeIfDue() {
        if (running != null || grown <= budget.stride()) {
            return;
        }
        long covered = grown;
        Sinks.Empty<Void> ended = Sinks.empty();
        running = ended;
        exchange.apply(lastStore)
                .doOnTerminate(() -> {
                    running = null;
                    add(-covered);
                    exchangeIfDue(); // no further write may come to release the heap that is kept for the rest
                    ended.tryEmitEmpty();
                })
                .subscribe();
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
