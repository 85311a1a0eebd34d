package dev.grapevine.spring.session;

import dev.grapevine.spring.support.PropertyText;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties of shared HTTP sessions.
 *
 * @param enabled Whether the instances share their HTTP sessions.
 * @param maxSize Heap for sessions on each instance, at which anonymous ones are evicted. Defaults to a third of the
 *     state budget.
 * @param allowedClasses Classes that sessions may hold besides the application's and common values, as patterns of
 *     jdk.serialFilter. A single * allows every class.
 * @param requireMajority Whether an instance answers 503 unless it reaches a majority of the voters, if those are
 *     three or more and it did not see the absent ones end.
 */
@ConfigurationProperties("grapevine.sessions")
record GrapevineSessionProperties(
        @DefaultValue("false") boolean enabled,
        @Nullable DataSize maxSize,
        @DefaultValue List<String> allowedClasses,
        @DefaultValue("true") Boolean requireMajority) {

    GrapevineSessionProperties {
        if (maxSize != null && maxSize.toKilobytes() < 64) {
            throw new IllegalArgumentException("grapevine.sessions.max-size must be at least 64KB, but was " + maxSize
                    + ". Write its unit, as in 256MB");
        }
        allowedClasses = PropertyText.list(allowedClasses);
        if (!allowedClasses.stream().allMatch(pattern -> pattern.matches("!?[^\\s=;!]+"))) {
            throw new IllegalArgumentException(
                    "grapevine.sessions.allowed-classes must list patterns such as com.example.**, but was "
                            + allowedClasses);
        }
    }
}
