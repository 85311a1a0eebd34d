package dev.grapevine.spring.event;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import org.springframework.core.ResolvableType;

/** A shared event type, with its name and codec. */
final class SharedType {

    private final String name;
    private final ResolvableType type;
    private final Codec<Object> codec;

    SharedType(String name, ResolvableType type, Codec<Object> codec) {
        this.name = name;
        this.type = type;
        this.codec = codec;
    }

    String name() {
        return name;
    }

    ResolvableType type() {
        return type;
    }

    /**
     * Serializes an event.
     *
     * @throws IllegalArgumentException if JSON cannot carry it
     */
    EventFrame write(Object event) {
        try {
            return new EventFrame(name, codec.encode(event));
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    type + " is shared as '" + name + "', but cannot be serialized to JSON and deserialized again",
                    CodecException.redact(e));
        }
    }

    Object read(EventFrame event) {
        return codec.decode(event.payload());
    }
}
