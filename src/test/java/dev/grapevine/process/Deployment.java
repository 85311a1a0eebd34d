package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.DeployedInstance.Disruption;
import dev.grapevine.process.MemberProcess.Told;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Starts and disrupts the instances of the {@link DeployedApplication}, as Kubernetes and its nodes would. */
final class Deployment implements AutoCloseable {

    /** The limit of every wait. It is generous because starting JVMs compete with the load for the processors. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final int MAX_INSTANCES = 32;

    private final ProcessCluster cluster = new ProcessCluster();
    private final Queue<String> addresses = new ArrayDeque<>(ProcessCluster.freeAddresses(MAX_INSTANCES));
    private final List<DeployedInstance> serving = new CopyOnWriteArrayList<>();
    private final List<DeployedInstance> terminating = new ArrayList<>();
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();
    private final Map<String, String> applicationProperties = new HashMap<>();
    private final Path folder;
    private final Path effects;
    private final int expectedMembers;
    private int usedDirectories;

    Deployment(Path folder, Path effects, int expectedMembers) {
        this.expectedMembers = expectedMembers;
        this.folder = folder;
        this.effects = effects;
    }

    /** Sets a property of the application's own, for the instances that start from now on. */
    void configure(String property, String value) {
        applicationProperties.put(property, value);
    }

    /** The instances that receive traffic. */
    List<DeployedInstance> serving() {
        return List.copyOf(serving);
    }

    /** Returns a directory that no instance has used. */
    Path emptyDirectory() {
        return folder.resolve("storage-" + usedDirectories++);
    }

    /** Starts instances with empty directories at the same time, and waits until they are ready. */
    List<DeployedInstance> start(int count) throws IOException, InterruptedException {
        return start(Stream.generate(this::emptyDirectory).limit(count).toList(), Duration.ZERO);
    }

    /**
     * Starts an instance on each directory. Each gets a new address, and seeds as from a headless service.
     *
     * @param headStart how long the first instance looks for the others before they are launched
     */
    List<DeployedInstance> start(List<Path> directories, Duration headStart) throws IOException, InterruptedException {
        List<String> own =
                directories.stream().map(directory -> addresses.remove()).toList();
        String seeds = String.join(
                ",", Stream.concat(addressesOf(serving), own.stream()).toList());
        List<MemberProcess> processes = new ArrayList<>();
        for (int i = 0; i < directories.size(); i++) {
            String name = "instance-" + cluster.members.size();
            Map<String, String> properties = properties(own.get(i), seeds, directories.get(i));
            processes.add(cluster.launch(name, own.get(i), List.of(), properties, List.of()));
            if (i == 0 && !headStart.isZero()) {
                processes.get(0).awaitNews(TIMEOUT, DeployedApplication.JOINING, 0);
                assertThat(processes.get(0).endsWithin(headStart)).isFalse();
            }
        }
        List<DeployedInstance> started = new ArrayList<>();
        for (int i = 0; i < directories.size(); i++) {
            started.add(new DeployedInstance(processes.get(i), directories.get(i), client));
            serving.add(started.get(i));
        }
        return started;
    }

    private Map<String, String> properties(String address, String seeds, Path directory) {
        // The defaults are under test, so Grapevine gets no further settings.
        Map<String, String> properties = new HashMap<>(Map.of(
                "grapevine.cluster",
                "deployment-" + ProcessHandle.current().pid(),
                "grapevine.bind",
                address,
                "grapevine.seeds",
                seeds,
                "grapevine.expected-members",
                String.valueOf(expectedMembers),
                "grapevine.storage.path",
                directory.toString()));
        properties.putAll(applicationProperties);
        properties.put(MemberProcess.MAIN, DeployedApplication.class.getName());
        properties.put(MemberProcess.HEAP, "192m");
        properties.put(DeployedApplication.EFFECTS, effects.toString());
        properties.put("server.address", "127.0.0.1");
        properties.put("server.port", "0");
        properties.put("spring.main.banner-mode", "off");
        properties.put("logging.level.dev.grapevine", "info");
        properties.put("logging.level.dev.grapevine.runtime.node.NodeLog", "info");
        return properties;
    }

    /** Sends {@code SIGTERM} while HTTP requests are in flight, and does not wait for the end. */
    void terminate(List<DeployedInstance> instances) throws InterruptedException {
        for (DeployedInstance instance : instances) {
            disrupt(instance, Disruption.TERMINATED, "TERM");
            terminating.add(instance);
        }
    }

    void kill(DeployedInstance instance) throws InterruptedException {
        disrupt(instance, Disruption.KILLED, "KILL");
        terminating.add(instance);
    }

    void pause(DeployedInstance instance) throws InterruptedException {
        instance.wasPaused = true;
        disrupt(instance, Disruption.PAUSED, "STOP");
    }

    void resume(DeployedInstance instance) throws InterruptedException {
        ProcessCluster.signal("CONT", instance.process);
        serving.add(instance);
    }

    private void disrupt(DeployedInstance instance, Disruption disruption, String signal) throws InterruptedException {
        instance.disruption = disruption;
        serving.remove(instance);
        ProcessCluster.signal(signal, instance.process);
    }

    /** Waits until the terminated instances have ended, and the serving ones see exactly each other. */
    void awaitStable() throws InterruptedException {
        for (DeployedInstance instance : terminating) {
            assertThat(instance.process.endsWithin(TIMEOUT))
                    .as("%s ends", instance)
                    .isTrue();
        }
        terminating.clear();
        // The default name of a member is its address.
        List<String> names = addressesOf(serving).toList();
        serving.forEach(instance -> instance.process.awaitView(TIMEOUT, names));
    }

    /** The times at which an instance was declared dead and later returned, as happens when it is starved of processor time. */
    List<Long> falseDeaths() {
        List<Long> times = new ArrayList<>();
        for (MemberProcess observer : cluster.members.values()) {
            Map<String, Long> deaths = new HashMap<>();
            for (Told told : observer.told()) {
                if (told.what().equals("DIED")) {
                    deaths.put(told.about(), told.millis());
                } else if (told.what().equals("JOINED") && deaths.containsKey(told.about())) {
                    times.add(deaths.remove(told.about()));
                }
            }
        }
        return times;
    }

    private static Stream<String> addressesOf(List<DeployedInstance> instances) {
        return instances.stream().map(instance -> instance.process.address);
    }

    /** Kills all instances, and prints their logs. */
    @Override
    public void close() throws InterruptedException {
        cluster.close();
        cluster.members.forEach(
                (name, process) -> System.out.printf("%n%s at %s:%n%s%n", name, process.address, process.output()));
    }
}
