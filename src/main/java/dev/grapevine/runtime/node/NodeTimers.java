package dev.grapevine.runtime.node;

import dev.grapevine.membership.LinkStatus;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.link.LinkLog;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.runtime.store.StoreViews;
import dev.grapevine.runtime.topic.AcknowledgeTimeouts;
import dev.grapevine.runtime.topic.Backlog;
import java.util.List;
import java.util.function.LongSupplier;

/** Runs the periodic work of the runtime at each gossip round, so that a node needs only one timer. */
final class NodeTimers {

    /** The maximum delay in noticing an acknowledgement timeout or a due log line. */
    private static final long MAX_DELAY_NANOS = 250_000_000;

    private static final long WEIGH_NANOS = 1_000_000_000;

    private final AcknowledgeTimeouts acknowledgements;
    private final Backlog backlog;
    private final NodeLog log;
    private final PeerLinks links;
    private final StoreViews stores;
    private final StateBudget budget;
    private final LongSupplier padding;
    private final NodeComponents node;
    private final AdmissionController admission;
    private final NodeCore core;
    private final LinkLog linkLog = new LinkLog();
    private long lastTick;
    private long lastWeighed;

    NodeTimers(NodeComponents node, PeerLinks links, AdmissionController admission, NodeCore core) {
        this.acknowledgements = node.acknowledgements();
        this.backlog = node.backlog();
        this.log = node.log();
        this.links = links;
        this.stores = node.views().stores();
        this.budget = node.budget();
        this.padding = stores::padding;
        this.node = node;
        this.admission = admission;
        this.core = core;
    }

    void tick(Time now) {
        lastTick = now.nanos();
        acknowledgements.tick();
        backlog.tick();
        log.tick();
        node.views().setMaxLinks(core.maxLinks());
        links.reportQueuedBytes();
        if (Math.abs(now.nanos() - lastWeighed) >= WEIGH_NANOS) {
            lastWeighed = now.nanos();
            stores.weighAll();
            budget.sampleHeap(true, padding);
            reportLinks(now);
        }
        if (links.isLoaded() || admission.hasWaiters()) {
            node.commands().accept(new Input.LinksLoaded(links.loads(), admission.longestWait()));
        }
        budget.report(core.stores().stagedBytes(), log::node);
    }

    private void reportLinks(Time now) {
        List<LinkStatus> statuses = core.links(links::queuedBytes);
        node.views().linksSampled(statuses);
        node.observer().linksSampled(statuses);
        linkLog.sampled(log.node(), statuses, now.nanos());
    }

    /** Runs after every step, because a state transfer can fill the heap between two ticks. */
    void checkBudget() {
        budget.setPeers(links.size());
        budget.sampleHeap(false, padding);
        budget.warnIfHigh(core.stores().stagedBytes(), log::node, stores.catalog()::largest);
    }

    /** Returns the nanoseconds until this work needs the next tick; not positive if it is overdue. */
    long untilTick(Time now) {
        if (links.isLoaded() || admission.hasWaiters()) {
            return 0;
        }
        boolean isPending = acknowledgements.hasSubscriptions() || backlog.needsTicks() || log.isTimed();
        return isPending ? lastTick + MAX_DELAY_NANOS - now.nanos() : Long.MAX_VALUE;
    }
}
