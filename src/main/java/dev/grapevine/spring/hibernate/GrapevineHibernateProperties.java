package dev.grapevine.spring.hibernate;

import dev.grapevine.internal.Arguments;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties of Hibernate's second-level cache.
 *
 * @param enabled Whether Hibernate's second-level cache and query cache use Grapevine.
 * @param maxEntries Maximum number of entries of each region.
 * @param timeToLive How long an entry is kept, which bounds the effect of changes that bypass Hibernate.
 * @param checkMembers Whether to cache only what every member caches. Turn it off if the cluster has members of another
 *     application that never change the cached data.
 * @param regions Settings of single regions, by name.
 */
@ConfigurationProperties("grapevine.hibernate")
record GrapevineHibernateProperties(
        @DefaultValue("false") boolean enabled,
        @DefaultValue("10000") long maxEntries,
        @DefaultValue("1h") Duration timeToLive,
        @DefaultValue("true") boolean checkMembers,
        @DefaultValue Map<String, Region> regions) {

    GrapevineHibernateProperties {
        Region unused = new Region(maxEntries, timeToLive); // validates them
    }

    /**
     * The settings of a region that differ from the defaults.
     *
     * @param maxEntries Maximum number of entries.
     * @param timeToLive How long an entry is kept.
     */
    record Region(@Nullable Long maxEntries, @Nullable Duration timeToLive) {

        Region {
            Arguments.atLeast(0, maxEntries == null ? 0 : maxEntries, "max-entries");
            Arguments.check(
                    timeToLive == null || !timeToLive.isNegative(),
                    "time-to-live must not be negative",
                    "" + timeToLive);
        }
    }
}
