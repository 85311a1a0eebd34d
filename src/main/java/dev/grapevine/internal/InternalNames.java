package dev.grapevine.internal;

import static dev.grapevine.internal.Trait.BOOKKEEPING;
import static dev.grapevine.internal.Trait.BYPASSES_ZONE_RELAYS;
import static dev.grapevine.internal.Trait.CONFIRMS_WITHOUT_DISK;
import static dev.grapevine.internal.Trait.ESSENTIAL;
import static dev.grapevine.internal.Trait.HIDDEN_FROM_PATTERNS;
import static dev.grapevine.internal.Trait.INTERNAL;
import static dev.grapevine.internal.Trait.REPORTS_INTERRUPTED_SHUTDOWN;
import static java.util.Map.entry;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The table of the library's own names and their {@linkplain Trait traits}. An exact name goes before a prefix. The names
 * are stored and sent, and must not change. They are not refused, because the integrations use the public API.
 */
@NullMarked
public final class InternalNames {

    /** The prefix of the internal topics. Applications may have topics with the shorter prefix, and patterns for them. */
    public static final String CACHE_PREFIX = "grapevine.cache.";

    /** Carries users' STOMP messages. No pattern matches its prefix in any release, so no wildcard receives them. */
    public static final String STOMP_TOPIC = CACHE_PREFIX + "spring.stomp";

    private static final Set<Trait> CACHE_TOPIC =
            Set.of(INTERNAL, HIDDEN_FROM_PATTERNS, BYPASSES_ZONE_RELAYS, REPORTS_INTERRUPTED_SHUTDOWN);

    private static final Map<String, Set<Trait>> TOPICS = Map.ofEntries(
            entry(STOMP_TOPIC, Set.of(INTERNAL, HIDDEN_FROM_PATTERNS)),
            entry("spring.events", Set.of(HIDDEN_FROM_PATTERNS)),
            entry("springCloudBus", Set.of(HIDDEN_FROM_PATTERNS)));

    private static final String STORE_PREFIX = "grapevine.";
    private static final Set<Trait> PREFIXED_STORE = Set.of(INTERNAL);

    private static final Map<String, Set<Trait>> STORES = Map.ofEntries(
            entry("grapevine.jobs", Set.of(INTERNAL, ESSENTIAL)),
            entry("grapevine.replicas", Set.of(INTERNAL, ESSENTIAL)),
            entry("grapevine.horizons", Set.of(INTERNAL, ESSENTIAL, BOOKKEEPING)),
            entry("grapevine.responders", Set.of(INTERNAL, ESSENTIAL)),
            entry("grapevine.subscribers", Set.of(INTERNAL, ESSENTIAL)),
            entry("grapevine.workers", Set.of(INTERNAL, ESSENTIAL)),
            entry("grapevine.leases", Set.of(INTERNAL, ESSENTIAL, CONFIRMS_WITHOUT_DISK, BOOKKEEPING)),
            entry("grapevine.once", Set.of(INTERNAL, CONFIRMS_WITHOUT_DISK)),
            entry("grapevine.schedules", Set.of(INTERNAL, CONFIRMS_WITHOUT_DISK, BOOKKEEPING)),
            entry("vertx.nodes", Set.of(INTERNAL, ESSENTIAL)),
            entry("vertx.consumers", Set.of(INTERNAL, ESSENTIAL)),
            entry("vertx.updates", Set.of(INTERNAL)));

    private InternalNames() {}

    static Set<Trait> traitsOfTopic(String topic) {
        return TOPICS.getOrDefault(topic, topic.startsWith(CACHE_PREFIX) ? CACHE_TOPIC : Set.of());
    }

    static Set<Trait> traitsOfStore(String store) {
        return STORES.getOrDefault(store, store.startsWith(STORE_PREFIX) ? PREFIXED_STORE : Set.of());
    }
}
