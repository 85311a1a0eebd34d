package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.runtime.store.StoreViews;
import dev.grapevine.runtime.topic.AcknowledgeTimeouts;
import dev.grapevine.runtime.topic.Backlog;
import java.util.function.LongSupplier;

/** Runs the periodic work of the runtime at each gossip round, so that a node needs only one timer. */
final class NodeTimers {

    /** The maximum delay in noticing an acknowledgement timeout, a due log line or a lagging peer. */
    private static final long MAX_DELAY_NANOS = 250_000_000;

    private static final long WEIGH_NANOS = 1_000_000_000;

    private final AcknowledgeTimeouts acknowledgements;
    private final Backlog backlog;
    private final NodeLog log;
    private final PeerLinks links;
    private final StoreViews stores;
    private final StateBudget budget;
    private final LongSupplier staged;
    private long lastTick;
    private long lastWeighed;

    NodeTimers(NodeComponents node, PeerLinks links, LongSupplier staged) {
        this.acknowledgements = node.acknowledgements();
        this.backlog = node.backlog();
        this.log = node.log();
        this.links = links;
        this.stores = node.views().stores();
        this.budget = node.budget();
        this.staged = staged;
    }

    void tick(Time now) {
        lastTick = now.nanos();
        acknowledgements.tick();
        backlog.tick();
        log.tick();
        links.reportQueuedBytes();
        if (Math.abs(now.nanos() - lastWeighed) >= WEIGH_NANOS) {
            lastWeighed = now.nanos();
            stores.weighAll();
        }
        budget.report(staged.getAsLong(), log::node);
    }

    /** Runs after every step, because a state transfer can fill the heap between two ticks. */
    void checkBudget() {
        budget.warnIfHigh(staged.getAsLong(), log::node, stores.catalog()::largest);
    }

    /** Returns the nanoseconds until this work needs the next tick; not positive if it is overdue. */
    long untilTick(Time now) {
        boolean isPending =
                acknowledgements.hasSubscriptions() || backlog.needsTicks() || log.isTimed() || links.isAnyFull();
        return isPending ? lastTick + MAX_DELAY_NANOS - now.nanos() : Long.MAX_VALUE;
    }
}
