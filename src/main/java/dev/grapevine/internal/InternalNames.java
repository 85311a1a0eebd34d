package dev.grapevine.internal;

import static dev.grapevine.internal.Trait.BOOKKEEPING;
import static dev.grapevine.internal.Trait.BYPASSES_ZONE_RELAYS;
import static dev.grapevine.internal.Trait.CONFIRMS_WITHOUT_DISK;
import static dev.grapevine.internal.Trait.ESSENTIAL;
import static dev.grapevine.internal.Trait.HIDDEN_FROM_PATTERNS;
import static dev.grapevine.internal.Trait.INTERNAL;
import static dev.grapevine.internal.Trait.REPORTS_INTERRUPTED_SHUTDOWN;

import java.util.EnumSet;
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

    private InternalNames() {}

    static Set<Trait> traitsOfTopic(String topic) {
        return switch (topic) {
            case STOMP_TOPIC -> EnumSet.of(INTERNAL, HIDDEN_FROM_PATTERNS);
            case "spring.events", "springCloudBus" -> EnumSet.of(HIDDEN_FROM_PATTERNS);
            default ->
                topic.startsWith(CACHE_PREFIX)
                        ? EnumSet.of(INTERNAL, HIDDEN_FROM_PATTERNS, BYPASSES_ZONE_RELAYS, REPORTS_INTERRUPTED_SHUTDOWN)
                        : Set.of();
        };
    }

    static Set<Trait> traitsOfStore(String store) {
        return switch (store) {
            case "grapevine.jobs",
                    "grapevine.replicas",
                    "grapevine.responders",
                    "grapevine.subscribers",
                    "grapevine.workers",
                    "vertx.nodes",
                    "vertx.consumers" -> EnumSet.of(INTERNAL, ESSENTIAL);
            case "grapevine.horizons" -> EnumSet.of(INTERNAL, ESSENTIAL, BOOKKEEPING);
            case "grapevine.leases" -> EnumSet.of(INTERNAL, ESSENTIAL, CONFIRMS_WITHOUT_DISK, BOOKKEEPING);
            case "grapevine.schedules" -> EnumSet.of(INTERNAL, BOOKKEEPING);
            case "vertx.updates" -> EnumSet.of(INTERNAL);
            default -> store.startsWith("grapevine.") ? EnumSet.of(INTERNAL) : Set.of();
        };
    }
}
