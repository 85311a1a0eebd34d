package dev.grapevine.spring;

import java.time.Duration;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.util.unit.DataSize;

/**
 * Validates property values. Errors give the full property name, and Spring Boot reports them without a stack trace.
 */
final class PropertyValidator {

    private PropertyValidator() {}

    static Duration positive(String property, Duration value) {
        if (value.isZero() || value.isNegative()) {
            throw invalid(property, value, "It must be positive.");
        }
        return value;
    }

    static Duration atLeast(String property, Duration value, Duration min) {
        if (value.compareTo(min) < 0) {
            throw invalid(property, value, "It must be at least " + min + ".");
        }
        return value;
    }

    static Duration shorter(String property, Duration value, String than, Duration limit) {
        if (value.compareTo(limit) >= 0) {
            throw invalid(property, value, "It must be shorter than '" + than + "' (" + limit + ").");
        }
        return value;
    }

    static int atLeast(String property, int value, int min) {
        if (value < min) {
            throw invalid(property, value, "It must be at least " + min + ".");
        }
        return value;
    }

    static long positive(String property, DataSize value) {
        if (value.toBytes() < 1) {
            throw invalid(property, value, "It must be at least 1 byte.");
        }
        return value.toBytes();
    }

    static int between(String property, DataSize value, long min, long max) {
        if (value.toBytes() < min || value.toBytes() > max) {
            throw invalid(property, value, "It must be at least " + min + " and at most " + max + " bytes.");
        }
        return (int) value.toBytes();
    }

    /** Rejects an unresolved placeholder, which Spring leaves in place and which would be used as a name. */
    static void resolved(String property, String value) {
        if (value.contains("${")) {
            throw invalid(
                    property,
                    value,
                    "The placeholder could not be resolved. Define the property or environment variable that it names.");
        }
    }

    /** Runs an action that may throw {@link IllegalArgumentException}, and attributes the failure to the property. */
    static void valid(String property, Object value, Runnable use) {
        try {
            use.run();
        } catch (IllegalArgumentException e) {
            throw invalid(property, value, String.valueOf(e.getMessage()));
        }
    }

    private static InvalidConfigurationPropertyValueException invalid(String property, Object value, String reason) {
        return new InvalidConfigurationPropertyValueException(property, value, reason);
    }
}
