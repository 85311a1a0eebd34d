package dev.grapevine.runtime.node;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.runtime.store.StoreViews;
import dev.grapevine.runtime.support.CommandQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/**
 * Applies each diff of the replicated stores to the views that users read, and reports on convergence. A diff is what one
 * step changed, whether through a Merkle repair, a state transfer, a pushed write or a local write.
 */
final class AntiEntropyPipeline {

    private static final Effect.Unfinished UNFINISHED = new Effect.Unfinished();

    private final NodeViews views;
    private final NodeLog log;
    private final GrapevineObserver observer;
    private final CommandQueue commands;
    private final Scheduler eventLoop;

    AntiEntropyPipeline(
            NodeViews views, NodeLog log, GrapevineObserver observer, CommandQueue commands, Scheduler eventLoop) {
        this.views = views;
        this.log = log;
        this.observer = observer;
        this.commands = commands;
        this.eventLoop = eventLoop;
    }

    /** Applies the store effects of each step, and emits them as one diff once they are readable and reported. */
    Flux<List<Effect.OfStore>> antiEntropyDiffs(Flux<Step> steps) {
        return steps.mapNotNull(step -> step.effectsOf(Effect.OfStore.class))
                .doOnNext(views::updateStores)
                .doOnNext(diff -> diff.forEach(this::report))
                .doOnNext(this::scheduleRemainingWork);
    }

    private void report(Effect.OfStore effect) {
        if (effect instanceof Effect.StoreChanged
                || effect instanceof Effect.StateMerged
                || effect instanceof Effect.Unfinished) {
            return; // handled once per diff by the other stages
        }
        if ((effect instanceof Effect.WritesApplied applied && StoreViews.isBookkeeping(applied.store()))
                || (effect instanceof Effect.Compared compared && StoreViews.isBookkeeping(compared.store()))) {
            return;
        }
        if (effect instanceof Effect.WritesApplied applied) {
            observer.writesApplied(TypedValue.name(applied.store()), applied.count(), Duration.ofMillis(applied.lag()));
        } else if (effect instanceof Effect.Compared compared) {
            observer.compared(views.comparisons().compared(compared));
        } else if (effect instanceof Effect.StaleEntriesDropped dropped) {
            log.staleEntriesDropped(TypedValue.name(dropped.store()), dropped.count());
        } else if (effect instanceof Effect.FillingChanged changed) {
            initialSyncChanged(changed);
        } else if (effect instanceof Effect.Confirmed confirmed) {
            views.confirmations().confirmed(confirmed);
        } else if (effect instanceof Effect.HandedOver over) {
            if (over.left() > 0) {
                observer.leftBehind(over.left());
            }
            views.handedOver().tryEmitNext(over);
        } else {
            throw Step.unhandled(effect);
        }
    }

    /** Uses a timer rather than a plain task, so that sockets and other timers run first. */
    private void scheduleRemainingWork(List<Effect.OfStore> diff) {
        if (diff.contains(UNFINISHED)) {
            eventLoop.schedule(() -> commands.accept(new Input.Proceed()), 1, TimeUnit.NANOSECONDS);
        }
    }

    private void initialSyncChanged(Effect.FillingChanged changed) {
        Filling progress = changed.filling();
        InitialSync.Stage stage =
                switch (progress.stage()) {
                    case SEEKING -> InitialSync.Stage.SEEKING;
                    case FILLING -> InitialSync.Stage.SYNCING;
                    case FILLED -> InitialSync.Stage.COMPLETE;
                    case TIMED_OUT -> InitialSync.Stage.TIMED_OUT;
                };
        InitialSync sync = new InitialSync(
                stage,
                progress.missing(),
                progress.entries(),
                progress.expected(),
                changed.unmetConditions(),
                changed.silentSeeds());
        log.initialSync().changed(sync);
        views.initialSync().set(sync);
        observer.initialSyncChanged(sync);
    }
}
