package dev.grapevine.bench;

import io.netty.handler.ssl.OpenSsl;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What TLS costs: {@link FanoutBenchmark} with Grapevine alone, without TLS and with it. Run:
 * {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.TlsBenchmark}, with the same arguments.
 *
 * <p>The result includes the cost in both processes. It covers 100 B and 1 KiB, with a secret, and with
 * certificates on the JDK's TLS and on netty-tcnative.
 */
public final class TlsBenchmark {

    private TlsBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs
     * @throws IOException if a process cannot be started
     */
    public static void main(String[] args) throws IOException {
        Map<String, String> kinds = new LinkedHashMap<>();
        kinds.put("without TLS", GrapevineFanout.class.getName());
        kinds.put("a secret", SecretFanout.class.getName());
        kinds.put("TLS of the JDK", JdkTlsFanout.class.getName());
        if (OpenSsl.isAvailable()) {
            kinds.put("TLS of netty-tcnative", TlsFanout.class.getName());
        }
        List<String> ours = List.of(
                "--jvm",
                "-Xms512m,-Xmx1g," + BenchTls.option(),
                "--arrangements",
                "2p",
                "--rates",
                "200",
                "--minutes",
                "5");
        String[] all = Stream.concat(ours.stream(), Stream.of(args)).toArray(String[]::new);
        new FanoutBenchmark(kinds, new Arguments(all)).run();
    }
}
