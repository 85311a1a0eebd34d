package dev.grapevine.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The decisions of maps and atomic maps rest on what is stored, not on {@code equals} or on one encoding of it. */
@NullMarked
@Tag("ci")
class StoredValuesTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final AtomicInteger SERIAL = new AtomicInteger();

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).start();

    static class Account {
        public long id;
        public long cents;

        Account plus(long amount) {
            Account next = new Account();
            next.id = id;
            next.cents = cents + amount;
            return next;
        }

        @Override
        public final boolean equals(@Nullable Object other) {
            return other instanceof Account account && account.id == id;
        }

        @Override
        public final int hashCode() {
            return Long.hashCode(id);
        }
    }

    static final class Stamped extends Account {
        public int created = SERIAL.incrementAndGet();
    }

    static final class Item {
        public int sku = SERIAL.incrementAndGet();
    }

    static final class Cart {
        public Set<Item> items = new HashSet<>();
    }

    record Old(int logins) {}

    record New(int logins, boolean blocked) {}

    @BeforeEach
    void join() {
        cluster.awaitMembership(LIMIT);
    }

    private <T> AtomicMap<String, T> atomic(int node, Class<T> type) {
        return cluster.node(node).atomicMap("atomic", JsonCodec.of(type));
    }

    private <T> T await(Mono<T> call) {
        return Objects.requireNonNull(cluster.await(call, LIMIT));
    }

    private void settle(Mono<?> write) {
        cluster.await(write, LIMIT);
        cluster.advance(Duration.ofSeconds(1));
    }

    private static Cart fullCart() {
        Cart cart = new Cart();
        while (cart.items.size() < 10) {
            cart.items.add(new Item());
        }
        return cart;
    }

    @Test
    void anEntityThatIsComparedByIdLosesNoUpdate() {
        settle(atomic(0, Account.class).put("k", new Account()));

        settle(Flux.range(0, 30)
                .flatMap(caller -> {
                    AtomicMap<String, Account> map = atomic(caller % 3, Account.class);
                    return map.get("k")
                            .flatMap(read -> map.compareAndSet("k", read, read.plus(1)))
                            .repeat()
                            .any(done -> done);
                })
                .then());

        assertThat(await(atomic(0, Account.class).get("k")).cents).isEqualTo(30);
    }

    @Test
    void aValueWithASetMatchesItself() {
        AtomicMap<String, Cart> carts = atomic(0, Cart.class);
        settle(carts.put("k", fullCart()));

        assertThat(await(carts.compareAndSet("k", fullCart(), new Cart()))).isFalse();
        assertThat(await(carts.compareAndSet("k", await(carts.get("k")), new Cart())))
                .isTrue();
    }

    @Test
    void aNewFieldWithAGeneratedDefaultNeitherPreventsAMatchNorHidesAChange() {
        AtomicMap<String, Stamped> newer = atomic(1, Stamped.class);
        settle(atomic(0, Account.class).put("k", new Account()));
        Stamped stale = await(newer.get("k"));
        settle(atomic(0, Account.class).put("k", new Account().plus(1)));

        assertThat(await(newer.compareAndSet("k", stale, stale))).isFalse();
        assertThat(await(newer.compareAndSet("k", await(newer.get("k")), stale)))
                .isTrue();
    }

    @Test
    void anotherZoneIsAnotherValue() {
        ZonedDateTime berlin = ZonedDateTime.of(2027, 3, 1, 0, 30, 0, 0, ZoneId.of("Europe/Berlin"));
        AtomicMap<String, ZonedDateTime> dates = atomic(0, ZonedDateTime.class);
        settle(dates.put("k", berlin.withZoneSameInstant(ZoneId.of("Europe/Paris"))));

        assertThat(await(dates.compareAndSet("k", berlin, berlin))).isFalse();
    }

    private record Salted<T>(Codec<T> plain, int salts) implements Codec<T> {
        @Override
        public String name() {
            return "salted";
        }

        @Override
        public Bytes encode(T value) {
            return Bytes.utf8(
                    SERIAL.incrementAndGet() % salts + plain.encode(value).utf8());
        }

        @Override
        public T decode(Bytes bytes) {
            return plain.decode(bytes.slice(1, bytes.length() - 1));
        }
    }

    @Test
    void equalsDecidesOnlyForACodecWhoseEncodingVaries() {
        AtomicMap<String, Old> varying =
                cluster.node(0).atomicMap("varying", new Salted<>(JsonCodec.of(Old.class), 10));
        AtomicMap<String, Account> stable =
                cluster.node(0).atomicMap("stable", new Salted<>(JsonCodec.of(Account.class), 1));
        settle(varying.put("k", new Old(1)).then(stable.put("k", new Account().plus(1))));

        assertThat(await(varying.compareAndSet("k", new Old(2), new Old(3)))).isFalse();
        assertThat(await(varying.compareAndSet("k", new Old(1), new Old(3)))).isTrue();
        assertThat(await(stable.compareAndSet("k", new Account(), new Account())))
                .isFalse();
    }

    @Test
    void anAtomicChangeKeepsANewFieldAndAPutReplacesIt() {
        AtomicMap<String, Old> old = atomic(0, Old.class);
        AtomicMap<String, New> fresh = atomic(1, New.class);
        settle(fresh.put("k", new New(0, true)));

        settle(old.update("k", account -> new Old(1)).then(old.compareAndSet("k", new Old(1), new Old(2))));
        assertThat(await(fresh.get("k"))).isEqualTo(new New(2, true));

        settle(old.put("k", new Old(3)));
        assertThat(await(fresh.get("k"))).isEqualTo(new New(3, false));
    }

    @Test
    void anUpdateKeepsANewFieldWithAndWithoutATimeToLive() {
        for (Duration timeToLive : new Duration[] {null, LIMIT}) {
            ReplicatedMap<String, Old> old = map(0, Old.class, timeToLive);
            ReplicatedMap<String, New> fresh = map(1, New.class, timeToLive);
            settle(fresh.put("k", new New(0, true)));

            settle(old.update("k", account -> account).then(old.update("k", account -> new Old(1))));
            assertThat(fresh.get("k")).isEqualTo(new New(1, true));

            settle(old.put("k", new Old(2)));
            assertThat(fresh.get("k")).isEqualTo(new New(2, false));
        }
    }

    private <T> ReplicatedMap<String, T> map(int node, Class<T> type, @Nullable Duration timeToLive) {
        MapOptions<T> options = MapOptions.defaults();
        return cluster.node(node)
                .map(
                        "map-" + timeToLive,
                        Codecs.utf8(),
                        JsonCodec.of(type),
                        timeToLive == null ? options : options.withTimeToLive(timeToLive));
    }

    @Test
    void anUpdateThatLeavesASetUnchangedWritesNothing() {
        ReplicatedMap<String, Cart> carts = map(0, Cart.class, null);
        settle(carts.put("k", fullCart()));
        List<Object> changes = new ArrayList<>();
        carts.changes().subscribe(changes::add);
        settle(Mono.empty());

        settle(carts.update("k", cart -> cart));

        assertThat(changes).hasSize(1);
    }

    @Test
    void anUpdateOfMergedValuesKeepsTheNewFieldOfTheEarlierOne() {
        MapOptions<Old> most = MapOptions.<Old>defaults()
                .withConflicts(Conflicts.merged((one, other) -> new Old(Math.max(one.logins(), other.logins()))));
        ReplicatedMap<String, Old> old = cluster.node(0).map("m", Codecs.utf8(), JsonCodec.of(Old.class), most);
        ReplicatedMap<String, New> fresh = cluster.node(1).map("m", JsonCodec.of(New.class));
        cluster.partition(Set.of(0), Set.of(1, 2));
        settle(fresh.put("k", new New(1, true)));
        settle(old.put("k", new Old(2)));
        cluster.heal();
        cluster.await(old.awaitConverged(LIMIT), LIMIT);
        assertThat(old.siblings("k")).containsExactly(new Old(2), new Old(1));

        settle(old.update("k", account -> new Old(3)));

        assertThat(fresh.get("k")).isEqualTo(new New(3, true));
    }

    @Test
    void aListedKeyOfAnotherVersionFindsItsOwnEntry() {
        ReplicatedMap<Old, String> old = cluster.node(0).map("m", JsonCodec.of(Old.class), Codecs.utf8());
        settle(cluster.node(1).map("m", JsonCodec.of(New.class), Codecs.utf8()).put(new New(1, true), "v"));
        Set<Old> listed = old.snapshot().keySet();

        assertThat(listed).singleElement().extracting(old::get).isEqualTo("v");
        assertThat(old.get(new Old(1))).isNull();
        settle(old.removeAll(listed));
        assertThat(old.size()).isZero();
    }

    /** The example of the guide. */
    @Test
    void theHighestBidSurvivesConcurrentAndLaterOnes() {
        MapOptions<Integer> highest = MapOptions.<Integer>defaults().withConflicts(Conflicts.merged(Math::max));
        List<ReplicatedMap<String, Integer>> bids = Flux.range(0, 3)
                .map(node -> cluster.node(node).map("bids", Codecs.utf8(), JsonCodec.of(Integer.class), highest))
                .toStream()
                .toList();

        for (int top : new int[] {120, 50}) {
            settle(Flux.range(0, 3)
                    .flatMap(node -> bids.get(node)
                            .update("lot", best -> best == null ? top - node : Math.max(best, top - node)))
                    .then());
        }

        assertThat(bids).extracting(map -> map.get("lot")).containsOnly(120);
    }
}
