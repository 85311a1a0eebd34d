package dev.grapevine.spring.console;

import static java.util.Comparator.comparing;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.spring.console.IncidentRecorder.Failure;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Builds the answer to one poll of the page: the members with their reports, and the stores, queues and locks.
 *
 * <p>It reads immutable snapshots on the calling thread, and so does not delay the node's event loop. Every list has a
 * limit, so an answer stays small in a large cluster. The page derives most problems from these facts. Only lagging
 * replicas and troubled queues are selected here, because the page does not receive all of them.
 */
final class StatusReader {

    private static final int MAX_PROBLEMS = 10;

    /** Outlasts the restart of a queue's only worker. */
    private static final int UNSERVED_SECONDS = 10;

    /** A busy queue always has some jobs in their first backoff. */
    private static final int MANY_RETRYING = 1_000;

    /** Beyond so many jobs, a poll does not scan a queue to tell the waiting jobs from the running ones. */
    private static final int MAX_SCANNED_JOBS = 10_000;

    /** The limit of a queue with the default capacity. */
    private static final long QUEUE_BYTES =
            Math.min(QueueOptions.defaults().capacityBytes(), SystemEnvironment.maxJobBytes() / 10 * 9);

    /** An epoch is the time of the start in milliseconds, unless the application has chosen a counter. */
    private static final long MIN_START_MILLIS = 1_000_000_000_000L;

    /** The lists of problems do not depend on the filter. */
    record Status(
            String cluster,
            String self,
            Instant now,
            boolean canAct,
            @Nullable Quorum quorum,
            int memberCount,
            List<MemberRow> members,
            Page<StoreRow> stores,
            Page<QueueRow> queues,
            Page<LockRow> locks,
            Page<Agreement> lagging,
            Page<QueueRow> troubled) {}

    /** @param silent whether the member has the console, but did not answer in time */
    record MemberRow(
            String id,
            String origin,
            String name,
            String address,
            MemberStatus status,
            @Nullable Instant since,
            @Nullable Instant started,
            @Nullable Link link,
            boolean silent,
            @Nullable JsonNode report) {}

    record Link(LinkState state, @Nullable Double roundTripMillis, long backlogBytes) {}

    record StoreRow(String name, String type, long entries, long bytes, List<Agreement> peers) {}

    record Agreement(String store, String peer, Instant at, long missing, Instant since) {}

    record QueueRow(
            String name,
            Map<String, Long> jobs,
            long bytes,
            @Nullable Instant waitingSince,
            int workers,
            Set<String> problems) {}

    record LockRow(String name, @Nullable String holder, Instant since, long ageSeconds) {}

    private final Grapevine node;
    private final InstanceReporter reporter;
    private final InstantSource clock;

    StatusReader(InstanceReporter reporter, InstantSource clock) {
        this.node = reporter.node;
        this.reporter = reporter;
        this.clock = clock;
    }

    Status read(boolean canAct, String filter, @Nullable Integer limit) {
        List<MemberRow> members = members();
        Instant now = clock.instant();
        List<Comparison> comparisons = node.latestComparisons();
        List<Comparison> lagging = comparisons.stream() // one comparison alone may have met a write in flight
                .filter(each -> each.differsSince() != null
                        && exceeds(each.differsSince(), each.at(), Threshold.REPLICA_LAG_SECONDS))
                .sorted(comparing(Comparison::map))
                .toList();
        Map<String, List<Agreement>> peers =
                comparisons.stream().map(this::agreement).collect(Collectors.groupingBy(Agreement::store));
        List<StoreStats> stores = matching(node.storeStats(), StoreStats::name, filter);
        stores.sort(comparing(StoreStats::bytes).reversed());
        List<QueueStats> queues = node.queueStats();
        List<QueueRow> troubled = queues.stream()
                .map(queue -> row(queue, now))
                .filter(queue -> !queue.problems.isEmpty())
                .toList();
        return new Status(
                node.cluster(),
                node.self().id().toString(),
                now,
                canAct,
                quorum(canAct),
                node.members().size(),
                members,
                Page.of(
                        stores,
                        0,
                        limit,
                        store -> new StoreRow(
                                store.name(),
                                store.type(),
                                store.entries(),
                                store.bytes(),
                                peers.getOrDefault(store.name(), List.of()))),
                Page.of(matching(queues, QueueStats::queue, filter), 0, limit, queue -> row(queue, now)),
                locks(filter, 0, limit),
                Page.of(lagging, 0, MAX_PROBLEMS, this::agreement),
                Page.of(troubled, 0, MAX_PROBLEMS, queue -> queue));
    }

    /** Looking at a healthy cluster does not make it track its voters. Once a member fails, the buttons depend on them. */
    private @Nullable Quorum quorum(boolean canAct) {
        if (canAct
                && (node.currentHealth().isolated()
                        || !reporter.recorder.failures().isEmpty())) {
            node.currentQuorum();
        }
        return node.trackedQuorum().orElse(null);
    }

    Page<LockRow> locks(String filter, @Nullable Integer offset, @Nullable Integer limit) {
        long now = clock.instant().getEpochSecond();
        return Page.of(
                matching(node.heldLeases(), lease -> lease.name(), filter),
                offset,
                limit,
                lease -> new LockRow(
                        lease.name(),
                        lease.holder().map(Member::name).orElse(null),
                        lease.since(),
                        Math.max(0, now - lease.since().getEpochSecond())));
    }

