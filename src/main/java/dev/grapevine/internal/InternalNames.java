package dev.grapevine.internal;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Tells the library's own stores, services and topics from the application's. Reserved names are not refused, because
 * the integrations open theirs through the public API.
 */
@NullMarked
public final class InternalNames {

    /** The prefix of the internal topics. Applications may have topics with the shorter prefix, and patterns for them. */
    public static final String CACHE_PREFIX = "grapevine.cache.";

    /** Carries users' STOMP messages. No pattern matches its prefix in any release, so no wildcard receives them. */
    public static final String STOMP_TOPIC = CACHE_PREFIX + "spring.stomp";

    private static final String PREFIX = "grapevine.";

    private static final List<String> OF_VERTX = List.of("vertx.updates", "vertx.nodes", "vertx.consumers");

    /** These carry the application's events, so they are traced. */
    private static final List<String> EVENT_TOPICS = List.of("spring.events", "springCloudBus");

    private static final List<String> SYSTEM_STORES = List.of(
            "grapevine.jobs",
            "grapevine.replicas",
            "grapevine.horizons",
            "grapevine.responders",
            "grapevine.subscribers",
            "grapevine.workers",
            "grapevine.leases",
            "vertx.nodes",
            "vertx.consumers");

    private static final List<String> LEASE_STORES =
            List.of("grapevine.leases", "grapevine.once", "grapevine.schedules");

    private InternalNames() {}

    /** Returns whether a store or a service belongs to the library. */
    public static boolean isInternal(String name) {
        return name.startsWith(PREFIX) || OF_VERTX.contains(name);
    }

    /** Returns whether a topic belongs to the library. */
    public static boolean isInternalTopic(String topic) {
        return topic.startsWith(CACHE_PREFIX);
    }

    /** Returns whether a topic carries the evictions of a shared cache. */
    public static boolean isEvictionTopic(String topic) {
        return isInternalTopic(topic) && !topic.equals(STOMP_TOPIC);
    }

    /** Returns whether a topic's messages have a format of the library's, so that no pattern may match it. */
    public static boolean isHiddenFromPatterns(String topic) {
        return isInternalTopic(topic) || EVENT_TOPICS.contains(topic);
    }

    /** Returns whether the cluster depends on an internal store, which is then not listed, dropped or refused a write. */
    public static boolean isSystemStore(String store) {
        return SYSTEM_STORES.contains(store);
    }

    /** Returns whether a store holds leases, or the records that are written under them. */
    public static boolean isLeaseStore(String store) {
        return LEASE_STORES.contains(store);
    }
}
