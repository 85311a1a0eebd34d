package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.bytes;
import static dev.grapevine.protocol.stores.Fixture.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.IdleSummary;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Inventory;
import dev.grapevine.protocol.frame.AntiEntropyFrame.InventoryQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.step.Effect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class IdleStoresTest {

    private static final int STORES = IdleSummary.MAX_STORES + 20;

    private final List<Effect> effects = new ArrayList<>();

    @Test
    void aWriteWakesOnlyItsStoreAndNeedsNoTickBeforeItsRound() {
        Fixture at = idleMember();
        List<String> awake = new ArrayList<>();
        at.core.registry.forEachChangedStore(store -> {});
        assertThat(at.core.stores.untilTick(at.now))
                .isGreaterThan(Duration.ofDays(1).toNanos());

        at.core.write("b", bytes("k"), bytes("w"), at.now, effect -> {});
        assertThat(at.core.stores.untilTick(at.now)).isBetween(750_000_000L, 1_250_000_000L);
        run(at, 3);
        at.core.registry.forEachChangedStore(awake::add);
        assertThat(awake).containsExactly("b");
    }

    @Test
    void linkedAndRelayedPeersGetSummariesInsteadOfDigests() {
        Fixture at = idleMember();
        run(at, 14);
        assertThat(sent(effects, IdleSummary.class)).isNotEmpty();
        assertThat(sent(effects, StoreDigest.class)).isEmpty();
        effects.clear();

        at.cluster.table.openRoute(at.cluster.table.member(PEER));
        run(at, 14);

        assertThat(sent(effects, IdleSummary.class)).isNotEmpty();
        assertThat(sent(effects, StoreDigest.class)).isEmpty();
    }

    @Test
    void aSummaryWithAReversedRangeCoversNothing() {
        Fixture at = idleMember();
        assertThat(at.receive(PEER, new IdleSummary("c", "a", List.of(), 0, true)))
                .isEmpty();
        assertThat(at.receive(PEER, new IdleSummary("c", "a", List.of(), 0, false)))
                .isEmpty();
    }

    @Test
    void idleStoresAreComparedWithoutDigestsBesideABusyOne() {
        CoreNetwork network = idleNetwork();
        for (int second = 0; second < 13; second++) {
            network.write(0, "s5", "k", "v" + second);
            network.run(1000);
        }
        assertThat(sent(effects, StoreDigest.class))
                .extracting(StoreDigest::store)
                .containsOnly("s5");
        assertThat(sent(effects, IdleSummary.class)).hasSizeBetween(4, 8);
        assertThat(stores(Effect.Compared.class, Effect.Compared::store)).hasSize(STORES);
    }

    @Tag("ci")
    @Test
    void aWriteThatEveryRoundOfItsStoreMissedIsRepairedWithinTheLongestInterval() {
        for (String store : List.of("s5", "s5 is new", "a", "z")) {
            CoreNetwork network = idleNetwork();
            network.loss = 1;
            network.write(0, store, "k", "lost");
            network.run(30_000);
            effects.clear();
            network.loss = 0;
            network.run(13_000);
            assertThat(stores(Effect.StoreChanged.class, Effect.StoreChanged::store))
                    .containsExactly(store);
        }
    }

    private <E> List<String> stores(Class<E> type, Function<E, String> store) {
        return effects.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .map(store)
                .distinct()
                .toList();
    }

    private CoreNetwork idleNetwork() {
        CoreNetwork network = new CoreNetwork(2, AntiEntropySettings.defaults(), new SplittableRandom(1));
        network.linkAll();
        for (int i = 0; i < STORES; i++) {
            network.write(0, "s" + i, "k", "v");
        }
        network.run(20_000);
        network.observer = (at, effect) -> effects.add(effect);
        return network;
    }

    private Fixture idleMember() {
        Fixture at = new Fixture(AntiEntropySettings.defaults());
        List.of("a", "b", "c").forEach(store -> at.core.write(store, bytes("k"), bytes("v"), at.now, effect -> {}));
        at.linkUp(PEER);
        at.receive(PEER, new Inventory(InventoryQuery.FIRST, null, false, 2, List.of()));
        run(at, 30);
        effects.clear();
        return at;
    }

    private void run(Fixture at, int seconds) {
        for (int i = 0; i < seconds; i++) {
            at.pass(Duration.ofSeconds(1));
            effects.addAll(at.tick());
        }
    }
}
