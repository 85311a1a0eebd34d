package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients move between instances with skewed clocks, which publish, crash, restart and are partitioned. */
@Tag("ci")
class ResumeSimulationTest {

    @Test
    void nothingIsRepeatedAndNothingIsMissingWithoutALaterReset() {
        Seeds.run("ResumeSimulationTest", 20, seed -> new Run(seed).check());
    }

    private static final class Client {
        final Set<String> received = new HashSet<>();
        final List<String> repeated = new ArrayList<>();
        final Browser<String> browser;
        final String topic;
        int instance;
        /** The number of messages that were published before the first event, and before the last reset. */
        int opened = -1;

        int reset;

        Client(String topic, List<?> published) {
            this.topic = topic;
            browser = new Browser<>(event -> {
                opened = opened < 0 ? published.size() : opened;
                if (event.kind() == StreamEvent.Kind.RESET) {
                    reset = published.size();
                } else if (event.value() != null && !received.add(event.value())) {
                    repeated.add(event.value());
                }
            });
        }
    }

    private record Published(String topic, String value) {}

    private static final class Run {
        private static final List<String> TOPICS = List.of("news", "room", "notices/ann", "notices/bob");
        private final SplittableRandom random;
        private final StreamCluster site;
        private final SimulatedCluster cluster;
        private final List<Published> published = new ArrayList<>();
        private final List<Client> clients = new ArrayList<>();
        private final Map<String, Topic<String>> inUse = new HashMap<>();

        Run(long seed) {
            random = new SplittableRandom(seed);
            int members = 2 + random.nextInt(4);
            long[] skews = random.longs(members, 0, seed % 2 == 0 ? 1 : 120_000).toArray();
            cluster = SimulatedCluster.builder().members(members).seed(seed).start();
            site = new StreamCluster(cluster, node -> skews[node]);
        }

        void check() {
            for (int step = 0; step < 150; step++) {
                act(random.nextInt(cluster.size()));
                cluster.advance(
                        Duration.ofMillis(random.nextInt(50) == 0 ? random.nextInt(400_000) : random.nextInt(2_000)));
                if (step % 5 == 4) {
                    audit();
                }
            }
        }

        private void act(int node) {
            int action = random.nextInt(100);
            if (!cluster.isRunning(node)) {
                cluster.restart(node);
            } else if (action < 45) {
                publish(node, TOPICS.get(random.nextInt(TOPICS.size())));
            } else if (action < 55) {
                Client client = new Client(TOPICS.get(random.nextInt(TOPICS.size())), published);
                clients.add(client);
                connect(client, node);
            } else if (action < 92 && !clients.isEmpty()) {
                Client client = clients.get(random.nextInt(clients.size()));
                if (action < 77) {
                    connect(client, node);
                } else {
                    client.browser.disconnect();
                }
            } else if (action >= 92 && action < 97) {
                site.stop(node);
            } else if (action >= 97 && action < 99) {
                clients.stream()
                        .filter(client -> client.instance == node)
                        .forEach(client -> client.browser.disconnect());
                site.crash(node);
            } else if (action == 99) {
                isolate(node);
            }
        }

        private void isolate(int node) {
            Set<Integer> others = IntStream.range(0, cluster.size())
                    .filter(other -> other != node)
                    .boxed()
                    .collect(Collectors.toSet());
            Partition partition = cluster.partition(Set.of(node), others);
            for (int second = random.nextInt(40); second > 0; second--) {
                int publisher = random.nextInt(cluster.size());
                if (cluster.isRunning(publisher)) {
                    publish(publisher, TOPICS.get(random.nextInt(TOPICS.size())));
                }
                cluster.advance(StreamCluster.SOON);
            }
            partition.heal();
        }

        private void publish(int node, String topic) {
            String[] nameAndKey = topic.split("/", -1);
            String value = nameAndKey[nameAndKey.length - 1] + ":" + cluster.origin(node) + "#" + published.size();
            published.add(new Published(topic, value));
            inUse.computeIfAbsent(cluster.origin(node) + topic, key -> site.topic(node, nameAndKey[0]))
                    .publish(value, random.nextInt(10) == 0 ? Priority.CRITICAL : Priority.NORMAL)
                    .subscribe();
        }

        private void connect(Client client, int node) {
            client.instance = node;
            client.browser.connect(
                    client.topic.startsWith("notices/")
                            ? site.select(node, client.topic.substring("notices/".length()))
                            : site.streams(node).of(site.topic(node, client.topic)));
        }

        /** Audits one client at a quiet time, before a later reset can excuse what it missed. */
        private void audit() {
            if (clients.isEmpty() || random.nextInt(3) != 0) {
                return;
            }
            IntStream.range(0, cluster.size())
                    .filter(node -> !cluster.isRunning(node))
                    .forEach(cluster::restart);
            cluster.awaitMembership(StreamCluster.LONG);
            Client client = clients.get(random.nextInt(clients.size()));
            connect(client, random.nextInt(cluster.size()));
            cluster.advance(Duration.ofSeconds(20));
            assertThat(client.repeated).as("repeated at %s", cluster.time()).isEmpty();
            assertThat(published.subList(Math.max(client.opened, client.reset), published.size()))
                    .filteredOn(message ->
                            message.topic().equals(client.topic) && !client.received.contains(message.value()))
                    .as("missing at %s on instance %d after %s", cluster.time(), client.instance, client.browser.seen())
                    .isEmpty();
        }
    }
}
