package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.grapevine.process.MemberProcess.Told;
import dev.grapevine.simulation.IsolationChecker;
import dev.grapevine.simulation.LinkEvent;
import dev.grapevine.simulation.LinkWorkload;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Four processes that run a {@link LinkWorkload}, each in a network namespace. The first publishes the feed. */
@NullMarked
final class BadLinkCluster implements AutoCloseable {

    static final int MEMBERS = 4;
    static final int IMPAIRED = 3;

    private static final Map<String, String> PROPERTIES =
            Map.of(MemberProcess.MAIN, BadLinkMember.class.getName(), MemberProcess.HEAP, "384m");

    final NamespaceNetwork network;
    private final ProcessCluster cluster = new ProcessCluster();
    private long warmSince;

    private BadLinkCluster(NamespaceNetwork network) {
        this.network = network;
    }

    /** Builds the network, or skips the test if that is not possible here. */
    static BadLinkCluster create() throws IOException, InterruptedException {
        NamespaceNetwork network = null;
        try {
            network = NamespaceNetwork.create(MEMBERS);
            network.enableLinkFaults();
            return new BadLinkCluster(network);
        } catch (IOException e) {
            if (network != null) {
                network.close();
            }
            String reason = "Bad links need Linux, root, iproute2 and nftables: " + e.getMessage();
            System.out.println(reason);
            return abort(reason);
        }
    }

    /** Starts the members and their traffic, and returns once the JVMs are warm enough to keep up with it. */
    void start(int feedRate) throws IOException {
        List<String> addresses = network.addresses();
        for (int i = 0; i < MEMBERS; i++) {
            cluster.launch("m" + i, addresses.get(i), addresses, PROPERTIES, network.prefix(i));
        }
        cluster.awaitComplete();
        cluster.members.values().forEach(member -> member.awaitNews(BadLinkMember.READY, 0));
        cluster.members.forEach((name, member) -> member.say(BadLinkMember.START + (name.equals("m0") ? feedRate : 0)));
        runFor(Duration.ofSeconds(2));
        for (int attempt = 0; !keepsUp(); attempt++) {
            assertThat(attempt)
                    .as("seconds until the machine keeps up without a fault")
                    .isLessThan(60);
            runFor(Duration.ofSeconds(1));
        }
        assertThat(removals()).as("removals before any fault").isEmpty();
        warmSince = System.currentTimeMillis();
    }

    /** Keyed jobs run one after another, so they are the last to catch up. */
    private boolean keepsUp() {
        long recently = System.currentTimeMillis() - 1_000;
        return events().stream()
                        .filter(event -> event.kind() == LinkEvent.Kind.KEYED_JOB && event.value() > recently)
                        .map(LinkEvent::from)
                        .distinct()
                        .count()
                == MEMBERS;
    }

    /** Waits for the reports that the first member makes in this time, one per round. */
    void runFor(Duration time) {
        MemberProcess first = cluster.members.firstEntry().getValue();
        String report = BadLinkMember.EVENT + LinkEvent.Kind.TOTAL_PUBLISHED;
        long reports = first.told().stream()
                .filter(told -> told.what().startsWith(report))
                .count();
        first.awaitNews(time.plusMinutes(1), report, (int) (reports + time.dividedBy(LinkWorkload.ROUND)) - 1);
    }

    /** Stops the traffic, and waits until nothing is missing or the timeout has passed. */
    IsolationChecker finish(Duration timeout) {
        cluster.members.values().forEach(member -> member.say(BadLinkMember.STOP));
        long deadline = System.nanoTime() + timeout.toNanos();
        IsolationChecker checker;
        do {
            runFor(Duration.ofSeconds(1));
            checker = new IsolationChecker(MEMBERS, IMPAIRED, warmSince, events());
        } while (!checker.missing().isEmpty() && System.nanoTime() - deadline < 0);
        return checker;
    }

    List<LinkEvent> events() {
        return output().map(Told::what)
                .filter(line -> line.startsWith(BadLinkMember.EVENT))
                .map(line -> LinkEvent.parse(line.substring(BadLinkMember.EVENT.length())))
                .toList();
    }

    List<Told> removals() {
        return output().filter(told -> told.what().equals("DIED")).toList();
    }

    private Stream<Told> output() {
        return cluster.members.values().stream().flatMap(member -> member.told().stream());
    }

    @Override
    public void close() throws IOException, InterruptedException {
        try (network) {
            cluster.close();
        }
    }
}
