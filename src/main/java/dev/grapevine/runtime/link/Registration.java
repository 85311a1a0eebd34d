package dev.grapevine.runtime.link;

import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Address;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A node's entry in a {@link SeedRegistry}, and what the node last read there. Confined to the event loop.
 *
 * <p>Expired entries are never dialled: their addresses may now belong to another deployment, or come from a copy of
 * its database. But after an outage of the registry, the entries of running members have expired too. So the node
 * neither removes them nor concludes that it is alone until their owners have had the time to renew them.
 * Nor is it alone while an entry is being renewed by a member that it cannot reach, or while its own may be
 * that of another instance ({@link AddressClaim}).
 */
public final class Registration {

    private static final Logger log = LoggerFactory.getLogger(Registration.class);

    private static final Duration MAX_AGE = Duration.ofMinutes(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(SeedProvider.PATIENCE_SECONDS);

    /** Longer than the interval between two lookups of a running member. */
    static final long RENEWAL_NANOS = Duration.ofSeconds(15).toNanos();

    private static final long WARNING_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int REMOVALS_PER_ROUND = 32;

    private final SeedRegistry registry;
    private final String cluster;
    private final Address self;
    private final String node;
    private final Scheduler eventLoop;
    private final Scheduler thread;
    private final Predicate<Address> isMember;
    private final BooleanSupplier isReady;
    private final AddressClaim claim = new AddressClaim();

    private List<String> addresses = List.of();
    private List<String> malformed = List.of();
    private List<Address> unreached = List.of();
    private List<String> lapsed = List.of();
    private boolean awaitsRenewals;
    private boolean hasFailed;
    private boolean hasBegun;
    private boolean isOutageLogged;

    /** Since when all registrations have succeeded; null if the latest has not. */
    private @Nullable Long availableSince;

    private @Nullable Long warnedAt;

    /**
     * Creates a registration that has not been written yet.
     *
     * @param node the prefix of log lines
     * @param thread runs the calls of the registry, which may block; disposed by {@link #end()}
     */
    public Registration(
            SeedRegistry registry,
            String cluster,
            Address self,
            String node,
            Scheduler eventLoop,
            Scheduler thread,
            Predicate<Address> isMember,
            BooleanSupplier isReady) {
        this.isReady = isReady;
        this.isMember = isMember;
        this.registry = registry;
        this.cluster = cluster;
        this.self = self;
        this.node = node;
        this.eventLoop = eventLoop;
        this.thread = thread;
    }

    /** Reads the addresses that were current at the latest registration, for a node that has none of its own yet. */
    public static Mono<List<String>> peek(SeedRegistry registry, String cluster) {
        return Mono.defer(() -> registry.entries(cluster))
                .filter(times -> !times.isEmpty())
                .map(times -> {
                    List<String> current = new ArrayList<>();
                    ages(times, Collections.max(times.values())).forEach((text, age) -> {
                        if (age.compareTo(MAX_AGE) <= 0 && parse(text) != null) {
                            current.add(text);
                        }
                    });
                    return current;
                });
    }

    /** Returns the addresses of the last successful read. */
    List<String> addresses() {
        return addresses;
    }

    /** Returns whether the entry with one of the {@link #addresses} is no longer renewed. */
    boolean hasLapsed(String address) {
        return lapsed.contains(address);
    }

    /** Returns whether the {@link #addresses} include those of all running members. */
    boolean showsWhoRuns() {
        return isAvailable() && !awaitsRenewals;
    }

    boolean isExact() {
        return registry.isExact();
    }

    boolean isAvailable() {
        return availableSince != null;
    }

    /** Returns whether members may be running that a starting node has not met, and logs those that are known to. */
    boolean isInconclusive() {
        if (!unreached.isEmpty()
                && availableSince != null
                && eventLoop.now(TimeUnit.NANOSECONDS) - availableSince >= RENEWAL_NANOS) {
            warn(
                    "instances are registered and running, but not reachable; a starting node stays unready meanwhile",
                    unreached.toString());
        }
        return !showsWhoRuns() || !unreached.isEmpty() || claim.isContested();
    }

    /** Returns why the node must not start a cluster, or null. */
    @Nullable String conflict() {
        return claim.isDuplicate() && !isReady.getAsBoolean()
                ? "Another running instance has registered the same address, " + self + ". Set advertise"
                        + " (grapevine.advertise) on each instance to an address at which the others reach it"
                : null;
    }

    /** Renews the entry and reads the others. Always completes. */
    Mono<Void> renew() {
        hasBegun = true;
        Mono<Map<String, Duration>> register =
                call(() -> registry.register(cluster, self).single());
        return (isReady.getAsBoolean() ? register : unlessContested(register))
                .map(this::accept)
                .doOnError(error -> {
                    availableSince = null;
                    hasFailed = true;
                    claim.wrote(null);
                    isOutageLogged |= warn(
                            "the seed registry is unavailable; a starting node stays unready meanwhile",
                            describe(error));
                })
                .onErrorComplete()
                .filter(expired -> !expired.isEmpty())
                .flatMap(this::remove);
    }

    private Mono<Map<String, Duration>> unlessContested(Mono<Map<String, Duration>> register) {
        Mono<Map<String, Instant>> read = call(() -> registry.entries(cluster));
        return read.flatMap(times -> {
                    Instant own = times.get(self.toString());
                    boolean wasDuplicate = claim.isDuplicate();
                    boolean mayRenew = claim.mayRenew(own, eventLoop.now(TimeUnit.NANOSECONDS));
                    if (!wasDuplicate && conflict() != null) {
                        log.error("{}: {}", node, conflict());
                    }
                    return mayRenew || own == null
                            ? register.delayUntil(
                                    ages -> read.doOnNext(after -> claim.wrote(after.get(self.toString()))))
                            : Mono.just(ages(times, own));
                })
                .switchIfEmpty(register);
    }

    private static Map<String, Duration> ages(Map<String, Instant> times, Instant now) {
        Map<String, Duration> ages = new TreeMap<>();
        times.forEach((address, renewed) -> ages.put(address, Duration.between(renewed, now)));
        return ages;
    }

    /** Returns the entries to remove. */
    private List<Address> accept(Map<String, Duration> entries) {
        long now = eventLoop.now(TimeUnit.NANOSECONDS);
        if (availableSince == null) {
            availableSince = now;
            if (isOutageLogged) {
                isOutageLogged = false;
                log.info("{}: the seed registry is available again", node);
            }
        }
        List<String> current = new ArrayList<>();
        List<String> invalid = new ArrayList<>();
        List<Address> expired = new ArrayList<>();
        List<Address> renewed = new ArrayList<>();
        List<String> overdue = new ArrayList<>();
        new TreeMap<>(entries).forEach((text, age) -> {
            Address address = parse(text);
            if (address == null) {
                invalid.add(text);
            } else if (isExact()) {
                current.add(text); // its process runs, even if a debugger keeps it from renewing
            } else if (age.abs().compareTo(MAX_AGE) > 0) { // negative after the registry's clock was set back
                expired.add(address);
            } else {
                current.add(text);
                if (age.toNanos() >= RENEWAL_NANOS) {
                    overdue.add(text);
                } else if (age.abs().toNanos() < RENEWAL_NANOS && !address.equals(self)) {
                    renewed.add(address);
                }
            }
        });
        if (!malformed.containsAll(invalid)) {
            log.warn(
                    "{}: ignoring {} entries of the seed registry that are not host:port, such as '{}'",
                    node,
                    invalid.size(),
                    LogSanitizer.sanitize(invalid.get(0)));
        }
        addresses = current;
        malformed = invalid;
        unreached = renewed.stream().filter(isMember.negate()).toList();
        boolean isSettled = now - availableSince >= RENEWAL_NANOS;
        lapsed = isSettled || !hasFailed ? overdue : List.of();
        awaitsRenewals = !isSettled && !expired.isEmpty();
        return isSettled ? expired : List.of();
    }

    private static @Nullable Address parse(String text) {
        try {
            Address address = Address.parse(text, 0);
            return address.port() != 0
                            && LogSanitizer.sanitize(address.toString()).equals(text)
                    ? address
                    : null;
        } catch (IllegalArgumentException invalid) {
            return null;
        }
    }

    private Mono<Void> remove(List<Address> expired) {
        return Flux.fromIterable(expired)
                .take(REMOVALS_PER_ROUND)
                .concatMap(address -> call(() -> registry.remove(cluster, address)))
                .take(TIMEOUT, eventLoop) // the next renewal must not be late
                .doOnError(error -> warn("failed to remove expired entries from the seed registry", describe(error)))
                .onErrorComplete()
                .then();
    }

    /** Removes the node's entry, unless it may be another's. Subscribe after the renewals have ended. Always completes. */
    public Mono<Void> end() {
        return Mono.defer(() -> hasBegun && (isReady.getAsBoolean() || !claim.isContested())
                        ? call(() -> registry.remove(cluster, self))
                        : Mono.empty())
                .doOnError(error -> log.warn(
                        "{}: failed to remove this member from the seed registry, where it expires in a minute: {}",
                        node,
                        describe(error)))
                .onErrorComplete()
                .doOnTerminate(() -> thread.schedule(thread::dispose)); // interrupts no call of the registry
    }

    /** Passes a failure as a value, because Reactor would log one that arrives after the timeout. */
    private <T> Mono<T> call(Supplier<Mono<T>> operation) {
        return Mono.defer(operation)
                .materialize()
                .subscribeOn(thread)
                .timeout(TIMEOUT, eventLoop)
                .publishOn(eventLoop)
                .dematerialize();
    }

    /** Returns false if it is too early for another warning. */
    private boolean warn(String problem, String detail) {
        long now = eventLoop.now(TimeUnit.NANOSECONDS);
        if (warnedAt != null && now - warnedAt < WARNING_NANOS) {
            return false;
        }
        warnedAt = now;
        log.warn("{}: {}: {}", node, problem, detail);
        return true;
    }

    private static String describe(Throwable error) {
        return error instanceof TimeoutException
                ? "no answer within " + TIMEOUT.toSeconds() + " s"
                : LogSanitizer.sanitize(error.toString());
    }
}
