package dev.grapevine.simulation;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineObserver.DropReason;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.replicated.InitialSync;
import java.util.function.BiConsumer;

/** Writes the events of a simulated node to the trace, and passes its membership changes to the invariant checker. */
final class ClusterObserver implements GrapevineObserver {

    private final BiConsumer<String, String> trace;
    private final BiConsumer<Member, MemberStatus> membership;

    ClusterObserver(BiConsumer<String, String> trace, BiConsumer<Member, MemberStatus> membership) {
        this.trace = trace;
        this.membership = membership;
    }

    @Override
    public void memberChanged(Member member, MemberStatus status) {
        trace.accept("member", member.name() + " " + member.origin() + " " + status);
        membership.accept(member, status);
    }

    @Override
    public void joinChanged(JoinState state) {
        trace.accept("join", state.name());
    }

    @Override
    public void healthChanged(NodeHealth health) {
        trace.accept("health", health.toString());
    }

    @Override
    public void initialSyncChanged(InitialSync sync) {
        trace.accept("initial sync", sync.toString());
    }

    @Override
    public void leftBehind(long operations) {
        trace.accept("left behind", Long.toString(operations));
    }

    @Override
    public void linksChanged(int links) {
        trace.accept("links", Integer.toString(links));
    }

    @Override
    public void protocol(ProtocolEvent event, long count) {
        trace.accept(event.name(), Long.toString(count));
    }

    @Override
    public void roundTrip(long nanos) {
        trace.accept("round trip", Long.toString(nanos));
    }

    @Override
    public void tuned(Tuning tuning) {
        trace.accept("tuned", tuning.explanation());
    }

    @Override
    public void published(String topic, int count) {
        trace.accept("published", topic + " " + count);
    }

    @Override
    public void delivered(String topic, int count) {
        trace.accept("delivered", topic + " " + count);
    }

    @Override
    public void lost(String topic, long count) {
        trace.accept("lost", topic + " " + count);
    }

    @Override
    public void subscriberMissed(String topic, long count) {
        trace.accept("missed", topic + " " + count);
    }

    @Override
    public void framesDropped(DropReason reason, Lane lane, long count) {
        trace.accept("dropped", reason.name() + " " + lane.name() + " " + count);
    }

    @Override
    public void outboxChanged(Lane lane, long bytes) {
        trace.accept("outbox", lane.name() + " " + bytes);
    }

    @Override
    public void rejected(RejectReason reason, String detail) {
        trace.accept("rejected", reason.name() + " " + detail);
    }
}
