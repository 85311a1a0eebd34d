package dev.grapevine.spring.cache;

import dev.grapevine.spring.support.PropertyText;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties of cluster-wide cache eviction.
 *
 * @param caches Names of the Spring caches whose evictions apply to all instances.
 */
@ConfigurationProperties("grapevine")
public record GrapevineCacheProperties(@DefaultValue List<String> caches) {

    /** Strips surrounding quotes and spaces from the names, and drops empty and duplicate ones. */
    public GrapevineCacheProperties {
        caches = PropertyText.list(caches);
    }
}
