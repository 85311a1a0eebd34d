package dev.grapevine.runtime.lease;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.lease.Claim.State;
import dev.grapevine.runtime.lease.Rivals.Entry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The replicated map of claims, with the time at which this member first saw each. A key is a name and a member, and
 * only that member writes it. The map has no time to live, because a clock that is ahead would hide a live claim.
 * Thread-safe.
 */
final class ClaimTable {

    private static final String STORE = "grapevine.leases";

    /** The prefix of the entries that keep the highest token of all that were removed. */
    private static final String FLOOR = "floor/";

    private static final long OWN_RETENTION = SECONDS.toNanos(5);
    private static final long FOREIGN_RETENTION = SECONDS.toNanos(30);
    private static final int REMOVALS_IN_FLIGHT = 64;

    private final LeaseNode node;
    private final ReplicatedMap<String, Claim> claims;
    private final Map<String, Entry> observed = new ConcurrentHashMap<>();
    private final AtomicLong versions = new AtomicLong();

    ClaimTable(LeaseNode node) {
        this.node = node;
        this.claims = node.map(STORE, Claim.CODEC, MapOptions.defaults());
    }

    /** Observes each change, and emits the prefix of its name. */
    Flux<String> changes() {
        return claims.changes().map(change -> {
            String key = change.key();
            Claim claim = change.value();
            if (claim == null) {
                observed.remove(key);
            } else {
                observe(key, claim);
            }
            return key.substring(0, key.lastIndexOf('/') + 1);
        });
    }

    /** Observing a version late, or again, only delays its expiry. */
    private Entry observe(String key, Claim claim) {
        return observed.compute(
                key,
                (same, known) -> known != null && known.claim().equals(claim)
                        ? known
                        : new Entry(key, claim, node.now().nanos(), false));
    }

    static String key(String prefix, Origin member) {
        return prefix + member.id() + "@" + member.epoch();
    }

    @Nullable Claim get(String key) {
        return claims.get(key);
    }

    Rivals rivals(String prefix, String ownKey) {
        return new Rivals(claims.startingWith(prefix).entrySet().stream()
                .filter(entry -> !entry.getKey().equals(ownKey))
                .map(entry -> observe(entry.getKey(), entry.getValue()))
                .toList());
    }

    void passOver(Entry waiting) {
        observed.replace(waiting.key(), waiting, new Entry(waiting.key(), waiting.claim(), waiting.seenAt(), true));
    }

    /** Returns the highest token that has been removed. */
    long floor() {
        return claims.startingWith(FLOOR).values().stream()
                .mapToLong(Claim::token)
                .max()
                .orElse(0);
    }

    Claim claim(State state, long token, long ticket, LeaseOptions options) {
        return new Claim(state, token, versions.incrementAndGet(), ticket, options.expiry());
    }

    Mono<Void> put(String key, Claim claim) {
        return claims.put(key, claim);
    }

    Mono<Void> put(String key, Claim claim, Replicas rule, Duration timeout) {
        return claims.put(key, claim, rule, timeout);
    }

    /** Catches up with the other members, and emits the time at which the read began. */
    Mono<Long> read(Replicas rule) {
        return Mono.defer(() -> claims.caughtUp(rule, LeaseOptions.CALL_TIMEOUT)
                .thenReturn(node.now().nanos()));
    }

    /** Removes the entries that are no longer needed, after confirming the highest of their tokens as the floor. */
    Mono<Void> sweep(Replicas rule) {
        long now = node.now().nanos();
        String owner = key("/", node.self().origin());
        Map<String, Claim> all = claims.snapshot();
        observed.keySet().removeIf(key -> !all.containsKey(key) && !claims.containsKey(key));
        List<Entry> unused = all.entrySet().stream()
                .map(entry -> observe(entry.getKey(), entry.getValue()))
                .filter(entry -> isUnused(entry, owner, now))
                .toList();
        if (unused.stream().allMatch(entry -> entry.key().startsWith(FLOOR)) && unused.size() < 2) {
            return Mono.empty();
        }
        long floor = Math.max(floor(), new Rivals(unused).highestToken());
        List<String> lowerFloors = all.keySet().stream()
                .filter(key -> key.startsWith(FLOOR) && !key.equals(FLOOR + floor))
                .toList();
        Flux<Claim> removals = Flux.fromIterable(unused)
                .filter(entry -> !entry.key().startsWith(FLOOR))
                .flatMap(this::removeIfUnchanged, REMOVALS_IN_FLIGHT);
        return put(FLOOR + floor, new Claim(State.RELEASED, floor, 0, 0, 0), rule, LeaseOptions.CALL_TIMEOUT)
                .thenMany(removals)
                .then(claims.removeAll(lowerFloors));
    }

    private static boolean isUnused(Entry entry, String ownSuffix, long now) {
        boolean isOwnRelease =
                entry.claim().state() == State.RELEASED && entry.key().endsWith(ownSuffix);
        return isOwnRelease ? now - entry.seenAt() >= OWN_RETENTION : entry.remaining(now) <= -FOREIGN_RETENTION;
    }

    private Mono<Claim> removeIfUnchanged(Entry entry) {
        return claims.update(entry.key(), claim -> entry.claim().equals(claim) ? null : claim);
    }
}
