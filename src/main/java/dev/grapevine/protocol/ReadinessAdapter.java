package dev.grapevine.protocol;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.PeerSearch;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.readiness.ReadinessCore;

/** Connects the {@link ReadinessCore} to the other cores. */
record ReadinessAdapter(Cores cores) implements ReadinessCore.Membership {

    @Override
    public PeerSearch search() {
        return cores.overlay.search();
    }

    @Override
    public boolean isSeeking() {
        return cores.overlay.isSeeking();
    }

    @Override
    public boolean showsMembersOf(Origin peer, Time now) {
        return cores.swim.knowsMembersOf(peer, now, cores.fromSwim) && !cores.joins.isHolding();
    }

    @Override
    public boolean isKnownToAll(Time now) {
        return cores.swim.isKnownToAll(now, cores.fromSwim);
    }

    @Override
    public boolean hasSettled(Time now) {
        return cores.joins.hasSettled(now.nanos());
    }

    @Override
    public boolean isComparingClocks() {
        return cores.clocks.isComparing();
    }

    @Override
    public void retrySoon(Time now) {
        cores.overlay.retrySoon(now, cores.out);
    }

    @Override
    public void initialSyncEnded() {
        cores.swim.initialSync(false);
    }
}
