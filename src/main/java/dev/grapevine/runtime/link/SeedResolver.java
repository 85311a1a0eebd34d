package dev.grapevine.runtime.link;

import dev.grapevine.discovery.Seed;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.SeedListing;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.UnknownNames;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Periodically queries the seed provider and registry, resolves each seed to all its addresses, and emits changes to the core for as
 * long as the node runs. A failed lookup is retried, and its last result stays in use meanwhile. Confined to the event
 * loop.
 */
public final class SeedResolver {

    private static final Logger log = LoggerFactory.getLogger(SeedResolver.class);

    /** The maximum number of addresses passed to the core. Further ones are ignored, which is logged. */
    static final int MAX_ADDRESSES = 256;

    /** The hosts of a service are resolved concurrently, so that one slow lookup does not delay all others. */
    private static final int LOOKUP_CONCURRENCY = 16;

    static final Pattern LITERAL = Pattern.compile("[0-9.]+|.*:.*");

    private static final String PROVIDER = "the seed provider";
    private static final String REGISTRY = "the seed registry";

    private static final Duration TIMEOUT = Duration.ofSeconds(SeedProvider.PATIENCE_SECONDS);

    /** Resolvers report their own timeout, which is 1 s or more, with the same exception as an unknown name. */
    private static final Duration RESOLVER_TIMEOUT = Duration.ofMillis(900);

    /** Longer than the JDK repeats a failure from its cache. */
    private static final Duration CACHED_FAILURE = Duration.ofSeconds(12);

    private static final Duration LOOKUP_REFRESH = Duration.ofSeconds(10);
    private static final Duration MIN_REFRESH = Duration.ofSeconds(1);

    /** Calls that need a majority may be waiting for the answer. */
    private static final Duration UNANSWERED_REFRESH = Duration.ofSeconds(3);

    /** The backoff of an unready node grows slowly, so that retries cover the whole grace period. */
    private static final Duration FIRST_RETRY = Duration.ofMillis(250);

    private static final Duration RETRY_INCREMENT = Duration.ofMillis(25);

    /** What the node still needs its seeds for. */
    public enum Phase {
        /** It is not ready, and knows no other member or waits for a seed. */
        SEARCHING,
        /** It is not ready. */
        STARTING,
        READY
    }

    private final String node;
    private final Address self;
    private final List<Seed> configured;
    private final @Nullable SeedProvider provider;
    private final @Nullable Registration registration;
    private final int defaultPort;

    /** Whether the node waits for an answer after any failure. Others would not start on a laptop without a network. */
    private final boolean expectsPeers;

    private final Transport transport;
    private final RandomGenerator random;
    private final Supplier<Phase> phase;
    private final NameRetries names;

    /** When a name server's cache no longer holds an answer from before this node's start. */
    private final long listedAt;

    /** The provider's last result. */
    private List<String> provided = List.of();

    /** The last result for each current seed, and for each host of a service. */
    private SortedMap<String, List<Address>> lastResults = new TreeMap<>();

    /** The errors of the last round by subject, so that each is logged once. */
    private SortedMap<String, String> lastErrors = new TreeMap<>();

    /** The subjects whose lookups fail because a name does not exist. */
    private final Set<String> denied = new TreeSet<>();

    /** The hosts by which a name may list this node. */
    private final Set<String> ownHosts = new TreeSet<>();

    private final Sinks.Many<Mono<Void>> checks = Sinks.many().multicast().directBestEffort();
    private Input.@Nullable Seeds lastEmitted;
    private @Nullable Long failingSince;
    private long retries;

    public SeedResolver(
            String node,
            Address self,
            List<String> configured,
            @Nullable SeedProvider provider,
            @Nullable Registration registration,
            int defaultPort,
            boolean expectsPeers,
            Transport transport,
            RandomGenerator random,
            Supplier<Phase> phase) {
        this.node = node;
        this.self = self;
        this.configured =
                configured.stream().map(text -> Seed.parse(text, defaultPort)).toList();
        this.provider = provider;
        this.registration = registration;
        this.defaultPort = defaultPort;
        this.expectsPeers = expectsPeers;
        this.transport = transport;
        this.random = random;
        this.phase = phase;
        this.names = new NameRetries(transport);
        this.ownHosts.add(self.host());
        this.listedAt = transport.scheduler().now(TimeUnit.NANOSECONDS)
                + transport.listingDelay().toNanos();
    }

