package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * Takes permits of limits that never refill, so that a verdict's remainder numbers its permit. A number may be granted
 * twice if a member failed just after its first grant, and once more for each instance that is starved or has a bad
 * link. Keys take turns at a token bucket, a window and a store.
 */
@NullMarked
final class RateLimitWorkload extends Workload {

    static final String PROMISE = "a permit is granted once";

    private static final int PERMITS = 2_000;
    private static final Duration PERIOD = Duration.ofDays(3_650);
    private static final int HOT_KEYS = 3;
    private static final int KEYS = 24;

    /** The interval of the copies, and a round trip. */
    private static final long LAG = 40;

    /** The time in which the others notice a silent end, and restore the second copies. */
    private static final long DETECTION = 12_000;

    /** A call's deadline, and the lateness of a timer. */
    private static final long DEADLINE = 1_010;

    private record Grant(Instance caller, long began, long at) {}

    private record Permit(int key, long number) {}

    private record Reset(int key, Grant call) {}

    private final Map<Permit, Grant> grants = new HashMap<>();
    private final Map<Permit, Long> firstGrants = new HashMap<>();
    private final Map<Permit, Integer> repeats = new HashMap<>();
    private final int[] calls = new int[KEYS];
    private final List<Reset> resets = new ArrayList<>();
    private int lastKey = KEYS;

    RateLimitWorkload(SwarmRun run) {
        super(run, Column.LIMITER);
    }

    @Override
    void start(Instance instance) {
        limiter(instance, 0);
        limiter(instance, 1);
        store(instance);
    }

    private static RateLimiter limiter(Instance instance, int key) {
        return instance.node.rateLimiter(
                "api", key % 3 == 0 ? RateLimit.of(PERMITS, PERIOD) : RateLimit.perWindow(PERMITS, PERIOD));
    }

    private static BucketStore store(Instance instance) {
        return instance.node.bucketStore("counter", (bucket, command) -> {
            byte[] state = bucket.state();
            long count = state == null ? 1 : ByteBuffer.wrap(state).getLong() + 1;
            byte[] next = ByteBuffer.allocate(Long.BYTES).putLong(count).array();
            bucket.set(next, Duration.ofDays(count).toNanos());
            return next;
        });
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        take(instance, random.nextInt(KEYS));
        Mono.defer(() -> instance.delay(random.nextInt(300)))
                .filter(due -> instance.makesCalls)
                .doOnNext(due -> take(instance, random.nextInt(HOT_KEYS)))
                .repeat(5)
                .subscribe(null, run::fail);
        if (random.nextInt(4) == 0) {
            takeAndReset(instance, random);
        }
        if (!resets.isEmpty()) {
            checkReset(instance, resets.get(random.nextInt(resets.size())));
        }
    }

    private void take(Instance caller, int key) {
        long began = now();
        calls[key]++;
        Mono<Long> number = key % 3 == 2
                ? store(caller).execute("key" + key, new byte[0]).map(reply -> ByteBuffer.wrap(reply)
                        .getLong())
                : limiter(caller, key).tryAcquire("key" + key).map(verdict -> PERMITS - verdict.remaining());
        call(
                caller,
                "a limiter's call",
                PROMPT,
                number.doOnNext(taken -> check(new Permit(key, taken), new Grant(caller, began, now()))));
    }

    private void check(Permit permit, Grant grant) {
        Grant earlier = grants.put(permit, grant);
        Grant first = earlier == null ? grant : earlier;
        long since = Math.min(first.began, grant.began);
        long firstSince = firstGrants.merge(permit, since, Math::min);
        int repeated = repeats.merge(permit, earlier == null ? 0 : 1, Integer::sum);
        audit.check(
                "a limiter answers by its deadline",
                grant.at - grant.began <= DEADLINE,
                () -> grant + " took too long",
                unless("its caller was paused or starved", () -> grant.caller.pauses.entrySet().stream()
                        .anyMatch(pause -> pause.getKey() <= grant.at && grant.began <= pause.getValue() + LAG)));
        audit.check(
                PROMISE,
                earlier == null,
                () -> permit + " went to " + first + " and to " + grant + ", in repetition " + repeated,
                unless("a member failed just after the grant", () -> failedJustAfter(first) || failedJustAfter(grant)),
                unless("a broken link", () -> timeline.hadBrokenLinkSince(since)),
                unless("once for each slow instance", () -> repeated <= maxRepeatsSince(firstSince)),
                unless(
                        "a pause in partial-view mode",
                        () -> run.hasPartialViews() && timeline.had(Fault.Kind.PAUSE, since)),
                unless("gossip had yet to spread a new limiter", () -> wasNew(first) && wasNew(grant)),
                unless("its caller was rejoining", () -> wasRejoining(first) || wasRejoining(grant)),
                unless("its caller had slept through a start", () -> hadMissedStart(first) || hadMissedStart(grant)),
                unlessBothCopiesFailedSince(since),
                unless("its caller was stopping", () -> !first.caller.makesCalls || !grant.caller.makesCalls));
        audit.check(
                "a call takes one permit",
                permit.number <= calls[permit.key],
                () -> permit + " went to " + grant + " after " + calls[permit.key] + " calls",
                timeline.unlessFaultSince(0));
    }

