package dev.grapevine.monitoring;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import io.micrometer.core.instrument.Clock;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import reactor.core.publisher.Mono;

/** Three simulated members that publish, write, call, and send and enqueue jobs, and the series that Prometheus would store of them. */
final class ScrapedCluster {

    static final String JOB = "shop";
    static final Duration INTERVAL = Duration.ofSeconds(15);

    private static final int MEMBERS = 3;
    private static final Duration STEP = Duration.ofSeconds(3);

    private final MicrometerObserver[] observers = new MicrometerObserver[MEMBERS];
    private final PrometheusMeterRegistry[] registries = new PrometheusMeterRegistry[MEMBERS];
    private final List<Map<String, Double>> scrapes = new ArrayList<>();
    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(MEMBERS)
            .clockSkew(Duration.ZERO)
            .storage(SyncPolicy.EVERY_SECOND)
            .observers(this::newObserver)
            .start();

    ScrapedCluster() {
        Clock clock = new VirtualClock(cluster, cluster.origin(0).epoch());
        cluster.onStart((index, node) -> {
            registries[index] = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), clock);
            observers[index].bindTo(registries[index]);
            serve(node);
        });
        cluster.awaitMembership(Duration.ofMinutes(1));
    }

    private MicrometerObserver newObserver(int index) {
        observers[index] = new MicrometerObserver();
        return observers[index];
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    private void serve(Grapevine node) {
        Mono<String> work =
                Mono.delay(Duration.ofMillis(20), cluster.scheduler()).thenReturn("42");
        node.topic("orders", Codecs.utf8()).messages().subscribe();
        node.service("prices", Codecs.utf8(), Codecs.utf8())
                .serve(request -> work)
                .subscribe();
        node.queue("mails", Codecs.utf8()).work(job -> work.then()).subscribe();
    }

    /** Runs under load, and scrapes the running members at each interval. */
    void run(Duration duration) {
        for (long scrape = 0; scrape < duration.dividedBy(INTERVAL); scrape++) {
            for (long step = 0; step < INTERVAL.dividedBy(STEP); step++) {
                load();
                cluster.advance(STEP);
            }
            scrape();
        }
    }

    private void load() {
        for (int index = 0; index < MEMBERS; index++) {
            if (cluster.isRunning(index)) {
                Grapevine node = cluster.node(index);
                Mono.whenDelayError(
                                node.topic("orders", Codecs.utf8()).publish("tea"),
                                node.map("stock", Codecs.utf8())
                                        .put("key" + index, cluster.time().toString()),
                                node.service("prices", Codecs.utf8(), Codecs.utf8())
                                        .request("tea"),
                                node.queue("mails", Codecs.utf8()).send("ada"),
                                node.queue("mails", Codecs.utf8())
                                        .enqueue("grace", JobOptions.defaults().withDelay(INTERVAL)))
                        .onErrorComplete() // the meters count it
                        .subscribe();
            }
        }
    }

    private void scrape() {
        Map<String, Double> values = new TreeMap<>();
        for (int index = 0; index < MEMBERS; index++) {
            if (cluster.isRunning(index)) {
                for (Scrape.Sample sample :
                        Scrape.of(registries[index].scrape()).samples()) {
                    values.put(series(sample, index), sample.value());
                }
            }
        }
        scrapes.add(values);
    }

    private static String series(Scrape.Sample sample, int index) {
        return sample.labels().entrySet().stream()
                .map(label -> "," + label.getKey() + "=\"" + label.getValue() + '"')
                .collect(Collectors.joining(
                        "", sample.name() + "{job=\"" + JOB + "\",instance=\"member-" + index + '"', "}"));
    }

    /** The time of the last scrape, where the first one is at 0. */
    Duration end() {
        return INTERVAL.multipliedBy(scrapes.size() - 1L);
    }

    /** The scrapes as promtool's {@code input_series}. A failed scrape marks a series as stale. */
    List<Map<String, String>> inputSeries() {
        return scrapes.stream()
                .flatMap(scrape -> scrape.keySet().stream())
                .distinct()
                .map(series -> Map.of(
                        "series",
                        series,
                        "values",
                        scrapes.stream()
                                .map(scrape -> scrape.containsKey(series)
                                        ? scrape.get(series).toString()
                                        : "stale")
                                .collect(Collectors.joining(" "))))
                .toList();
    }

    private record VirtualClock(SimulatedCluster cluster, long startMillis) implements Clock {
        @Override
        public long wallTime() {
            return startMillis + cluster.time().toMillis();
        }

        @Override
        public long monotonicTime() {
            return cluster.time().toNanos();
        }
    }
}
