package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * What interest routing saves and costs. Each case has a process of its own, and fails if a message is lost. Run:
 * {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.InterestBenchmark}; {@code -Dbench.args="--parts rooms,ten,stall,first
 * --arrangements 8,8s,80s --publishers subscribers,any --rooms 1000 --bytes 100,1000 --intervals 100,10000"} to change.
 * {@code 8} are members on loopback (Linux only), and {@code 8s} simulated ones. An interval is the milliseconds between a
 * room's messages. {@code --baseline} names the jar or classes of a build to compare with.
 *
 * <p>On loopback, the kernel counts the bytes. The simulator counts an upper bound of each frame's size. The warm-up
 * lasts until the other members have muted every stream: about 12 messages of 100 B, or 4 of 1,000 B. Small and rare
 * messages cost more, because each has about 56 bytes of framing and is followed by two digests.
 */
public final class InterestBenchmark {

    private final Arguments arguments;
    private final List<String> options = new ArrayList<>(List.of("-Xmx3g"));
    private final String baseline;

    private InterestBenchmark(Arguments arguments) {
        this.arguments = arguments;
        this.baseline = arguments.text("baseline", "");
        options.addAll(arguments.options());
    }

    /**
     * Prints the tables.
     *
     * @param args {@code --name value} pairs
     * @throws IOException if a case fails
     */
    public static void main(String[] args) throws IOException {
        new InterestBenchmark(new Arguments(args)).run();
    }

    private void run() throws IOException {
        List<String> parts = list("parts", "rooms,ten,stall,first");
        if (parts.contains("rooms")) {
            System.out.println("| members | publishers | bytes | interval, ms | baseline | warm-up | steady | payloads"
                    + " | framing | idle | digests and other |\n" + "|---".repeat(11) + "|");
            for (String arrangement : list("arrangements", "8,8s,80s")) {
                for (String publishers : list("publishers", "subscribers")) {
                    rooms(arrangement, publishers);
                }
            }
        }
        if (!parts.equals(List.of("rooms"))) {
            System.out.println("\n| case | baseline | this build |\n|---|---|---|");
        }
        if (parts.contains("ten")) {
            compare("sent for 5 MB to one subscriber of ten", "ten");
        }
        for (String state : parts.contains("stall") ? List.of("muted", "unmuted") : List.<String>of()) {
            compare("burst, " + state + " bystander", "stall " + state + " running");
            compare("burst, " + state + " and stalled bystander", "stall " + state + " stalled");
        }
        for (String arrangement : parts.contains("first") ? list("arrangements", "8,8s") : List.<String>of()) {
            compare("first message, " + arrangement + ", muted: p50, p99", "first " + arrangement + " muted");
            compare("first message, " + arrangement + ", unmuted: p50, p99", "first " + arrangement + " unmuted");
        }
    }

    private void rooms(String arrangement, String publishers) throws IOException {
        for (int bytes : arguments.numbers("bytes", "100,1000")) {
            for (int interval : arguments.numbers("intervals", arrangement.endsWith("s") ? "100,10000" : "100,1000")) {
                String command = "rooms " + arrangement + " " + publishers + " " + bytes + " " + interval;
                String before = baseline.isEmpty()
                        ? ""
                        : askBaseline(command + " baseline").split(" ", -1)[2];
                String cells = ask(options, command + " current");
                System.out.printf(
                        Locale.ROOT,
                        "| %s | %s | %,d | %,d | %s | %s |%n",
                        arrangement,
                        publishers,
                        bytes,
                        interval,
                        before,
                        cells);
            }
        }
    }

    private void compare(String what, String command) throws IOException {
        String before = baseline.isEmpty() ? "" : askBaseline(command);
        System.out.println("| " + what + " | " + before + " | " + ask(options, command) + " |");
    }

    private String askBaseline(String command) throws IOException {
        return ask(Host.withBaseline(options, baseline), command);
    }

    private static String ask(List<String> options, String command) throws IOException {
        try (Host host = new Host(options, InterestHost.class)) {
            host.answer();
            return host.ask(command);
        }
    }

    private List<String> list(String name, String otherwise) {
        return List.of(arguments.text(name, otherwise).split(","));
    }
}