    /** A change of members makes a slow instance hand over its copy, after which it can start a full bucket again. */
    private long maxRepeatsSince(long since) {
        long changes = timeline.instances.stream()
                .flatMap(instance -> Stream.of(instance.readyAt, instance.leftAt))
                .filter(at -> since - PROMPT <= at && at <= now())
                .count();
        return timeline.slowInstancesSince(since) * (1 + changes);
    }

    /** The reply of a paused owner can still be on its way, so the failure may precede the end of the call. */
    private boolean failedJustAfter(Grant grant) {
        return downtimes().stream().anyMatch(down -> grant.began <= down.from && down.from <= grant.at + LAG);
    }

    /** In partial-view mode, a member learns of the limiters beyond its neighbours by gossip. */
    private boolean wasNew(Grant grant) {
        return run.hasPartialViews()
                && timeline.instances.stream()
                        .anyMatch(other -> other.readyAt <= grant.at && grant.at - other.readyAt < 200);
    }

    /** A member that was declared dead in a long pause may need more than a second to link to a peer again. */
    private static boolean wasRejoining(Grant grant) {
        return grant.at - grant.began >= 1_000
                && grant.caller.pauses.entrySet().stream()
                        .anyMatch(pause -> pause.getValue() - pause.getKey() > 5_000
                                && Math.abs(grant.began - pause.getValue()) < PROMPT);
    }

    /** Until it has met the new instance, a member that wakes may decide that one's keys too. */
    private boolean hadMissedStart(Grant grant) {
        return grant.caller.pauses.entrySet().stream()
                .filter(pause -> pause.getValue() <= grant.at && grant.began < pause.getValue() + 1_000)
                .anyMatch(pause -> timeline.instances.stream()
                        .anyMatch(other -> pause.getKey() < other.readyAt && other.readyAt <= pause.getValue()));
    }

    private void takeAndReset(Instance caller, SimulationRandom random) {
        int key = lastKey += 3 - random.nextInt(2);
        RateLimiter limiter = limiter(caller, key);
        long began = now();
        call(
                caller,
                "a reset",
                PROMPT + 3_000,
                limiter.tryAcquire("key" + key, PERMITS)
                        .then(caller.delay(random.nextInt(3_000)))
                        .filter(due -> caller.makesCalls)
                        .flatMap(due -> limiter.reset("key" + key).thenReturn(due))
                        .filter(done -> caller.makesCalls)
                        .doOnNext(done -> resets.add(new Reset(key, new Grant(caller, began, now())))));
    }

    private void checkReset(Instance caller, Reset reset) {
        call(
                caller,
                "a peek",
                PROMPT,
                limiter(caller, reset.key)
                        .peek("key" + reset.key)
                        .doOnNext(verdict -> audit.check(
                                "a reset stays done",
                                verdict.remaining() == PERMITS,
                                () -> caller + " at " + now() + " saw " + verdict + " after " + reset,
                                unless(
                                        "a network fault, then or now",
                                        () -> timeline.hadNetworkFault(reset.call.began, reset.call.at)
                                                || timeline.hadNetworkFault(now(), now())),
                                unlessBothCopiesFailedSince(reset.call.began),
                                unless("its caller was stopping", () -> !caller.makesCalls))));
    }

    private record Downtime(Instance instance, long from, long to) {}

    private List<Downtime> downtimes() {
        List<Downtime> downtimes = new ArrayList<>();
        for (Instance instance : timeline.instances) {
            if (instance.wasKilled) {
                downtimes.add(new Downtime(instance, instance.exitedAt, instance.exitedAt + DETECTION));
            }
            instance.pauses.forEach((from, to) -> downtimes.add(new Downtime(instance, from, to + PROMPT)));
        }
        return downtimes;
    }

    /** Also applies if an instance failed or left while no other one served. */
    private Waiver unlessBothCopiesFailedSince(long since) {
        return unless("both copies failed", () -> {
            List<Downtime> downtimes =
                    downtimes().stream().filter(down -> down.to >= since).toList();
            return downtimes.stream().anyMatch(one -> downtimes.stream()
                            .anyMatch(other -> !one.instance.equals(other.instance)
                                    && one.from <= other.to
                                    && other.from <= one.to))
                    || timeline.instances.stream()
                            .filter(gone -> gone.leftAt <= now() && gone.exitedAt >= since)
                            .anyMatch(gone -> !hasSuccessor(gone, downtimes));
        });
    }

    private boolean hasSuccessor(Instance gone, List<Downtime> downtimes) {
        long end = Math.min(gone.exitedAt, now());
        return timeline.instances.stream()
                .filter(other -> other.served(gone.leftAt - (gone.wasKilled ? PROMPT : 0), end))
                .anyMatch(other -> downtimes.stream()
                        .noneMatch(down -> down.instance.equals(other) && down.from <= end && gone.leftAt <= down.to));
    }

    /** Idle keys show a loss only at their next call. */
    @Override
    void verify() {
        List<Instance> serving = timeline.servingSince(now());
        for (int key = 0; key < KEYS; key++) {
            take(serving.get(key % serving.size()), key);
        }
        resets.forEach(reset -> checkReset(serving.get(reset.key % serving.size()), reset));
        run.cluster.advance(Duration.ofMillis(PROMPT));
    }
}