    /**
     * Resolves the seeds of several sources once, and emits the addresses that are found within the timeout. Failures
     * are left to the lookups after the join, which log and retry them.
     */
    public static Mono<List<Address>> resolveOnce(
            List<Mono<List<String>>> sources, int defaultPort, Transport transport) {
        return Flux.fromIterable(sources)
                .flatMap(Mono::onErrorComplete)
                .publishOn(transport.scheduler())
                .flatMapIterable(seeds -> seeds)
                .flatMap(text -> Mono.fromSupplier(() -> Seed.parse(text, defaultPort))
                        .flatMap(seed -> seed instanceof Seed.Service service
                                ? transport.resolveService(service.name())
                                : Mono.just(List.of(((Seed.Host) seed).address())))
                        .onErrorComplete())
                .flatMapIterable(hosts -> hosts)
                .flatMap(host -> transport.resolve(host).onErrorComplete(), LOOKUP_CONCURRENCY)
                .flatMapIterable(addresses -> addresses)
                .take(MAX_ADDRESSES)
                .take(TIMEOUT, transport.scheduler())
                .collectList();
    }

    /** Returns the seed addresses, emitted whenever they change. Never completes. */
    public Flux<Input.Seeds> changes() {
        // The first registration may take longer than the timeout of the initial sync.
        Mono<Input.Seeds> unread = registration == null
                ? Mono.empty()
                : Mono.just(Input.Seeds.unresolved(true)).publishOn(transport.scheduler());
        Flux<Input.Seeds> results = unread.concatWith(Mono.defer(this::lookUp)
                        .repeatWhen(
                                rounds -> rounds.concatMap(round -> Mono.delay(nextDelay(), transport.scheduler()))))
                .concatMapIterable(this::ifChanged);
        return Flux.merge(checks.asFlux().flatMap(check -> check, 1).then(Mono.<Input.Seeds>empty()), results);
    }

    private Duration nextDelay() {
        Duration refresh = provider == null ? LOOKUP_REFRESH : provider.refresh();
        if (registration != null && refresh.compareTo(LOOKUP_REFRESH) > 0) {
            refresh = LOOKUP_REFRESH; // the entry would expire
        }
        if (isExact()) {
            refresh = MIN_REFRESH; // it may be the only evidence that a voter has ended
        }
        long nanos = (refresh.compareTo(MIN_REFRESH) < 0 ? MIN_REFRESH : refresh).toNanos();
        if (lastEmitted != null && needsRetry(lastEmitted)) {
            nanos = Math.min(nanos, FIRST_RETRY.toNanos() + retries++ * RETRY_INCREMENT.toNanos());
        } else if (lastEmitted != null && !lastEmitted.listing().unanswered().isEmpty()) {
            nanos = Math.min(nanos, UNANSWERED_REFRESH.toNanos());
        }
        return Duration.ofNanos(nanos - nanos / 4 + random.nextLong(nanos / 2));
    }

    private boolean needsRetry(Input.Seeds seeds) {
        boolean failed = seeds.incomplete()
                || seeds.cached()
                || seeds.inconclusive()
                || !seeds.silent().isEmpty();
        return switch (phase.get()) {
            case SEARCHING -> failed || !seeds.fixed().equals(seeds.seeds());
            case STARTING -> failed;
            case READY -> false;
        };
    }

    private List<Input.Seeds> ifChanged(Input.Seeds seeds) {
        if (seeds.equals(lastEmitted)) {
            return List.of();
        }
        lastEmitted = seeds;
        return List.of(seeds);
    }

    /** Runs one round, which resolves all current seeds. */
    private Mono<Input.Seeds> lookUp() {
        Round round = new Round();
        return queryProvider(round)
                .and(registration == null ? Mono.empty() : registration.renew())
                .thenMany(Flux.defer(() -> Flux.fromIterable(parseSeeds(round.errors))))
                .concatMap(seed -> addresses(seed, round))
                .then(Mono.fromSupplier(() -> end(round)));
    }

