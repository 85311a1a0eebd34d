package dev.grapevine.observe;

import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.GrapevineObserver.DropReason;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.TlsStatus;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forwards each event to several observers, and keeps what one of them throws from the others and from the node. */
final class CompositeObserver implements GrapevineObserver {

    private static final Logger LOG = LoggerFactory.getLogger(CompositeObserver.class);

    private final List<GrapevineObserver> observers;

    private CompositeObserver(List<GrapevineObserver> observers) {
        this.observers = observers;
    }

    static GrapevineObserver of(List<? extends GrapevineObserver> observers) {
        List<GrapevineObserver> active = observers.stream()
                .<GrapevineObserver>map(Objects::requireNonNull)
                .filter(observer -> observer != NONE)
                .toList();
        if (active.isEmpty()) {
            return NONE;
        }
        return active.size() == 1 && active.get(0) instanceof CompositeObserver guarded
                ? guarded
                : new CompositeObserver(active);
    }

    private void each(Consumer<GrapevineObserver> event) {
        for (int i = 0; i < observers.size(); i++) {
            try {
                event.accept(observers.get(i));
            } catch (Throwable error) { // even an Error is the observer's failure, not the node's
                LOG.warn("Observer {} failed", observers.get(i).getClass().getName(), error);
            }
        }
    }

    @Override
    public void memberChanged(Member member, MemberStatus status) {
        each(observer -> observer.memberChanged(member, status));
    }

    @Override
    public void joinChanged(JoinState state) {
        each(observer -> observer.joinChanged(state));
    }

    @Override
    public void healthChanged(NodeHealth health) {
        each(observer -> observer.healthChanged(health));
    }

    @Override
    public void quorumChanged(Quorum quorum) {
        each(observer -> observer.quorumChanged(quorum));
    }

    @Override
    public void initialSyncChanged(InitialSync sync) {
        each(observer -> observer.initialSyncChanged(sync));
    }

    @Override
    public void leftBehind(long operations) {
        each(observer -> observer.leftBehind(operations));
    }

    @Override
    public void compared(Comparison comparison) {
        each(observer -> observer.compared(comparison));
    }

    @Override
    public void writesApplied(String map, int count, Duration lag) {
        each(observer -> observer.writesApplied(map, count, lag));
    }

    @Override
    public void linksChanged(int links) {
        each(observer -> observer.linksChanged(links));
    }

    @Override
    public void linksSampled(List<LinkStatus> links) {
        each(observer -> observer.linksSampled(links));
    }

    @Override
    public void tlsChanged(TlsStatus status) {
        each(observer -> observer.tlsChanged(status));
    }

    @Override
    public void protocol(ProtocolEvent event, long count) {
        each(observer -> observer.protocol(event, count));
    }

    @Override
    public void roundTrip(long nanos) {
        each(observer -> observer.roundTrip(nanos));
    }

    @Override
    public void tuned(Tuning tuning) {
        each(observer -> observer.tuned(tuning));
    }

    @Override
    public void published(String topic, int count) {
        each(observer -> observer.published(topic, count));
    }

    @Override
    public void delivered(String topic, int count) {
        each(observer -> observer.delivered(topic, count));
    }

    @Override
    public void lost(String topic, long count) {
        each(observer -> observer.lost(topic, count));
    }

    @Override
    public void subscriberMissed(String topic, long count) {
        each(observer -> observer.subscriberMissed(topic, count));
    }

    @Override
    public void framesDropped(DropReason reason, Lane lane, long count) {
        each(observer -> observer.framesDropped(reason, lane, count));
    }

    @Override
    public void backlogChanged(long messages, long bytes) {
        each(observer -> observer.backlogChanged(messages, bytes));
    }

    @Override
    public void outboxChanged(Lane lane, long bytes) {
        each(observer -> observer.outboxChanged(lane, bytes));
    }

    @Override
    public void requestEnded(String service, CallOutcome outcome, long nanos) {
        each(observer -> observer.requestEnded(service, outcome, nanos));
    }

    @Override
    public void atomicCallEnded(String map, CallOutcome outcome, long nanos) {
        each(observer -> observer.atomicCallEnded(map, outcome, nanos));
    }

    @Override
    public void atomicConflict(String map) {
        each(observer -> observer.atomicConflict(map));
    }

    @Override
    public void permitsRequested(String limiter, boolean isGranted) {
        each(observer -> observer.permitsRequested(limiter, isGranted));
    }

    @Override
    public void bucketEvicted() {
        each(GrapevineObserver::bucketEvicted);
    }

    @Override
    public void writtenBeforeStart(String store) {
        each(observer -> observer.writtenBeforeStart(store));
    }

    @Override
    public void jobEnded(String queue, CallOutcome outcome, long nanos) {
        each(observer -> observer.jobEnded(queue, outcome, nanos));
    }

    @Override
    public void jobRetried(String queue) {
        each(observer -> observer.jobRetried(queue));
    }

    @Override
    public void deadLetterExpired(String queue) {
        each(observer -> observer.deadLetterExpired(queue));
    }

    @Override
    public void jobBacklogChanged(String queue, long jobs, long bytes) {
        each(observer -> observer.jobBacklogChanged(queue, jobs, bytes));
    }

    @Override
    public void storedJobsChanged(QueueStats stats) {
        each(observer -> observer.storedJobsChanged(stats));
    }

    @Override
    public void stateSizeChanged(long bytes, long budget) {
        each(observer -> observer.stateSizeChanged(bytes, budget));
    }

    @Override
    public void storageLoaded(long entries, long nanos) {
        each(observer -> observer.storageLoaded(entries, nanos));
    }

    @Override
    public void uncleanShutdownDetected(Origin previous) {
        each(observer -> observer.uncleanShutdownDetected(previous));
    }

    @Override
    public void storageChanged(StorageStatus status) {
        each(observer -> observer.storageChanged(status));
    }

    @Override
    public void storageSynced(long nanos) {
        each(observer -> observer.storageSynced(nanos));
    }

    @Override
    public void snapshotWritten(long bytes, long nanos) {
        each(observer -> observer.snapshotWritten(bytes, nanos));
    }

    @Override
    public void rejected(RejectReason reason, String detail) {
        each(observer -> observer.rejected(reason, detail));
    }
}
