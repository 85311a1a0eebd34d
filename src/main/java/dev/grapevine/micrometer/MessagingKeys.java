package dev.grapevine.micrometer;

import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import org.jspecify.annotations.Nullable;

/** The names and keys that both default conventions use. */
final class MessagingKeys {

    private static final KeyValue SYSTEM = KeyValue.of("messaging.system", "grapevine");

    private MessagingKeys() {}

    static String spanName(MessagingContext context) {
        return context.operation() + " " + context.destinationTag();
    }

    /** Lists the keys in sorted order, which saves sorting them for each message. */
    static KeyValues lowCardinality(MessagingContext context, String operationType) {
        return KeyValues.of(
                KeyValue.of(
                        "grapevine.destination.kind",
                        TagValues.of(context.destination().kind())),
                KeyValue.of("grapevine.outcome", context.outcome()),
                KeyValue.of("messaging.destination.name", context.destinationTag()),
                KeyValue.of("messaging.operation.name", context.operation()),
                KeyValue.of("messaging.operation.type", operationType),
                SYSTEM);
    }

    static KeyValues highCardinality(MessagingContext context, @Nullable Throwable error) {
        KeyValues keys =
                KeyValues.of("grapevine.destination", context.destination().name());
        return error == null ? keys : keys.and("error.type", error.getClass().getName());
    }
}
