package dev.grapevine.micrometer;

import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.Tuning;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Meters of the current gossip and topic repair rates, and of the reasons why they were adjusted. */
final class GossipMeters {

    private final AtomicLong decisions = new AtomicLong();
    private volatile @Nullable Tuning tuning;

    void tuned(Tuning changed) {
        tuning = changed;
        decisions.incrementAndGet();
    }

    void bindTo(MeterRegistry registry, Tags tags) {
        FunctionCounter.builder("grapevine.gossip.decisions", decisions, AtomicLong::get)
                .tags(tags)
                .description("Adjustments of the gossip rate")
                .register(registry);
        Gauge.builder("grapevine.gossip.loss", this, meters -> meters.value(Tuning::loss))
                .tags(tags)
                .description("Loss ratio at the last adjustment")
                .register(registry);
        bind(registry, tags.and("gossip", "membership"), Tuning::membership);
        bind(registry, tags.and("gossip", "writes"), Tuning::writes);
        bindTopics(registry, tags.and("gossip", "topics"));
    }

    private void bind(MeterRegistry registry, Tags tags, Function<Tuning, Pace> pace) {
        Gauge.builder(
                        "grapevine.gossip.fanout",
                        this,
                        meters -> meters.value(t -> pace.apply(t).fanout()))
                .tags(tags)
                .description("Peers per gossip round")
                .register(registry);
        bindInterval(registry, tags, tuning -> pace.apply(tuning).interval());
        Gauge.builder(
                        "grapevine.gossip.batch",
                        this,
                        meters -> meters.value(t -> pace.apply(t).batchBytes()))
                .tags(tags)
                .baseUnit("bytes")
                .description("Maximum bytes per peer and round")
                .register(registry);
        bindReasons(registry, tags, tuning -> pace.apply(tuning).reasons());
    }

    private void bindTopics(MeterRegistry registry, Tags tags) {
        bindInterval(registry, tags, tuning -> tuning.topics().digestInterval());
        bindReasons(registry, tags, tuning -> tuning.topics().reasons());
        Gauge.builder(
                        "grapevine.gossip.retry",
                        this,
                        meters -> meters.value(t -> seconds(t.topics().pullRetry())))
                .tags(tags)
                .baseUnit("seconds")
                .description("Timeout after which missing messages are requested again")
                .register(registry);
        Gauge.builder(
                        "grapevine.gossip.repair",
                        this,
                        meters -> meters.value(t -> t.topics().repairBytesPerSecond()))
                .tags(tags)
                .baseUnit("bytes")
                .description("Maximum bytes retransmitted per second; 0 if unlimited")
                .register(registry);
    }

    private void bindInterval(MeterRegistry registry, Tags tags, Function<Tuning, Duration> interval) {
        Gauge.builder("grapevine.gossip.interval", this, meters -> meters.value(t -> seconds(interval.apply(t))))
                .tags(tags)
                .baseUnit("seconds")
                .description("Interval between gossip rounds")
                .register(registry);
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / 1e9;
    }

    private void bindReasons(MeterRegistry registry, Tags tags, Function<Tuning, Set<Pace.Reason>> reasons) {
        for (Pace.Reason reason : Pace.Reason.values()) {
            Gauge.builder(
                            "grapevine.gossip.reason",
                            this,
                            meters -> meters.value(t -> reasons.apply(t).contains(reason) ? 1 : 0))
                    .tags(tags.and("reason", TagValues.of(reason)))
                    .description("1 while this reason makes the gossip rate differ from the configured one")
                    .register(registry);
        }
    }

    /** Returns 0 before the first adjustment. */
    private double value(ToDoubleFunction<Tuning> of) {
        Tuning now = tuning;
        return now == null ? 0 : of.applyAsDouble(now);
    }
}
