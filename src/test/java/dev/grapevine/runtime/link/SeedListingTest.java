package dev.grapevine.runtime.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.SeedListing;
import dev.grapevine.runtime.link.SeedResolver.Phase;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.UnknownNames;
import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.test.scheduler.VirtualTimeScheduler;

/** What the {@link SeedResolver} tells the core about where members may be running. */
@NullMarked
class SeedListingTest {

    private static final Address SELF = new Address("10.0.0.1", 1);
    private static final Address OTHER = new Address("10.0.0.2", 1);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final Names names = new Names();
    private final Registry registry = new Registry();
    private final List<Input.Seeds> emitted = new ArrayList<>();
    private Address self = SELF;
    private Phase phase = Phase.READY;
    private @Nullable SeedProvider provider;
    private @Nullable Registration registration;

    @AfterEach
    void end() {
        time.dispose();
    }

    @ParameterizedTest
    @CsvSource({"orders:1, SEARCHING", "orders:1, READY", "srv:orders, SEARCHING", "srv:orders, READY"})
    void aQuickFailureIsUnansweredButDoesNotDelayReadiness(String seed, Phase phase) {
        this.phase = phase;
        names.isFailing = true;
        watch(seed);

        assertThat(listing().unanswered()).containsExactly(seed);
        assertThat(latest().silent()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders:1", "srv:orders"})
    void aFailingNameKeepsItsAddressesAndOneThatNoLongerExistsListsNobody(String seed) {
        names.add("orders", OTHER);
        watch(seed);
        names.isFailing = true;
        pass(13);
        assertThat(listing()).isEqualTo(new SeedListing(List.of(OTHER), List.of(seed), false));

        names.isFailing = false;
        names.records.clear();
        pass(8);

        assertThat(listing()).isEqualTo(SeedListing.NONE);
        assertThat(latest().seeds()).as("still dialled").containsExactly(OTHER);
    }

    @Test
    void aServiceDoesNotListAHostThatNoLongerExists() {
        names.add("orders", SELF, new Address("pod", 1));
        names.add("pod", OTHER);
        watch("srv:orders");
        names.records.remove("pod");
        pass(17);

        assertThat(listing()).isEqualTo(new SeedListing(List.of(SELF), List.of(), false));
    }

    @Test
    void aSlowFailureIsUnansweredWhateverItsText() {
        names.lookupTime = Duration.ofSeconds(2);
        watch("orders:1");
        pass(2);

        assertThat(listing().unanswered()).containsExactly("orders:1");
    }

    @ParameterizedTest
    @EnumSource(Phase.class)
    void namesAreClassifiedOneAtATimeWithoutDelayingTheSeeds(Phase phase) {
        this.phase = phase;
        names.checkTime = Duration.ofSeconds(6);
        watch("a:1", "b:1", OTHER.toString());
        assertThat(listing()).isEqualTo(new SeedListing(List.of(OTHER), List.of("a:1", "b:1"), false));

        pass(11);
        assertThat(listing().unanswered()).containsExactly("b:1");
        pass(5);
        assertThat(listing().unanswered()).isEmpty();
    }

    @Test
    void aFailingProviderIsUnansweredAndAnEmptyAnswerIsNot() {
        provider = () -> names.isFailing ? Mono.error(new IOException("refused")) : Mono.empty();
        names.isFailing = true;
        watch();
        assertThat(listing().unanswered()).containsExactly("the seed provider");

        names.isFailing = false;
        pass(4);

        assertThat(listing()).isEqualTo(SeedListing.NONE);
    }

    @Test
    void anEntryThatIsNoLongerRenewedIsDialledButNotListed() {
        registry.ages.put(OTHER.toString(), Duration.ofSeconds(16));
        watchRegistry();

        assertThat(listing()).isEqualTo(new SeedListing(List.of(SELF), List.of(), false));
        assertThat(latest().seeds()).contains(OTHER);
    }

    @Test
    void aConfiguredSeedStaysListedWhenItsEntryIsNoLongerRenewed() {
        registry.ages.put(OTHER.toString(), Duration.ofSeconds(16));
        watchRegistry(OTHER.toString());

        assertThat(listing().addresses()).contains(OTHER);
    }

    @Test
    void afterAnOutageEntriesStayListedUntilTheirOwnersCouldRenewThem() {
        endOutageWithAnEntryAged(Duration.ofSeconds(40));
        assertThat(listing()).isEqualTo(new SeedListing(List.of(SELF, OTHER), List.of(), false));

        pass(28);
        assertThat(listing().addresses()).containsExactly(SELF);
    }

    @Test
    void afterAnOutageInWhichEntriesExpiredTheRegistryStaysUnansweredUntilTheirOwnersCouldRenewThem() {
        endOutageWithAnEntryAged(Duration.ofMinutes(2));
        pass(10);
        assertThat(listing().unanswered()).containsExactly("the seed registry");

        pass(9);
        assertThat(listing()).isEqualTo(new SeedListing(List.of(SELF), List.of(), false));
    }

    @Test
    void anExactRegistryListsAPausedProcessUntilASecondAfterItsEnd() {
        registry.isExact = true;
        registry.ages.put(OTHER.toString(), Duration.ofHours(1));
        watchRegistry();
        pass(60);
        assertThat(listing()).isEqualTo(new SeedListing(List.of(SELF, OTHER), List.of(), true));

        registry.ages.remove(OTHER.toString());
        time.advanceTimeBy(Duration.ofMillis(1_250));
        assertThat(listing()).isEqualTo(new SeedListing(List.of(SELF), List.of(), true));

        registry.isFailing = true;
        pass(2);
        assertThat(listing().unanswered()).containsExactly("the seed registry");
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.1, false", "10.0.0.3, true"})
    void aPodWaitsForAFreshAnswerOnlyIfTheAddressOfItsNameIsNotListed(String podAddress, boolean waits) {
        phase = Phase.SEARCHING;
        self = new Address("orders-0", 1);
        names.add("orders-0", new Address(podAddress, 1));
        names.add("orders", SELF);
        watch("orders:1");
        pass(1);

        assertThat(latest().cached()).isEqualTo(waits);
    }

    private void endOutageWithAnEntryAged(Duration age) {
        watchRegistry();
        registry.isFailing = true;
        pass(60);
        assertThat(listing().unanswered()).containsExactly("the seed registry");
        registry.ages.put(OTHER.toString(), age);
        registry.isFailing = false;
        pass(4);
    }

    private void watchRegistry(String... seeds) {
        registration = new Registration(registry, "orders", self, "node", time, time, address -> false, () -> true);
        watch(seeds);
    }

    private void watch(String... seeds) {
        SplittableRandom random = new SplittableRandom(1);
        new SeedResolver("node", self, List.of(seeds), provider, registration, 1, false, names, random, () -> phase)
                .changes()
                .subscribe(emitted::add);
    }

    private void pass(int seconds) {
        time.advanceTimeBy(Duration.ofSeconds(seconds));
    }

    private Input.Seeds latest() {
        return emitted.get(emitted.size() - 1);
    }

    private SeedListing listing() {
        return latest().listing();
    }

    private static final class Registry implements SeedRegistry {
        final Map<String, Duration> ages = new TreeMap<>();
        boolean isExact;
        boolean isFailing;

        @Override
        public Mono<Map<String, Duration>> register(String cluster, Address self) {
            ages.put(self.toString(), Duration.ZERO);
            return isFailing ? Mono.error(new IOException("unavailable")) : Mono.just(Map.copyOf(ages));
        }

        @Override
        public Mono<Void> remove(String cluster, Address address) {
            return Mono.fromRunnable(() -> ages.remove(address.toString()));
        }

        @Override
        public boolean isExact() {
            return isExact;
        }
    }

    /** The name server of a Kubernetes cluster. */
    private final class Names implements Transport {
        final Map<String, List<Address>> records = new TreeMap<>();
        Duration lookupTime = Duration.ZERO;
        Duration checkTime = Duration.ZERO;
        boolean isFailing;

        void add(String name, Address... addresses) {
            records.put(name, List.of(addresses));
        }

        @Override
        public Mono<List<Address>> resolve(Address host) {
            return host.host().startsWith("10.") ? Mono.just(List.of(host)) : resolveService(host.host());
        }

        @Override
        public Mono<List<Address>> resolveService(String name) {
            Mono<List<Address>> answer = isFailing
                    ? Mono.error(new UnknownHostException("Temporary failure in name resolution"))
                    : Mono.justOrEmpty(records.get(name)).switchIfEmpty(Mono.error(UnknownNames.answer(name)));
            return answer.delaySubscription(lookupTime, time);
        }

        @Override
        public Mono<Boolean> isUnknownName(Address host, Throwable failure) {
            return Transport.super.isUnknownName(host, failure).delaySubscription(checkTime, time);
        }

        @Override
        public Duration listingDelay() {
            return Duration.ofSeconds(35);
        }

        @Override
        public Scheduler scheduler() {
            return time;
        }

        @Override
        public LinkLimits limits() {
            return LinkLimits.defaults();
        }

        @Override
        public Mono<Endpoint> bind(Address address, Handshake handshake) {
            return Mono.error(new IOException("only names"));
        }

        @Override
        public Mono<Void> dispose() {
            return Mono.empty();
        }
    }
}
