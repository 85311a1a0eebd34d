package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.PermitExcess.Grant;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Takes permits of limits that never refill, so that a verdict's remainder numbers its permit. Keys take turns at a token
 * bucket, a window and a store. Each is hot for some seconds, so that an excused loss does not hide later ones.
 */
@NullMarked
final class RateLimitWorkload extends Workload {

    static final String PROMISE = "a permit is granted once";

    private static final int PERMITS = 2_000;
    private static final Duration PERIOD = Duration.ofDays(3_650);
    private static final int HOT_KEYS = 4;
    private static final int KEYS = 24;
    private static final long KEY_INTERVAL = 3_000;

    /** A call's deadline, and the lateness of a timer. */
    private static final long DEADLINE = 1_010;

    /** The time between two permits of the limit for which callers wait. */
    private static final long PACE = 200;

    private record Permit(int key, long number) {}

    private record Reset(int key, Grant call) {}

    private final PermitExcess excess;
    private final Map<Permit, List<Grant>> grants = new HashMap<>();

    /** For each key, the most permits that its calls can have taken. */
    private final Map<Integer, Integer> charges = new HashMap<>();

    private final List<Reset> resets = new ArrayList<>();
    private int resetKeys;
    private @Nullable Grant lastPaced;

    RateLimitWorkload(SwarmRun run) {
        super(run, Column.LIMITER);
        excess = new PermitExcess(run);
    }

    @Override
    void start(Instance instance) {
        limiter(instance, 0);
        limiter(instance, 1);
        store(instance);
        paced(instance);
    }

    private static RateLimiter paced(Instance instance) {
        return instance.node.rateLimiter(
                "paced", RateLimit.of(1, Duration.ofMillis(PACE)).withBurst(1));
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
        if (Pacing.skips(run, instance, random)) {
            return;
        }
        take(instance, recentKey(random.nextInt(KEYS)));
        Mono.defer(() -> instance.delay(random.nextInt(300)))
                .filter(due -> instance.makesCalls)
                .doOnNext(due -> take(instance, recentKey(random.nextInt(HOT_KEYS))))
                .repeat(3)
                .subscribe(null, run::fail);
        switch (random.nextInt(6)) {
            case 0 -> takeAndReset(instance, random);
            case 1 -> acquire(instance);
            default -> {
                if (!resets.isEmpty()) {
                    checkReset(instance, resets.get(resets.size() - 1 - random.nextInt(Math.min(resets.size(), 8))));
                }
            }
        }
    }

    private int recentKey(int age) {
        return (int) (now() / KEY_INTERVAL) + KEYS - age;
    }

    private void take(Instance caller, int key) {
        long began = now();
        charges.merge(key, 2, Integer::sum);
        Mono<Long> number = key % 3 == 2
                ? store(caller).execute("key" + key, new byte[0]).map(reply -> ByteBuffer.wrap(reply)
                        .getLong())
                : limiter(caller, key).tryAcquire("key" + key).map(verdict -> PERMITS - verdict.remaining());
        callLocal(
                caller,
                "a limiter's call",
                PROMPT,
                number.doOnNext(taken -> check(new Permit(key, taken), new Grant(caller, began, now()))));
    }

    private void check(Permit permit, Grant grant) {
        List<Grant> all = grants.computeIfAbsent(permit, first -> new ArrayList<>());
        all.add(grant);
        audit.check(
                "a limiter answers by its deadline",
                grant.at() - grant.began() <= DEADLINE,
                () -> grant + " took too long",
                unless("its caller was paused or starved", () -> grant.caller().pausedUntil + PROMPT >= grant.began()));
        audit.check(PROMISE, all.size() == 1, () -> permit + " went to " + all, excess.waivers(all));
        int charged = charges.merge(permit.key, excess.faultsMet(grant) - 1, Integer::sum);
        audit.check(
                "a call takes one permit, and one more for each fault that it meets",
                permit.number <= charged,
                () -> permit + " went to " + grant + " after charges of " + charged);
    }

    private void acquire(Instance caller) {
        long began = now();
        Mono<Void> permit = paced(caller).acquire("smtp").doOnSuccess(free -> {
            Grant grant = new Grant(caller, began, now());
            Grant last = lastPaced;
            lastPaced = grant;
            if (last != null) {
                audit.check(
                        "waiting callers keep the rate",
                        grant.at() - last.at() >= PACE - 30,
                        () -> last + " and " + grant,
                        unless(
                                "a fault delayed the first, or two members decided",
                                () -> !timeline.isHealthy(last.caller(), last.began())
                                        || excess.maySeeOtherCopy(last, grant)),
                        Audit.upTo(
                                "a handover delayed the first",
                                () -> grant.at() - last.began() >= PACE - 30
                                        && timeline.instances.stream()
                                                .anyMatch(gone ->
                                                        gone.leftAt <= last.at() && last.began() <= gone.exitedAt)));
            }
        });
        callLocal(caller, "acquire", PROMPT + 2 * PACE * plan.members(), permit);
    }

    private void takeAndReset(Instance caller, SimulationRandom random) {
        int key = 3 * resetKeys++ + random.nextInt(2);
        RateLimiter limiter = limiter(caller, key);
        long began = now();
        callLocal(
                caller,
                "a reset",
                PROMPT + 3_000,
                limiter.tryAcquire("reset" + key, PERMITS)
                        .then(caller.delay(random.nextInt(3_000)))
                        .filter(due -> caller.makesCalls)
                        .flatMap(due -> limiter.reset("reset" + key).thenReturn(due))
                        .filter(done -> caller.makesCalls)
                        .doOnNext(done -> resets.add(new Reset(key, new Grant(caller, began, now())))));
    }

    private void checkReset(Instance caller, Reset reset) {
        long began = now();
        callLocal(
                caller,
                "a peek",
                PROMPT,
                limiter(caller, reset.key)
                        .peek("reset" + reset.key)
                        .doOnNext(verdict -> audit.check(
                                "a reset stays done",
                                verdict.remaining() == PERMITS,
                                () -> caller + " at " + now() + " saw " + verdict + " after " + reset,
                                unless(
                                        "a fault kept it from a copy",
                                        () -> excess.mayMissReset(reset.call, new Grant(caller, began, now()))))));
    }

    /** Idle keys show a loss only at their next call. */
    @Override
    void verify() {
        List<Instance> serving = timeline.servingSince(now());
        charges.keySet().stream().sorted().toList().forEach(key -> take(serving.get(key % serving.size()), key));
        resets.forEach(reset -> checkReset(serving.get(reset.key % serving.size()), reset));
        run.cluster.advance(Duration.ofMillis(PROMPT));
    }
}
