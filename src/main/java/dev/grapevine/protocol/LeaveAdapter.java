package dev.grapevine.protocol;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.Map;

/** Connects the {@link LeaveCoordinator} to the cores. */
final class LeaveAdapter implements LeaveCoordinator.Cluster {

    private final Cores cores;

    LeaveAdapter(Cores cores) {
        this.cores = cores;
    }

    @Override
    public boolean stays(Origin peer) {
        return cores.peers.isPresent(peer);
    }

    @Override
    public boolean isLinked() {
        return cores.peers.reachable().stream().anyMatch(this::stays);
    }

    @Override
    public boolean isSeeking() {
        return cores.overlay.isSeeking(cores.peers::isRelayed);
    }

    @Override
    public boolean hasPublished() {
        return cores.topics.hasPublished();
    }

    @Override
    public boolean owesEarlyMessages() {
        return cores.topics.flow().owesEarlyMessages();
    }

    @Override
    public int reconnect(long since) {
        return cores.overlay.reconnect(since, isInInitialSync(), cores.peers::isRelayed, cores.step.now(), cores.out);
    }

    @Override
    public int awaitReceipts(boolean areLate) {
        int outstanding = 0;
        for (Origin peer : cores.peers.reachable()) {
            if (stays(peer) && cores.receipts.await(peer, cores.step.now().nanos())) {
                outstanding++;
            }
        }
        if (outstanding > 0 && areLate) {
            cores.topics.local().expectRepairs(cores.step.now().nanos());
        }
        return outstanding;
    }

    @Override
    public boolean owesReceipt(Origin peer) {
        return cores.receipts.isAwaited(peer);
    }

    @Override
    public void announce() {
        cores.quorum.leave(cores.step.now(), cores.out);
        cores.joins.show(cores.step.shown);
        cores.tailLoss.finish(cores.peers.reachable());
        cores.overlay.leave(cores.out);
        cores.swim.leave(cores.peers.reachable(), cores.step.now(), cores.fromSwim);
    }

    @Override
    public boolean isInInitialSync() {
        return cores.readiness.isInInitialSync();
    }

    @Override
    public boolean owesRemovals() {
        return cores.readiness.owesRemovals();
    }

    @Override
    public void beginLeave() {
        cores.calls.leave();
        cores.topics.local().zones().leave();
        cores.quorum.confirmations().flush();
    }

    @Override
    public Map<String, DotSet> stopWriting(Time now) {
        cores.quorum.confirmations().flush();
        cores.readiness.stopWriting(now, cores.out);
        Map<String, DotSet> target = cores.stores.stopWriting(now, cores.out);
        cores.tailLoss.finish(cores.peers.reachable());
        cores.topics.local().interest().end(now.nanos(), cores.out);
        return target;
    }
}
