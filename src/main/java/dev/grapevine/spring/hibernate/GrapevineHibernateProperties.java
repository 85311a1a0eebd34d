package dev.grapevine.spring.hibernate;

import dev.grapevine.internal.Arguments;
import dev.grapevine.spring.support.PropertyText;
import java.time.Duration;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationStyle;

/**
 * Configuration properties of Hibernate's second-level cache.
 *
 * @param enabled Whether Hibernate's second-level cache and query cache use Grapevine.
 * @param maxEntries Maximum number of entries of each region.
 * @param timeToLive How long an entry is kept, which bounds the effect of changes that bypass Hibernate.
 * @param replicaLag How far a database replica may lag. What is loaded this soon after a change is cached only until
 *     this time has passed.
 * @param checkMembers Whether to cache only what every member caches. Turn it off if the cluster has members of another
 *     application that never change the cached data.
 * @param regionMaxEntries Maximum number of entries of single regions, by name.
 * @param regionTimeToLive Time to live in single regions, by name.
 */
@ConfigurationProperties("grapevine.hibernate")
record GrapevineHibernateProperties(
        @DefaultValue("false") boolean enabled,
        @DefaultValue("10000") long maxEntries,
        @DefaultValue("1h") Duration timeToLive,
        @DefaultValue("1s") Duration replicaLag,
        @DefaultValue("true") boolean checkMembers,
        @DefaultValue Map<String, Long> regionMaxEntries,
        @DefaultValue Map<String, String> regionTimeToLive) {

    GrapevineHibernateProperties {
        Arguments.atLeast(0, maxEntries, "grapevine.hibernate.max-entries");
        Arguments.positive(timeToLive, "grapevine.hibernate.time-to-live");
        if (replicaLag.isNegative() || replicaLag.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException(
                    "grapevine.hibernate.replica-lag must be between 0 and 1d, but was " + replicaLag);
        }
        regionMaxEntries.forEach(
                (name, max) -> Arguments.atLeast(0, max, "grapevine.hibernate.region-max-entries." + name));
        regionTimeToLive.forEach(GrapevineHibernateProperties::parse);
    }

    Duration timeToLiveOf(String region) {
        String text = regionTimeToLive.get(region);
        return text == null ? timeToLive : parse(region, text);
    }

    /** The durations are bound as text, because Spring would otherwise ignore the regions whose names have dots. */
    private static Duration parse(String region, String text) {
        String property = "grapevine.hibernate.region-time-to-live." + region;
        Duration time;
        try {
            time = DurationStyle.detectAndParse(PropertyText.value(text, Duration.class));
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(property + " must be a duration such as 10m, but was " + text, invalid);
        }
        Arguments.positive(time, property);
        return time;
    }
}
