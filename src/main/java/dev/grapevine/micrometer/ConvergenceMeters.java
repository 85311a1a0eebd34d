package dev.grapevine.micrometer;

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

/** Whether the maps of a node are equal with those of its peers, by the latest comparison of each with each. */
final class ConvergenceMeters {

    /** Most comparisons that are kept; the eldest gives way. */
    private static final int MAX_COMPARISONS = 4096;

    private record Key(String map, Origin peer) {}

    private final Map<Key, Comparison> latest = new LinkedHashMap<>();
    private final List<Timer> lags = new CopyOnWriteArrayList<>();

    synchronized void compared(Comparison comparison) {
        Key key = new Key(comparison.map(), comparison.peer());
        latest.remove(key);
        latest.put(key, comparison);
        if (latest.size() > MAX_COMPARISONS) {
            latest.remove(latest.keySet().iterator().next());
        }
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
                .description("From a write of another member to its being applied here, by the two wall clocks")
                .register(registry));
        Gauge.builder("grapevine.maps.missing", this, ConvergenceMeters::missing)
                .tags(tags)
                .description("Writes that peers had and this member had not when their maps were last compared")
                .register(registry);
        Clock clock = registry.config().clock();
        age("grapevine.maps.difference.age", tags, meters -> meters.age(clock, Comparison::differsSince))
                .description("For how long a write has been missing here or at a peer; 0 if none is")
                .register(registry);
        age("grapevine.maps.compared.age", tags, meters -> meters.age(clock, Comparison::at))
                .description("How long ago the map and peer were compared that have waited longest for it")
                .register(registry);
    }

    private Gauge.Builder<ConvergenceMeters> age(String name, Tags tags, ToDoubleFunction<ConvergenceMeters> age) {
        return Gauge.builder(name, this, age).tags(tags).baseUnit("seconds");
    }
}
