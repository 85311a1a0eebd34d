package dev.grapevine.spring.event;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import org.springframework.core.ResolvableType;

/** A shared event type, with its name and codec. */
final class SharedType {

    private final String name;
    private final ResolvableType type;
    private final Codec<Object> codec;
    private volatile boolean readable;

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
     * Serializes an event. The first one is also deserialized, so that the publisher learns if other instances could
     * not read it.
     *
     * @throws IllegalArgumentException if serialization or deserialization fails
     */
    EventFrame write(Object event) {
        try {
            Bytes json = codec.encode(event);
            if (!readable) {
                codec.decode(json);
                readable = true;
            }
            return new EventFrame(name, json);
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
