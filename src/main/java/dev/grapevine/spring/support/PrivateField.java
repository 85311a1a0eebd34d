package dev.grapevine.spring.support;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;

/** A field of Spring that no API exposes, and that a later version of Spring may therefore lack. */
@NullMarked
final class PrivateField {

    private final String name;
    private final String consequence;
    private final AtomicBoolean isReported = new AtomicBoolean();

    PrivateField(String name, String consequence) {
        this.name = name;
        this.consequence = consequence;
    }

    /** Returns the value, or logs an error once and returns null if the field is missing or has another type. */
    <T> @Nullable T read(Object owner, Class<T> type) {
        DirectFieldAccessor fields = new DirectFieldAccessor(owner);
        boolean isPresent = fields.isReadableProperty(name);
        Object value = isPresent ? fields.getPropertyValue(name) : null;
        if (isPresent && (value == null || type.isInstance(value))) {
            return type.cast(value);
        }
        if (!isReported.getAndSet(true)) {
            LoggerFactory.getLogger(PrivateField.class)
                    .error(
                            "{} lacks the field '{}' that Grapevine expects, so {}. Use a version of Grapevine that"
                                    + " supports this version of Spring",
                            owner.getClass().getName(),
                            name,
                            consequence);
        }
        return null;
    }
}
