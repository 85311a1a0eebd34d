package dev.grapevine.spring.cache;

import dev.grapevine.spring.support.PropertyText;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * This property names the caches that evict on all instances.
 *
 * @param caches Names of Spring's caches from which every eviction is made on all instances.
 */
@ConfigurationProperties("grapevine")
public record GrapevineCacheProperties(@DefaultValue List<String> caches) {

    /** Leaves out what is none of the names, see {@link PropertyText}. */
    public GrapevineCacheProperties {
        caches = PropertyText.list(caches);
    }
}
