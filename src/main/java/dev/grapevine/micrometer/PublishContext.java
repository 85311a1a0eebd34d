package dev.grapevine.micrometer;

import dev.grapevine.observe.Destination;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The context of a {@code grapevine.publish} observation. Its carrier collects the trace headers to send. */
public final class PublishContext extends SenderContext<Map<String, String>> implements MessagingContext {

    private final Destination destination;
    private final DestinationTags tags;
    private final String operation;

    volatile String outcome = "unknown";

    PublishContext(Destination destination, DestinationTags tags, String operation) {
        super(PublishContext::set, destination.kind() == Destination.Kind.SERVICE ? Kind.CLIENT : Kind.PRODUCER);
        this.destination = destination;
        this.tags = tags;
        this.operation = operation;
        setCarrier(new HashMap<>());
    }

    private static void set(@Nullable Map<String, String> carrier, String name, @Nullable String value) {
        if (carrier != null && value != null) {
            carrier.put(name, value);
        }
    }

    Map<String, String> traceHeaders() {
        return Objects.requireNonNull(getCarrier());
    }

    @Override
    public Destination destination() {
        return destination;
    }

    @Override
    public String destinationTag() {
        return tags.of(destination);
    }

    @Override
    public String operation() {
        return operation;
    }

    @Override
    public String outcome() {
        return outcome;
    }
}