    private static <T> List<T> matching(List<T> all, Function<T, String> name, String filter) {
        String part = filter.strip().toLowerCase(Locale.ROOT);
        List<T> found = new ArrayList<>(all);
        found.removeIf(each -> !name.apply(each).toLowerCase(Locale.ROOT).contains(part));
        return found;
    }

    /** Returns this member, its linked peers, further members up to the limit, and the dead that have no successor. */
    private List<MemberRow> members() {
        Member self = node.self();
        Map<MemberId, LinkStatus> links = new HashMap<>();
        node.links().forEach(link -> links.put(link.peer().id(), link));
        List<Member> present = new ArrayList<>(node.members());
        present.removeIf(member -> member.id().equals(self.id()));
        present.sort(comparing(member -> !links.containsKey(member.id())));
        present.add(0, self);
        List<Member> shown =
                new ArrayList<>(present.subList(0, Math.min(present.size(), InstanceReporter.MAX_MEMBERS)));
        Map<MemberId, JsonNode> reports = reporter.collect(shown.stream()
                        .filter(member -> links.containsKey(member.id()))
                        .toList())
                .toFuture()
                .join();
        Map<Origin, Failure> failures = new HashMap<>();
        List<Failure> recent = reporter.recorder.failures();
        recent.forEach(failure -> failures.put(failure.member().origin(), failure));
        shown.addAll(lost(recent, present));
        return shown.stream()
                .sorted(comparing(Member::name).thenComparing(Member::origin))
                .map(member ->
                        row(member, failures.get(member.origin()), links.get(member.id()), reports.get(member.id())))
                .toList();
    }

    /** Returns the members that were recently declared dead, and have no successor. They may only be cut off. */
    List<Member> lostMembers() {
        return lost(reporter.recorder.failures(), node.members());
    }

    private static List<Member> lost(List<Failure> failures, List<Member> present) {
        List<Member> lost = new ArrayList<>();
        for (Failure failure : failures) {
            Member failed = failure.member();
            if (failure.status() == MemberStatus.DEAD
                    && present.stream().noneMatch(member -> succeeds(member, failed))) {
                lost.removeIf(earlier -> succeeds(failed, earlier));
                lost.add(failed);
            }
        }
        return lost;
    }

    private static boolean succeeds(Member member, Member failed) {
        return member.id().equals(failed.id()) || member.address().equals(failed.address());
    }

    private static MemberRow row(
            Member member, @Nullable Failure failure, @Nullable LinkStatus link, @Nullable JsonNode report) {
        return new MemberRow(
                member.id().toString(),
                ActionArbiter.originOf(member),
                member.name(),
                member.address().toString(),
                failure == null ? MemberStatus.ALIVE : failure.status(),
                failure == null ? null : failure.since(),
                member.origin().epoch() < MIN_START_MILLIS
                        ? null
                        : Instant.ofEpochMilli(member.origin().epoch()),
                link == null
                        ? null
                        : new Link(
                                link.state(),
                                link.roundTrip()
                                        .map(time -> time.toNanos() / 1e6)
                                        .orElse(null),
                                link.backlogBytes()),
                report != null && report.isNull(),
                report);
    }

    private Agreement agreement(Comparison found) {
        long missing = found.missingHere() + found.missingThere();
        return new Agreement(
                found.map(), found.peer().id().toString(), found.at(), missing, reporter.recorder.since(found));
    }

    private QueueRow row(QueueStats queue, Instant now) {
        Map<String, Long> jobs = Map.of(
                "waiting", queue.waiting() - queue.running(),
                "running", queue.running(),
                "delayed", queue.delayed(),
                "retrying", queue.retrying(),
                "failing", queue.failing(),
                "dead", queue.dead());
        int workers = node.queueAdmin(queue.queue()).workers().size();
        long age = Duration.between(queue.waitingSince().orElse(now), now).toSeconds();
        Map<String, Boolean> problems = new TreeMap<>(Map.of(
                "dead",
                queue.dead() > 0,
                "failing",
                queue.failing() > 0 || queue.retrying() >= MANY_RETRYING,
                "unserved",
                workers == 0 && age > UNSERVED_SECONDS,
                "overdue",
                workers > 0 && isOverdue(queue, now),
                "large",
                queue.bytes() > Threshold.QUEUE_SHARE.value * QUEUE_BYTES));
        problems.values().removeIf(isPresent -> !isPresent);
        return new QueueRow(
                queue.queue(), jobs, queue.bytes(), queue.waitingSince().orElse(null), workers, problems.keySet());
    }

    /** A running job is not overdue, however long it takes. Its timeout ends one that hangs. */
    private boolean isOverdue(QueueStats queue, Instant now) {
        if (queue.waiting() <= queue.running()
                || !exceeds(queue.waitingSince().orElse(now), now, Threshold.JOB_DUE_SECONDS)) {
            return false;
        } else if (queue.waiting() + queue.delayed() + queue.retrying() + queue.dead() > MAX_SCANNED_JOBS) {
            return true;
        }
        List<JobInfo> waiting = node.queueAdmin(queue.queue())
                .jobs(JobInfo.State.WAITING)
                .toFuture()
                .join();
        return !waiting.isEmpty() && exceeds(waiting.get(0).time(), now, Threshold.JOB_DUE_SECONDS);
    }

    private static boolean exceeds(Instant from, Instant to, Threshold seconds) {
        return Duration.between(from, to).toSeconds() > seconds.value;
    }
}
