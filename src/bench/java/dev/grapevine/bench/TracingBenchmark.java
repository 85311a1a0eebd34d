package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Topic;
import io.micrometer.observation.ObservationPredicate;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import reactor.core.publisher.Mono;

/**
 * Measures the processor time of publishing and of handling a message on one node, in a Spring application with Brave
 * and meters but no exporter. The argument is {@code off}, {@code excluded} or a sampling probability.
 */
@EnableAutoConfiguration(
        excludeName =
                "org.springframework.boot.micrometer.tracing.opentelemetry.autoconfigure.OpenTelemetryTracingAutoConfiguration")
public class TracingBenchmark {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    private static final int BURST = 1_000;
    private static final int MESSAGES = 20_000;
    private static final int ROUNDS = 15;

    public static void main(String[] args) {
        String mode = args.length == 0 ? "1" : args[0];
        ObservationPredicate predicate = (name, context) -> !mode.equals("excluded");
        try (var context = new SpringApplicationBuilder(TracingBenchmark.class)
                .web(WebApplicationType.NONE)
                .initializers(application -> application.getBeanFactory().registerSingleton("predicate", predicate))
                .run(
                        "--grapevine.cluster=bench",
                        "--grapevine.bind=127.0.0.1:0",
                        "--grapevine.tracing.enabled=" + !mode.equals("off"),
                        "--management.tracing.sampling.probability=" + (mode.matches("[\\d.]+") ? mode : "1"),
                        "--spring.main.banner-mode=off",
                        "--logging.level.root=warn")) {
            measure(mode, context.getBean(Grapevine.class).topic("ticks", Codecs.utf8()));
        }
    }

    private static void measure(String mode, Topic<String> topic) {
        Semaphore handled = new Semaphore(0);
        topic.handle(message -> Mono.fromRunnable(handled::release)).subscribe();
        long[] publishing = new long[ROUNDS];
        long[] handling = new long[ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
            long own = THREADS.getCurrentThreadCpuTime();
            long all = allThreads();
            for (int sent = 0; sent < MESSAGES; sent += BURST) {
                for (int i = 0; i < BURST; i++) {
                    topic.publish("tick").subscribe();
                }
                handled.acquireUninterruptibly(BURST);
            }
            publishing[round] = THREADS.getCurrentThreadCpuTime() - own;
            handling[round] = allThreads() - all - publishing[round];
        }
        System.out.printf(
                Locale.ROOT, "%s: publish %.2f us, handle %.2f us%n", mode, median(publishing), median(handling));
    }

    private static long allThreads() {
        return Arrays.stream(THREADS.getAllThreadIds())
                .map(id -> Math.max(0, THREADS.getThreadCpuTime(id)))
                .sum();
    }

    /** Takes the last third of the rounds, and returns microseconds per message. */
    private static double median(long[] rounds) {
        long[] warm = Arrays.stream(rounds).skip(ROUNDS * 2L / 3).sorted().toArray();
        return warm[warm.length / 2] / 1e3 / MESSAGES;
    }
}
