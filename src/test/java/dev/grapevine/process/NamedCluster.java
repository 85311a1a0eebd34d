package dev.grapevine.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Members in network namespaces, whose seed is a name that the system's resolver looks up in a dnsmasq of their own. */
@NullMarked
final class NamedCluster implements AutoCloseable {

    static final String SEED = "orders.test";

    private static final int HOSTS = 7;

    final NamespaceNetwork network;
    final ProcessCluster processes = new ProcessCluster();
    boolean isOnKubernetes;
    private final Path records;
    private final Path resolver;
    private final Path sources;
    private Process nameServer;
    private BufferedReader dnsLog;
    private boolean isServing = true;

    private NamedCluster(NamespaceNetwork network, Path directory) throws IOException {
        this.network = network;
        records = Files.writeString(directory.resolve("hosts"), "");
        resolver = Files.writeString(directory.resolve("resolv.conf"), "nameserver " + host(HOSTS) + "\n");
        // With a source after DNS, as on RHEL, the system's resolver reports SERVFAIL as an unknown name.
        sources = Files.writeString(directory.resolve("nsswitch.conf"), "hosts: dns files\n");
        serveRecords();
    }

    private void serveRecords() throws IOException {
        startNameServer(List.of(
                "dnsmasq",
                "--no-daemon",
                "--conf-file=/dev/null",
                "--no-resolv",
                "--no-hosts",
                "--local=/#/",
                "--addn-hosts=" + records));
        awaitRecords();
    }

    private void startNameServer(List<String> program) throws IOException {
        List<String> command = new ArrayList<>(network.prefix(HOSTS));
        command.addAll(List.of("setpriv", "--pdeathsig", "KILL"));
        command.addAll(program);
        nameServer = new ProcessBuilder(command).redirectErrorStream(true).start();
        dnsLog = nameServer.inputReader(UTF_8);
    }

    /** Builds the network, or skips the test if that is not possible here. */
    static NamedCluster create(Path directory) throws IOException, InterruptedException {
        NamespaceNetwork network = null;
        try {
            network = NamespaceNetwork.create(HOSTS + 1);
            network.enableLinkFaults();
            return new NamedCluster(network, directory);
        } catch (IOException e) {
            if (network != null) {
                network.close();
            }
            return abort("These tests need Linux, root, iproute2, nftables and dnsmasq: " + e.getMessage());
        }
    }

    /** Makes the seed resolve to these hosts, or not exist if there are none. */
    void list(int... hosts) throws IOException, InterruptedException {
        Files.write(
                records,
                IntStream.of(hosts).mapToObj(host -> host(host) + " " + SEED).toList());
        ProcessCluster.signal("HUP", nameServer.pid());
        awaitRecords();
    }

    private void awaitRecords() throws IOException {
        StringBuilder output = new StringBuilder();
        while (output.indexOf("read " + records) < 0) {
            String line = dnsLog.readLine();
            if (line == null) {
                throw new IOException("dnsmasq has ended: " + output);
            }
            output.append(line).append('\n');
        }
    }

    void pauseDns() throws InterruptedException {
        ProcessCluster.signal("STOP", nameServer.pid());
    }

    /** Closes the name server's port, so that lookups fail immediately. */
    void stopDns() throws InterruptedException {
        isServing = false;
        nameServer.destroyForcibly().waitFor();
    }

    /** Replaces the name server by one that answers SERVFAIL, which dnsmasq cannot be made to do. */
    void failDns() throws IOException, InterruptedException {
        stopDns();
        startNameServer(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                FailingNameServer.class.getName()));
        assertThat(dnsLog.lines().anyMatch(FailingNameServer.LISTENING::equals)).isTrue();
    }

    void heal() throws IOException, InterruptedException {
        if (isServing) {
            ProcessCluster.signal("CONT", nameServer.pid());
        } else {
            stopDns();
            serveRecords();
            isServing = true;
        }
        network.healLink(0);
    }

    /** The mounts are private to the process, because {@code ip netns exec} gives it a mount namespace. */
    MemberProcess launch(int host, Map<String, String> properties) throws IOException {
        List<String> prefix = new ArrayList<>(network.prefix(host));
        prefix.addAll(List.of(
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/resolv.conf && mount --bind \"$1\" /etc/nsswitch.conf && shift && exec \"$@\"",
                resolver.toString(),
                sources.toString(),
                "env",
                isOnKubernetes ? "KUBERNETES_SERVICE_HOST=localhost" : "-uKUBERNETES_SERVICE_HOST"));
        return processes.launch("m" + host, "0.0.0.0:7946", List.of(SEED), properties, prefix);
    }

    private String host(int index) {
        return network.addresses().get(index).replaceFirst(":.*", "");
    }

    @Override
    public void close() throws IOException, InterruptedException {
        try (network;
                processes) {
            nameServer.destroyForcibly().waitFor();
        }
    }
}
