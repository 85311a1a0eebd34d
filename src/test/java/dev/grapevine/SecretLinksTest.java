package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.grapevine.codec.Codecs;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.tls.Tls;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Nodes with secrets, over loopback. */
@NullMarked
class SecretLinksTest extends SecureNodes {

    private static final String A = "HUxLxTw1mJ0Rk2c8b7Zq0V9yq3u5nS4dE6fG1hI2jK8=";
    private static final String B = "p7Qe2Wm9Xc4Vb1Nz8Lk5Jh3Gf6Ds0Aq9Rt2Yu4Io7P0=";
    private static final String NODE_LOG = "dev.grapevine.runtime.node.NodeLog";
    private static final String MISMATCH = "another secret or cluster name";

    private static GrapevineBuilder builder(String cluster, String name, Grapevine... seeds) {
        return Grapevine.builder(cluster)
                .name(name)
                .bind("127.0.0.1:0")
                .seeds(List.of(seeds).stream().map(LoopbackNodes::address).toList());
    }

    private Grapevine started(GrapevineBuilder builder) {
        Grapevine node = keep(builder);
        node.start().block(PATIENCE);
        return node;
    }

    private Grapevine ready(GrapevineBuilder builder) {
        Grapevine node = started(builder);
        node.ready().block(PATIENCE);
        return node;
    }

    private static ReplicatedMap<String, String> tokens(Grapevine node) {
        return node.map("tokens", Codecs.utf8());
    }

    private static void assertRefused(Grapevine node, String reason) {
        await(reason, () -> node.initialSync().refusals().toString().contains(reason));
        assertThat(node.initialSync().isReady()).isFalse();
        assertThat(tokens(node).size()).isZero();
    }

    @Test
    void onlyANodeWithTheSameSecretAndClusterNameJoins() {
        try (Log log = new Log("dev.grapevine", Level.DEBUG);
                Log nodeLog = new Log(NODE_LOG, Level.DEBUG)) {
            Grapevine first = ready(builder("orders", "first").secret(A));
            tokens(first).put("ann", "token").block(PATIENCE);

            assertRefused(started(builder("orders", "staging", first).secret(B)), MISMATCH);
            assertRefused(started(builder("stock", "stock", first).secret(A)), MISMATCH);
            for (String side : List.of("orders/first", "orders/staging", "stock/stock")) {
                await(side, () -> nodeLog.lines().stream()
                        .anyMatch(line -> line.startsWith("[WARN] " + side) && line.endsWith(MISMATCH)));
            }
            assertThat(nodeLog.lines())
                    .filteredOn(line -> line.contains("connection with"))
                    .allMatch(line -> line.endsWith(MISMATCH));
            assertRefused(started(builder("orders", "open", first)), "without TLS");
            Grapevine second = ready(builder("orders", "second", first).secret(A));

            assertThat(tokens(second).get("ann")).isEqualTo("token");
            assertThat(first.members()).hasSize(2);
            assertThat(log.lines() + " " + first + first.currentTls()
                            + Tls.secret("orders", A).material())
                    .doesNotContain(A, B);
        }
    }

    @Tag("ci")
    @Test
    void aForeignClusterAtAStaleAddressDoesNotKeepANodeFromItsOwn() {
        Grapevine foreign = ready(builder("stock", "foreign").secret(B));
        Grapevine own = ready(builder("orders", "own").secret(A));
        tokens(own).put("ann", "token").block(PATIENCE);

        Grapevine joiner = ready(builder("orders", "joiner", foreign, own).secret(A));

        assertThat(tokens(joiner).get("ann")).isEqualTo("token");
        assertThat(foreign.members()).hasSize(1);
    }

    @Test
    @Tag("ci")
    void nodesThatStartTogetherIgnoreAnotherClusterButNotTheirOwnWithAnotherSecretOrName() {
        Grapevine running = ready(builder("stock", "running").secret(B));
        Grapevine mistaken = started(builder("stock", "mistaken", running).secret(A));
        Grapevine alsoMistaken =
                started(builder("stock", "mistaken", running, mistaken).secret(A));
        Grapevine renamed = started(builder("stock.prod", "renamed", running).secret(B));
        Grapevine alsoRenamed =
                started(builder("stock.prod", "renamed", running, renamed).secret(B));
        List<Grapevine> ownPairs = List.of(mistaken, alsoMistaken, renamed, alsoRenamed);
        awaitSizes(ownPairs, 2);
        Grapevine first = started(builder("orders", "first", running).secret(A));
        assertRefused(first, MISMATCH);

        ready(builder("orders", "second", running, first).secret(A));

        first.ready().block(PATIENCE);
        ownPairs.forEach(node -> assertRefused(node, MISMATCH));
    }

    @Test
    @Tag("full")
    void aFirstNodeStartsOnceItsSeedsNoLongerListAForeignCluster() {
        Grapevine foreign = ready(builder("stock", "foreign").secret(B));
        AtomicReference<List<String>> listed = new AtomicReference<>(List.of(address(foreign)));
        Grapevine first = started(builder("orders", "first").secret(A).seedProvider(() -> Mono.just(listed.get())));
        assertRefused(first, MISMATCH);

        listed.set(List.of(address(first)));

        first.ready().block(PATIENCE);
        assertThat(first.members()).hasSize(1);
    }

    @Tag("ci")
    @Test
    void anOpenClusterKeepsItsDataThroughTheSwitchToASecretAndARotation() {
        try (Log log = new Log(NODE_LOG, Level.WARN)) {
            Grapevine open = ready(builder("orders", "open"));
            tokens(open).put("ann", "token").block(PATIENCE);
            Grapevine hasty = started(builder("orders", "hasty", open).secret(A));
            assertRefused(hasty, "first deploy with the TLS mode optional");
            hasty.stop().block(PATIENCE);

            Tls optional = Tls.secret("orders", A).withMode(Tls.Mode.OPTIONAL);
            Grapevine current = ready(builder("orders", "optional", open).tls(optional));
            open.stop().block(PATIENCE);
            for (String secrets : List.of(A, A + "," + B, B + "," + A, B)) {
                Grapevine next = ready(builder("orders", "next", current).secret(secrets));
                current.stop().block(PATIENCE);
                current = next;
            }

            assertThat(tokens(current).get("ann")).isEqualTo("token");
            assertRefused(started(builder("orders", "outdated", current).secret(A)), MISMATCH);
            assertThat(log.lines())
                    .filteredOn(line -> line.contains("the port is still open"))
                    .singleElement()
                    .asString()
                    .contains("orders");
        }
    }

    @Test
    void aNodeWithoutCredentialsDoesNotDialAProvidedSeedBeyondLoopback() {
        Grapevine node = started(builder("orders", "laptop").seedProvider(SeedProvider.of(List.of("0.0.0.0:1"))));

        assertRefused(node, "beyond loopback requires a secret");
    }
}
