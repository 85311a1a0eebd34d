package dev.grapevine.micrometer;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A group of meters for each of a limited number of topics, services or queues. Names come from the application and
 * from peers, so their cardinality must be bounded.
 */
final class MetersByName<G extends MetersByName.Group> {

    /** The name under which all names beyond the limit are counted. */
    private static final String OTHER = "other";

    /** The meters of one name. */
    interface Group {
        void bindTo(MeterRegistry registry, Tags tags);
    }

    private final Tags tags;
    private final String tag;
    private final int maxNames;
    private final Supplier<G> factory;
    private final G other;
    private final Map<String, G> groups = new ConcurrentHashMap<>();
    private final List<MeterRegistry> registries = new ArrayList<>();
    private volatile boolean full;

    MetersByName(Tags tags, String tag, int maxNames, Supplier<G> factory) {
        this.tags = tags;
        this.tag = tag;
        this.maxNames = maxNames;
        this.factory = factory;
        this.other = factory.get();
        this.full = maxNames == 0;
    }

    G of(String name) {
        @Nullable G known = groups.get(name);
        if (known != null) {
            return known;
        }
        return full ? other : admit(name);
    }

    private synchronized G admit(String name) {
        @Nullable G known = groups.get(name);
        if (known != null) {
            return known;
        }
        if (full || name.equals(OTHER)) {
            return other;
        }
        G group = factory.get();
        registries.forEach(registry -> group.bindTo(registry, tags.and(tag, name)));
        groups.put(name, group);
        full = groups.size() >= maxNames;
        return group;
    }

    synchronized void bindTo(MeterRegistry registry) {
        registries.add(registry);
        other.bindTo(registry, tags.and(tag, OTHER));
        groups.forEach((name, group) -> group.bindTo(registry, tags.and(tag, name)));
    }
}
