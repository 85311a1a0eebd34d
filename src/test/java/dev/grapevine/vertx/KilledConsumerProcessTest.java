package dev.grapevine.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two Vert.x nodes in this process, and a third in one that is killed. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("full")
class KilledConsumerProcessTest {

    private static final String SHARED = "shared";
    private static final String EXCLUSIVE = "exclusive";
    private static final String REGISTERED = "registered";

    private final List<Vertx> nodes = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void close() {
        processes.forEach(Process::destroyForcibly);
        nodes.forEach(node -> node.close().await());
    }

    @Test
    void theRegistrationsOfAKilledProcessDisappearAndSendsSucceedAgain() throws IOException {
        GrapevineClusterManager first = manager();
        Vertx sender = start(first);
        nodes.add(sender);
        String seed = first.grapevine().self().address().toString();
        GrapevineClusterManager second = manager(seed);
        Vertx survivor = start(second);
        nodes.add(survivor);
        reply(survivor, SHARED, "survivor");
        Process victim = startVictim(seed);
        Await.until("the victim's consumers are known", () -> !consumers(first, EXCLUSIVE)
                .isEmpty());
        assertThat(replies(sender, SHARED)).containsOnly("survivor", "victim");
        assertThat(replies(sender, EXCLUSIVE)).containsOnly("victim");

        victim.destroyForcibly();

        for (GrapevineClusterManager manager : List.of(first, second)) {
            Await.until(
                    "only the survivor is registered",
                    () -> consumers(manager, SHARED).equals(List.of(second.getNodeId()))
                            && consumers(manager, EXCLUSIVE).isEmpty()
                            && manager.getNodes().size() == 2);
        }
        assertThat(replies(sender, SHARED)).containsOnly("survivor");
        assertThatExceptionOfType(ReplyException.class)
                .isThrownBy(() -> replies(sender, EXCLUSIVE))
                .extracting(ReplyException::failureType)
                .isEqualTo(ReplyFailure.NO_HANDLERS);
    }

    private Process startVictim(String seed) throws IOException {
        Process victim = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx96m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Victim.class.getName(),
                        seed)
                .redirectErrorStream(true)
                .start();
        processes.add(victim);
        List<String> output = new ArrayList<>();
        boolean isRegistered = victim.inputReader(StandardCharsets.UTF_8)
                .lines()
                .peek(output::add)
                .anyMatch(REGISTERED::equals);
        assertThat(isRegistered).as("the victim started: %s", output).isTrue();
        return victim;
    }

    private static GrapevineClusterManager manager(String... seeds) {
        return new GrapevineClusterManager(
                Grapevine.builder("killed-consumer").bind("127.0.0.1:0").seeds(seeds));
    }

    private static Vertx start(GrapevineClusterManager manager) {
        return Vertx.builder().withClusterManager(manager).buildClustered().await();
    }

    private static void reply(Vertx node, String address, String name) {
        node.eventBus()
                .consumer(address, message -> message.reply(name))
                .completion()
                .await();
    }

    private static List<String> replies(Vertx sender, String address) {
        return Stream.generate(() ->
                        sender.eventBus().<String>request(address, "").await().body())
                .limit(10)
                .toList();
    }

    private static List<String> consumers(GrapevineClusterManager manager, String address) {
        return Future.<List<RegistrationInfo>>future(promise -> manager.getRegistrations(address, promise))
                .await()
                .stream()
                .map(RegistrationInfo::nodeId)
                .toList();
    }

    static final class Victim {

        private Victim() {}

        public static void main(String[] args) throws IOException {
            Vertx node = start(manager(args));
            reply(node, SHARED, "victim");
            reply(node, EXCLUSIVE, "victim");
            System.out.println(REGISTERED);
            System.in.transferTo(System.out); // until the test's process ends
            Runtime.getRuntime().halt(0);
        }
    }
}
