package dev.grapevine.micrometer;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.Comparison;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Meters of replica convergence, based on the latest anti-entropy comparison of each map with each peer. */
final class ConvergenceMeters {

    /** The maximum number of comparisons that are kept; the oldest is evicted. */
    private static final int MAX_COMPARISONS = 4096;

    private record Key(String map, Origin peer) {}

    private final Map<Key, Comparison> latest = new LinkedHashMap<>();
    private final List<Timer> lags = new CopyOnWriteArrayList<>();

    synchronized void compared(Comparison comparison) {
        Key key = new Key(comparison.map(), comparison.peer());
        BoundedMaps.putLast(latest, key, comparison, MAX_COMPARISONS);
    }

    synchronized void memberGone(Origin member) {
        latest.keySet().removeIf(key -> key.peer.equals(member));
    }

    void writesApplied(int count, Duration lag) {
        for (Timer timer : lags) {
            timer.record(lag);
        }
    }

    private synchronized Collection<Comparison> all() {
        return List.copyOf(latest.values());
    }

    private long missing() {
        return all().stream().mapToLong(Comparison::missingHere).sum();
    }

    private double age(Clock clock, Function<Comparison, @Nullable Instant> since) {
        Instant now = Instant.ofEpochMilli(clock.wallTime());
        double oldest = 0;
        for (Comparison comparison : all()) {
            Instant then = since.apply(comparison);
            oldest = then == null
                    ? oldest
                    : Math.max(oldest, Duration.between(then, now).toMillis() / 1000.0);
        }
        return oldest;
    }

    void bindTo(MeterRegistry registry, Tags tags) {
        lags.add(Timer.builder("grapevine.maps.lag")
                .tags(tags)
                .description("Time from a remote write until it is applied locally, by the two wall clocks")
                .register(registry));
        Gauge.builder("grapevine.maps.missing", this, ConvergenceMeters::missing)
                .tags(tags)
                .description("Writes that peers had and this member lacked at the last comparison")
                .register(registry);
        Clock clock = registry.config().clock();
        age("grapevine.maps.difference.age", tags, meters -> meters.age(clock, Comparison::differsSince))
                .description("Time for which a write has been missing locally or at a peer; 0 if none is")
                .register(registry);
        age("grapevine.maps.compared.age", tags, meters -> meters.age(clock, Comparison::at))
                .description("Time since the last comparison of the least recently compared map and peer")
                .register(registry);
    }

    private Gauge.Builder<ConvergenceMeters> age(String name, Tags tags, ToDoubleFunction<ConvergenceMeters> age) {
        return Gauge.builder(name, this, age).tags(tags).baseUnit("seconds");
    }
}