    private Input.Seeds end(Round round) {
        lastResults = round.results;
        // A failed lookup falls back on its previous result, so only a seed without any is missing.
        boolean incomplete = lastResults.isEmpty()
                || lastResults.containsValue(List.<Address>of())
                || (provider != null && provided.isEmpty());
        List<Address> all = merged(round.results, round.errors);
        logErrors(round.errors);
        boolean providerFailed =
                round.errors.containsKey(PROVIDER) || (registration != null && !registration.isAvailable());
        boolean isReady = phase.get() == Phase.READY;
        check(round, !isReady && mayPredateSelf(all));
        return new Input.Seeds(
                all,
                all.stream().filter(round.fixed::contains).toList(),
                all.stream()
                        .filter(seed -> providerFailed || round.outdated.contains(seed))
                        .toList(),
                live(all, round),
                isReady ? List.of() : List.copyOf(round.silent),
                incomplete,
                (names.endRound() || (!isReady && mayPredateSelf(all))) && round.silent.isEmpty(),
                registration != null && !isReady && registration.isInconclusive(),
                registration == null ? null : registration.conflict(),
                listing(all, round));
    }

    /**
     * Finds out which failed names do not exist, and how a name would list this node. No round waits for that, and the
     * checks run one at a time, so that they leave the resolver a thread. Late results count for the next round.
     */
    private void check(Round round, boolean seeksSelf) {
        denied.retainAll(round.denials.keySet());
        Mono<List<Address>> own =
                seeksSelf ? Mono.defer(() -> transport.resolve(self)).onErrorComplete() : Mono.empty();
        Mono<Void> check = Flux.fromIterable(round.denials.entrySet())
                .concatMap(denial -> denial.getValue().doOnNext(isDenied -> {
                    if (isDenied) {
                        denied.add(denial.getKey());
                    } else {
                        denied.remove(denial.getKey());
                    }
                }))
                .then(own)
                .doOnNext(found -> found.forEach(address -> ownHosts.add(address.host())))
                .then();
        checks.tryEmitNext(check); // dropped while the previous one runs
    }

    private SeedListing listing(List<Address> all, Round round) {
        Set<Address> listed = new TreeSet<>();
        round.results.forEach((name, found) -> {
            if (!denied.contains(name) && !round.expanded.contains(name) && !hasLapsed(name)) {
                listed.addAll(found);
            }
        });
        Set<String> unanswered = new TreeSet<>(round.failed);
        unanswered.removeIf(name -> denied.contains(name) || hasLapsed(name));
        if (registration != null && !registration.showsWhoRuns()) {
            unanswered.add(REGISTRY);
        }
        return new SeedListing(all.stream().filter(listed::contains).toList(), List.copyOf(unanswered), isExact());
    }

    /** Returns whether a seed comes only from an entry of the registry that is no longer renewed. */
    private boolean hasLapsed(String name) {
        return registration != null
                && registration.hasLapsed(name)
                && parse(unregistered(), new TreeMap<>()).stream()
                        .noneMatch(seed -> seed.toString().equals(name));
    }

    private boolean isExact() {
        return registration != null && registration.isExact();
    }

    /** An answer that lacks this node may be older than the members that now hold the data. */
    private boolean mayPredateSelf(List<Address> found) {
        return transport.scheduler().now(TimeUnit.NANOSECONDS) - listedAt < 0
                && found.stream().noneMatch(address -> ownHosts.contains(address.host()))
                && parseSeeds(new TreeMap<>()).stream()
                        .anyMatch(seed -> !(seed instanceof Seed.Host host && isLiteralOrLocal(host.address())));
    }

    /** An address outlasts one failed lookup, which may be a passing fault instead of the end of its instance. */
    private List<Address> live(List<Address> all, Round round) {
        long now = transport.scheduler().now(TimeUnit.NANOSECONDS);
        failingSince = round.outdated.isEmpty() ? null : Objects.requireNonNullElse(failingSince, now);
        if (lastEmitted != null && failingSince != null && now - failingSince < CACHED_FAILURE.toNanos()) {
            lastEmitted.live().stream().filter(round.outdated::contains).forEach(round.live::add);
        }
        round.live.removeAll(round.fixed);
        return all.stream().filter(round.live::contains).toList();
    }

