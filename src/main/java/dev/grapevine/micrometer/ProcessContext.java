package dev.grapevine.micrometer;

import dev.grapevine.header.Headers;
import dev.grapevine.observe.Destination;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.function.Supplier;

/** The context of a {@code grapevine.process} observation. Its carrier is the received headers. */
public final class ProcessContext extends ReceiverContext<Headers> implements MessagingContext {

    private final Destination destination;
    private final DestinationTags tags;
    private final Supplier<String> id;

    volatile String outcome = "unknown";

    ProcessContext(Destination destination, DestinationTags tags, Headers headers, Supplier<String> id) {
        super(Headers::get, destination.kind() == Destination.Kind.SERVICE ? Kind.SERVER : Kind.CONSUMER);
        this.destination = destination;
        this.tags = tags;
        this.id = id;
        setCarrier(headers);
    }

    /** {@return the id of the message, request or job, which is the same for every attempt} */
    public String messageId() {
        return id.get();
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
        return "process";
    }

    @Override
    public String outcome() {
        return outcome;
    }
}
