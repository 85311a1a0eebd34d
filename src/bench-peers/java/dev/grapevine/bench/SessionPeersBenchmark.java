package dev.grapevine.bench;

import dev.grapevine.spring.session.RoundRobinBrowser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * HTTP sessions on three WebFlux processes with Spring Security, in Grapevine and in Spring Session's Redis store. One
 * client sends requests in round robin, and checks each answer. The systems take turns in each round.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.SessionPeersBenchmark}. The default arguments are
 * {@code --warmups 45 --rounds 7 --millis 1000 --logins 100000}. The manual's table uses {@code --rounds 15}.
 *
 * <p>A read returns the user. A write changes an attribute. A login is the request for a CSRF token and the form's
 * POST, without password hashing. Redis runs without persistence, and Grapevine without storage. The heap is measured
 * after a collection, before and after the logins are stored.
 */
@NullMarked
public final class SessionPeersBenchmark {

    private static final int MEMBERS = 3;
    private static final List<String> HEAP = List.of("-Xms1280m", "-Xmx1280m");
    private static final List<String> OPERATIONS = List.of("read", "write", "login");

    private SessionPeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs; {@code --redis} names the server's program if it is not on the PATH, and
     *     {@code --baseline} another build of Grapevine to compare with instead
     * @throws Exception if a process fails
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        if (!Broker.REDIS.takesPart(arguments)) {
            return;
        }
        String redis = FanoutCluster.freePorts(1);
        RedisFanout.startServer(Placement.of(redis, 0, 0));
        List<Host> hosts = new ArrayList<>();
        try {
            List<Integer> grapevine = start(true, HEAP, redis, hosts);
            String baseline = arguments.text("baseline", "");
            List<Integer> peer = baseline.isEmpty()
                    ? start(false, HEAP, redis, hosts)
                    : start(true, Host.withBaseline(HEAP, baseline), redis, hosts);
            compare(List.of(grapevine, peer), baseline.isEmpty() ? "Redis" : "Baseline", arguments);
            hosts.subList(MEMBERS, hosts.size()).forEach(Host::terminate);
            measureHeap(hosts.subList(0, MEMBERS), grapevine, arguments.number("logins", 100_000));
        } finally {
            hosts.forEach(Host::terminate);
        }
    }

    private static List<Integer> start(boolean isGrapevine, List<String> options, String redis, List<Host> hosts)
            throws IOException {
        String members = FanoutCluster.freePorts(MEMBERS);
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            Host host = new Host(options, SessionHost.class, "" + isGrapevine, members, "" + i, redis);
            hosts.add(host);
            host.answer();
            ports.add(Integer.parseInt(host.ask("port")));
        }
        return ports;
    }

    private static void compare(List<List<Integer>> systems, String peerName, Arguments arguments) {
        List<Samples> cells =
                Stream.generate(Samples::new).limit(3L * OPERATIONS.size()).toList();
        for (int round = -arguments.number("warmups", 45); round < arguments.number("rounds", 7); round++) {
            for (int row = 0; row < OPERATIONS.size(); row++) {
                double own = median(systems.get(0), OPERATIONS.get(row), arguments.number("millis", 1_000));
                double peer = median(systems.get(1), OPERATIONS.get(row), arguments.number("millis", 1_000));
                if (round >= 0) {
                    cells.get(3 * row).add(own);
                    cells.get(3 * row + 1).add(peer);
                    cells.get(3 * row + 2).add(peer / own);
                }
            }
        }
        System.out.printf("%n| Median latency, ms | Grapevine | %s | Ratio |%n|---|---|---|---|%n", peerName);
        for (int row = 0; row < OPERATIONS.size(); row++) {
            System.out.printf(
                    "| %s | %s | %s | %s |%n",
                    OPERATIONS.get(row),
                    cells.get(3 * row).cell(2),
                    cells.get(3 * row + 1).cell(2),
                    cells.get(3 * row + 2).cell(2));
        }
    }

    private static double median(List<Integer> ports, String operation, int millis) {
        RoundRobinBrowser browser = login(ports);
        IntConsumer call =
                switch (operation) {
                    case "read" -> i -> expect("ann[]", browser.me());
                    case "write" ->
                        i -> expect(
                                "filled", browser.get("/fill/" + (1 + i % 100)).body());
                    default -> i -> login(ports);
                };
        Samples latencies = new Samples();
        long end = System.nanoTime() + millis * 1_000_000L;
        for (int i = 0; System.nanoTime() < end; i++) {
            long start = System.nanoTime();
            call.accept(i);
            latencies.add((System.nanoTime() - start) / 1e6);
        }
        return latencies.median();
    }

    private static RoundRobinBrowser login(List<Integer> ports) {
        RoundRobinBrowser browser = new RoundRobinBrowser(ports);
        expect("/", browser.login().headers().firstValue("Location").orElse("no redirect"));
        return browser;
    }

    private static void expect(String expected, String actual) {
        if (!expected.equals(actual)) {
            throw new IllegalStateException("Expected " + expected + ", but got " + actual);
        }
    }

    private static void measureHeap(List<Host> hosts, List<Integer> ports, int logins) throws IOException {
        login(ports).get("/csrf");
        List<Long> before = new ArrayList<>();
        for (Host host : hosts) {
            before.add(Long.parseLong(host.ask("heap")));
        }
        hosts.get(0).ask("fill " + logins);
        expect("ann[]", login(ports).me());
        Samples megabytes = new Samples();
        for (int i = 0; i < hosts.size(); i++) {
            megabytes.add((Long.parseLong(hosts.get(i).ask("heap")) - before.get(i)) / 1e6);
        }
        System.out.printf("%n%,d logins take %s MB of heap per instance%n", logins, megabytes.cell(0));
    }
}