    /** Queries the provider. If it fails, its last result stays in use. */
    private Mono<Void> queryProvider(Round round) {
        SeedProvider source = provider;
        if (source == null) {
            return Mono.empty();
        }
        return limited(PROVIDER, Mono.defer(source::seeds).publishOn(transport.scheduler()), round)
                .defaultIfEmpty(List.of())
                .doOnNext(seeds -> provided = seeds)
                .doOnError(error -> round.errors.put(PROVIDER, String.valueOf(error)))
                .onErrorComplete()
                .then();
    }

    private <T> Mono<T> limited(String name, Mono<T> lookup, Round round) {
        return limited(
                name, lookup, error -> Mono.just(UnknownNames.isAnswer(error)), () -> round.silent.add(name), round);
    }

    /**
     * Applies the timeout, and records a failure.
     *
     * @param onSilence called if the failure delays readiness, because it does not show that no cluster is running
     */
    private <T> Mono<T> limited(
            String name,
            Mono<T> lookup,
            Function<Throwable, Mono<Boolean>> isUnknownName,
            @Nullable Runnable onSilence,
            Round round) {
        return Mono.defer(() -> {
            long start = transport.scheduler().now(TimeUnit.NANOSECONDS);
            return lookup.timeout(TIMEOUT, transport.scheduler()).onErrorResume(error -> {
                boolean isQuick = transport.scheduler().now(TimeUnit.NANOSECONDS) - start < RESOLVER_TIMEOUT.toNanos();
                Mono<Boolean> isDenied = Mono.defer(() -> isUnknownName.apply(error))
                        .onErrorReturn(false)
                        .cache();
                round.failed.add(name);
                if (isQuick) {
                    round.denials.put(name, isDenied);
                }
                if (onSilence == null) {
                    return Mono.error(error);
                }
                Mono<Boolean> isAnswer = isQuick && expectsPeers
                        ? isDenied.timeout(TIMEOUT, Mono.just(false), transport.scheduler())
                        : Mono.just(isQuick);
                return isAnswer.filter(answered -> !answered)
                        .doOnNext(silent -> onSilence.run())
                        .then(Mono.error(error));
            });
        });
    }

    private List<Seed> parseSeeds(SortedMap<String, String> errors) {
        List<String> registered = registration == null ? List.of() : registration.addresses();
        return parse(Stream.concat(unregistered(), registered.stream()), errors);
    }

    private Stream<String> unregistered() {
        return Stream.concat(configured.stream().map(Seed::toString), provided.stream());
    }

    private List<Seed> parse(Stream<String> texts, SortedMap<String, String> errors) {
        TreeMap<String, Seed> seeds = new TreeMap<>();
        for (String text : texts.limit(MAX_ADDRESSES).toList()) {
            try {
                Seed seed = Seed.parse(text, defaultPort);
                seeds.put(seed.toString(), seed);
            } catch (IllegalArgumentException e) {
                errors.put(text, String.valueOf(e.getMessage()));
            }
        }
        return List.copyOf(seeds.values());
    }

    private Mono<List<Address>> addresses(Seed seed, Round round) {
        String name = seed.toString();
        if (seed instanceof Seed.Service service) {
            Mono<List<Address>> hosts = limited(name, transport.resolveService(service.name()), round)
                    .doOnNext(found -> round.expanded.add(name));
            return withFallback(name, hosts.flatMap(found -> resolveHosts(found, name, round)), round);
        }
        Address host = ((Seed.Host) seed).address();
        Mono<List<Address>> lookup = resolveHost(name, host, round);
        boolean isCertain = registration != null
                && registration.isExact()
                && registration.addresses().contains(name);
        return isCertain || configured.contains(seed)
                ? lookup.delayUntil(found ->
                        isFixed(host, found).filter(isFixed -> isFixed).doOnNext(isFixed -> round.fixed.addAll(found)))
                : lookup;
    }

    /** Returns whether a configured host always means the same machine: it is an address, or a name of this one. */
    private Mono<Boolean> isFixed(Address host, List<Address> found) {
        if (found.isEmpty() || found.contains(host) || isLiteralOrLocal(host)) {
            return Mono.just(true);
        }
        return transport
                .isOwnHostName(host.host())
                .timeout(TIMEOUT, transport.scheduler())
                .onErrorReturn(false);
    }

    private boolean isLiteralOrLocal(Address host) {
        return LITERAL.matcher(host.host()).matches()
                || host.host().equalsIgnoreCase("localhost")
                || host.host().equalsIgnoreCase(self.host());
    }

