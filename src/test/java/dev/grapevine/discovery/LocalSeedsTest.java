package dev.grapevine.discovery;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.test.LoopbackCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
@Tag("real-time")
class LocalSeedsTest {

    private final String cluster = LoopbackCluster.newName();
    private final List<Grapevine> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        Flux.fromIterable(nodes).flatMap(Grapevine::stop).blockLast(PATIENCE);
    }

    @Test
    void theFirstInstanceIsReadyWithoutWaitingAndALaterOneSyncsFromIt() {
        Grapevine first = ready(local(cluster));
        assertThat(first.currentState()).isEqualTo(JoinState.ALONE);
        first.map("m", Codecs.utf8()).put("key", "value").block(PATIENCE);

        Grapevine second = ready(local(cluster));

        assertThat(second.map("m", Codecs.utf8()).snapshot()).containsEntry("key", "value");
    }

    @Test
    void instancesThatStartAtTheSameMomentMeet() {
        Stream.generate(() -> local(cluster).build()).limit(4).forEach(nodes::add);

        Flux.fromIterable(nodes)
                .flatMap(node -> node.start().then(node.ready()))
                .blockLast(PATIENCE);

        Await.until(
                "all meet", () -> nodes.stream().allMatch(node -> node.members().size() == 4));
    }

    @Test
    void theAddressesAndSeedSourcesOfProductionAreIgnored() {
        List<String> lookups = new CopyOnWriteArrayList<>();

        Grapevine node = ready(local(cluster)
                .bind("127.0.0.2:7946")
                .advertise("127.0.0.3:7946")
                .seedProvider(() -> Mono.fromRunnable(() -> lookups.add("provider"))));

        assertThat(node.self().address().host()).isEqualTo("127.0.0.1");
        assertThat(node.self().address().port()).isNotEqualTo(7946);
        assertThat(lookups).isEmpty();
    }

    @Test
    void anotherApplicationIsNeverDialled() {
        List<String> rejections = new CopyOnWriteArrayList<>();
        GrapevineObserver observer = new GrapevineObserver() {
            @Override
            public void rejected(RejectReason reason, String detail) {
                rejections.add(detail);
            }
        };
        Grapevine other = ready(local(cluster + "/other").observer(observer));

        ready(local(cluster));

        assertThat(ready(local(cluster)).members()).hasSize(2);
        assertThat(other.members()).hasSize(1);
        assertThat(rejections).isEmpty();
    }

    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void anotherProcessIsFoundAndIsNotAwaitedOnceItIsKilled() throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Instance.class.getName(),
                        cluster)
                .redirectErrorStream(true)
                .start();
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.lines().anyMatch("READY"::equals)).isTrue();
            Grapevine peer = ready(local(cluster));
            assertThat(peer.members()).hasSize(2);
            peer.stop().block(PATIENCE);
        } finally {
            process.destroyForcibly().waitFor();
        }

        assertThat(ready(local(cluster)).currentState()).isEqualTo(JoinState.ALONE);
    }

    @Test
    void theSeedStandsAloneAndADatabaseSeedNamesItsReplacement() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Grapevine.builder(cluster).seeds("local:", "127.0.0.1:1"))
                .withMessageContaining("cannot be combined");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Grapevine.builder(cluster).seeds("database:"))
                .withMessageContaining("JdbcSeedRegistry");
    }

    private Grapevine ready(GrapevineBuilder builder) {
        Grapevine node = builder.build();
        nodes.add(node);
        node.start().then(node.ready()).block(PATIENCE);
        return node;
    }

    /** A node that waited for absent instances would not be ready before the test ends. */
    private static GrapevineBuilder local(String cluster) {
        Duration never = Duration.ofHours(1);
        return Grapevine.builder(cluster)
                .seeds("local:")
                .settings(all ->
                        all.withAntiEntropy(maps -> maps.withReadyTimeout(never).withReadyGracePeriod(never)));
    }

    /** Runs until it is killed or its parent has ended. */
    static final class Instance {

        private Instance() {}

        public static void main(String[] arguments) throws IOException {
            try (Grapevine node = local(arguments[0]).build()) {
                node.start().then(node.ready()).block(PATIENCE);
                System.out.println("READY");
                System.in.readAllBytes();
            }
        }
    }
}
