package dev.grapevine.spring.console;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.internal.Trait;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.request.CallOutcome;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what the node reports only to observers: recent losses, failed members, an unclean shutdown before this
 * run, agreements of replicas and the state budget.
 *
 * <p>The node writes on its own threads, and the console reads on request threads, both under this object's monitor.
 * Incidents and failures are shown for ten minutes, and each table evicts its oldest entry at its limit. A failure belongs
 * to one run of a member, so it stays after that member has restarted.
 */
final class IncidentRecorder implements GrapevineObserver {

    private static final Duration RETENTION = Duration.ofMinutes(10);
    private static final int MAX_ENTRIES = 16;
    private static final int MAX_COMPARISONS = 4_096;

    /** The reasons that persist until someone acts. */
    private static final Set<RejectReason> LASTING = EnumSet.of(
            RejectReason.WRONG_VERSION,
            RejectReason.NOT_TRUSTED,
            RejectReason.OVERSIZED_FRAME,
            RejectReason.OVERSIZED_MESSAGE,
            RejectReason.OTHER_ORDER,
            RejectReason.MERGE_FAILED,
            RejectReason.TOO_MANY_MEMBERS,
            RejectReason.TOO_MANY_STREAMS,
            RejectReason.CONTEXT_OVERFLOW,
            RejectReason.MISBEHAVED,
            RejectReason.UNDECODABLE);

    record Incident(String kind, String subject, long count, Instant last) {}

    record Failure(Member member, MemberStatus status, Instant since) {}

    /** @param origin the run that ended, as in {@link ActionArbiter#originOf} */
    record UncleanShutdown(String origin, Instant restarted) {}

    record Budget(long bytes, long limit) {}

    private final InstantSource clock;
    private final Map<List<String>, Incident> incidents = new LinkedHashMap<>();
    private final Map<Origin, Failure> failures = new LinkedHashMap<>();
    private final Map<List<Object>, Instant> equalSince = new LinkedHashMap<>(16, 0.75f, true);
    private volatile @Nullable UncleanShutdown uncleanShutdown;
    volatile @Nullable Budget budget;
    volatile @Nullable Instant joined;

    IncidentRecorder(InstantSource clock) {
        this.clock = clock;
    }

    @Override
    public synchronized void memberChanged(Member member, MemberStatus status) {
        failures.remove(member.origin());
        if (status == MemberStatus.SUSPECT || status == MemberStatus.DEAD) {
            BoundedMaps.put(failures, member.origin(), new Failure(member, status, clock.instant()), MAX_ENTRIES);
        }
    }

    @Override
    public synchronized void compared(Comparison found) {
        if (found.differsSince() == null) {
            BoundedMaps.put(equalSince, List.of(found.map(), found.peer()), since(found), MAX_COMPARISONS);
        } else {
            equalSince.remove(List.of(found.map(), found.peer()));
        }
    }

    /** Returns since when the replicas have differed, or have been equal at each comparison. */
    synchronized Instant since(Comparison found) {
        return Objects.requireNonNullElse(
                found.differsSince(), equalSince.getOrDefault(List.of(found.map(), found.peer()), found.at()));
    }

    @Override
    public void joinChanged(JoinState state) {
        joined = Objects.requireNonNullElseGet(joined, clock::instant);
    }

    @Override
    public void uncleanShutdownDetected(Origin previous) {
        uncleanShutdown = new UncleanShutdown(ActionArbiter.originOf(previous), clock.instant());
    }

    @Override
    public void deadLetterExpired(String queue) {
        record("expired", queue, 1);
    }

    @Override
    public void stateSizeChanged(long bytes, long limit) {
        budget = new Budget(bytes, limit);
    }

    @Override
    public void lost(String topic, long count) {
        record("lost", topic, count);
    }

    @Override
    public void subscriberMissed(String topic, long count) {
        record("missed", topic, count);
    }

    /** The library's own calls expect missing responders. */
    @Override
    public void requestEnded(String service, CallOutcome outcome, long nanos) {
        if (outcome == CallOutcome.NO_RESPONDER && !Trait.INTERNAL.appliesToService(service)) {
            record("unserved", service, 1);
        }
    }

    /** Omits the detail, which may quote a key. */
    @Override
    public void rejected(RejectReason reason, String detail) {
        if (LASTING.contains(reason)) {
            record("rejected", reason.name().toLowerCase(Locale.ROOT), 1);
        }
    }

    private synchronized void record(String kind, String subject, long count) {
        List<String> key = List.of(kind, subject);
        Incident before = incidents.remove(key);
        long earlier = before != null && isRecent(before.last) ? before.count : 0;
        BoundedMaps.put(incidents, key, new Incident(kind, subject, earlier + count, clock.instant()), MAX_ENTRIES);
    }

    private boolean isRecent(Instant time) {
        return time.plus(RETENTION).isAfter(clock.instant());
    }

    @Nullable UncleanShutdown uncleanShutdown() {
        UncleanShutdown found = uncleanShutdown;
        return found != null && isRecent(found.restarted) ? found : null;
    }

    synchronized List<Incident> incidents() {
        return incidents.values().stream().filter(each -> isRecent(each.last)).toList();
    }

    synchronized List<Failure> failures() {
        return failures.values().stream().filter(each -> isRecent(each.since)).toList();
    }
}