    /** Resolves the hosts of a service. A host that fails does not affect the others. */
    private Mono<List<Address>> resolveHosts(List<Address> hosts, String service, Round round) {
        return Flux.fromIterable(hosts)
                .flatMap(host -> resolveHost(displayName(host) + " of " + service, host, round), LOOKUP_CONCURRENCY)
                .collectList()
                .map(SeedResolver::flattened);
    }

    /** Returns the address without the trailing DNS root dot, which only the lookup needs. */
    private static String displayName(Address host) {
        return host.toString().replace(".:", ":");
    }

    private Mono<List<Address>> resolveHost(String name, Address host, Round round) {
        Mono<List<Address>> lookup = phase.get() == Phase.READY || isLiteralOrLocal(host)
                ? limited(name, transport.resolve(host), error -> transport.isUnknownName(host, error), null, round)
                : resolveName(name, host, round);
        return withFallback(name, isLive(name, host) ? lookup.doOnNext(round.live::addAll) : lookup, round);
    }

    /** After silence, the name stays silent until it resolves, or fails with a result that is not cached. */
    private Mono<List<Address>> resolveName(String name, Address host, Round round) {
        boolean wasSilent = lastEmitted != null && lastEmitted.silent().contains(name);
        Runnable onSilence = () -> {
            names.reset(host);
            round.silent.add(name);
        };
        return limited(name, names.resolve(host), error -> transport.isUnknownName(host, error), onSilence, round)
                .doOnError(error -> wasSilent && !names.isRetried(host), error -> round.silent.add(name));
    }

    /** A registry has better evidence of who is running, and a fixed list has none. */
    private boolean isLive(String name, Address host) {
        return !(provider != null && provider.isFixed() && isLiteralOrLocal(host))
                && (registration == null || !registration.addresses().contains(name));
    }

    /** Records the result of a lookup, falling back on its last result if it fails. */
    private Mono<List<Address>> withFallback(String name, Mono<List<Address>> lookup, Round round) {
        return lookup.onErrorResume(error -> {
                    round.errors.put(name, String.valueOf(error));
                    List<Address> last = lastResults.getOrDefault(name, List.of());
                    round.outdated.addAll(last);
                    return Mono.just(last);
                })
                .doOnNext(found -> round.results.put(name, found));
    }

    private static List<Address> flattened(List<List<Address>> lists) {
        return lists.stream().flatMap(List::stream).toList();
    }

    private static List<Address> merged(SortedMap<String, List<Address>> results, SortedMap<String, String> errors) {
        TreeSet<Address> all = new TreeSet<>();
        results.values().forEach(all::addAll);
        if (all.size() > MAX_ADDRESSES) {
            errors.put(
                    "the address limit",
                    "only the first " + MAX_ADDRESSES + " of " + all.size() + " addresses are used");
        }
        return all.stream().limit(MAX_ADDRESSES).toList();
    }

    private void logErrors(SortedMap<String, String> errors) {
        errors.forEach((subject, cause) -> {
            if (!lastErrors.containsKey(subject)) {
                log.warn(
                        "{}: seed resolution failed for {}: {}; continuing with the known addresses and retrying",
                        node,
                        LogSanitizer.sanitize(subject),
                        LogSanitizer.sanitize(cause));
            }
        });
        lastErrors.keySet().stream()
                .filter(subject -> !errors.containsKey(subject))
                .forEach(subject -> log.info("{}: seed resolution error cleared for {}", node, subject));
        lastErrors = errors;
    }

    /** The results and errors of one round by subject, and the addresses that {@link Input.Seeds} singles out. */
    private static final class Round {
        final SortedMap<String, List<Address>> results = new TreeMap<>();
        final SortedMap<String, String> errors = new TreeMap<>();
        final Set<Address> fixed = new TreeSet<>();
        final Set<Address> outdated = new TreeSet<>();
        final Set<Address> live = new TreeSet<>();
        final Set<String> silent = new TreeSet<>();
        final Set<String> failed = new TreeSet<>();

        /** For each quick failure, whether it means that the name does not exist. */
        final SortedMap<String, Mono<Boolean>> denials = new TreeMap<>();

        /** The services whose hosts have results of their own. */
        final Set<String> expanded = new TreeSet<>();
    }
}
