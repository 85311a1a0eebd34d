package dev.grapevine.protocol;

import dev.grapevine.membership.Origin;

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
        return cores.overlay.reconnect(
                since, cores.stores.isInInitialSync(), cores.peers::isRelayed, cores.step.now(), cores.out);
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
        cores.storeCoordinator.writeCensus(cores.stores.leave(cores.step.now()), cores.step.now());
        cores.joins.show(cores.step.shown);
        cores.tailLoss.finish(cores.peers.reachable());
        cores.overlay.leave(cores.out);
        cores.swim.leave(cores.peers.reachable(), cores.step.now(), cores.fromSwim);
    }
}
