package dev.grapevine.vertx;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.CodecException;
import dev.grapevine.codec.Codecs;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.ClusterSerializable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Converts the keys and values that Vert.x allows in a map to a type tag and bytes, and back. */
final class ValueSerializer {

    private static final byte STRING = 1;
    private static final byte BYTE_ARRAY = 2;
    private static final byte BUFFER = 3;
    private static final byte CLUSTER_SERIALIZABLE = 4;
    private static final byte SERIALIZABLE = 5;

    private final ClassLoader loader;

    ValueSerializer(@Nullable ClassLoader loader) {
        this.loader = loader == null ? ValueSerializer.class.getClassLoader() : loader;
    }

    /** Equal keys need equal bytes, and equal JSON objects may differ in the order of their fields. */
    Bytes serializeKey(Object key) {
        return serialize(sorted(key));
    }

    private static Object sorted(Object json) {
        if (json instanceof JsonObject object) {
            JsonObject copy = new JsonObject();
            new TreeSet<>(object.fieldNames()).forEach(name -> copy.put(name, sorted(object.getValue(name))));
            return copy;
        } else if (json instanceof JsonArray array) {
            JsonArray copy = new JsonArray();
            array.forEach(element -> copy.add(sorted(element)));
            return copy;
        }
        return json;
    }

    Bytes serialize(Object value) {
        Buffer out = Buffer.buffer();
        if (value instanceof String text) {
            out.appendByte(STRING).appendBytes(Codecs.utf8().encode(text).toArray());
        } else if (value instanceof byte[] bytes) {
            out.appendByte(BYTE_ARRAY).appendBytes(bytes);
        } else if (value instanceof Buffer buffer) {
            out.appendByte(BUFFER).appendBuffer(buffer);
        } else if (value instanceof ClusterSerializable object) {
            Buffer type = Buffer.buffer(object.getClass().getName());
            Buffer content = Buffer.buffer();
            object.writeToBuffer(content);
            out.appendByte(CLUSTER_SERIALIZABLE)
                    .appendInt(type.length())
                    .appendBuffer(type)
                    .appendBuffer(content);
        } else {
            out.appendByte(SERIALIZABLE).appendBytes(writeObject(value));
        }
        return Bytes.wrap(out.getBytes());
    }

    /**
     * Compares serialized forms, because an entity's {@code equals} may look only at its id. That method still decides
     * for containers, whose class and order may differ, and for a value that serializes differently twice.
     */
    boolean matches(Bytes stored, Object expected) {
        Bytes wanted = serialize(expected);
        if (stored.equals(wanted)) {
            return true;
        }
        Object value = deserialize(stored);
        Bytes again = serialize(value);
        boolean isContainer = value instanceof Iterable || value instanceof Map;
        return again.equals(serialize(deserialize(wanted)))
                || ((isContainer || !again.equals(serialize(deserialize(stored)))) && value.equals(expected));
    }

    Object deserialize(Bytes bytes) {
        try {
            Bytes content = bytes.slice(1, bytes.length() - 1);
            return switch (bytes.get(0)) {
                case STRING -> Codecs.utf8().decode(content);
                case BYTE_ARRAY -> content.toArray();
                case BUFFER -> Buffer.buffer(content.toArray());
                case CLUSTER_SERIALIZABLE -> readClusterSerializable(content);
                case SERIALIZABLE -> readObject(content.toArray());
                default -> throw new CodecException("unknown type " + bytes.get(0));
            };
        } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError error) {
            CodecException cause = redact(error);
            throw new IllegalStateException("Cannot deserialize a map entry: " + cause.getMessage(), cause);
        }
    }

    /** Keeps the name of a missing class, which is no part of the value. */
    private static CodecException redact(Throwable error) {
        return error instanceof ClassNotFoundException
                ? new CodecException(error.toString())
                : CodecException.redact(error);
    }

    private Object readClusterSerializable(Bytes bytes) throws ReflectiveOperationException {
        int length = bytes.asByteBuffer().getInt();
        int start = Integer.BYTES + length;
        // Not initialized, so a class of another type runs no code.
        ClusterSerializable object = Class.forName(
                        bytes.slice(Integer.BYTES, length).utf8(), false, loader)
                .asSubclass(ClusterSerializable.class)
                .getConstructor()
                .newInstance();
        Buffer content =
                Buffer.buffer(bytes.slice(start, bytes.length() - start).toArray());
        // Vert.x allocates the declared length, up to 2 GiB, before it checks it.
        boolean isJson = object.getClass() == JsonObject.class || object.getClass() == JsonArray.class;
        if (isJson && content.getUnsignedInt(0) > content.length()) {
            throw new CodecException("its JSON is truncated");
        }
        object.readFromBuffer(0, content);
        return object;
    }

    private byte[] writeObject(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
                out.writeObject(value);
            }
            readObject(bytes.toByteArray()); // the writer gets the refusal, instead of every reader
            return bytes.toByteArray();
        } catch (IOException | ClassNotFoundException | RuntimeException error) {
            CodecException cause = redact(error);
            throw new IllegalArgumentException(
                    "Cannot put a " + value.getClass().getName() + " in a map: " + cause.getMessage(), cause);
        }
    }

    private Object readObject(byte[] bytes) throws IOException, ClassNotFoundException {
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes)) {
            @Override
            protected Class<?> resolveClass(ObjectStreamClass type) throws IOException, ClassNotFoundException {
                try {
                    return Class.forName(type.getName(), false, loader);
                } catch (ClassNotFoundException primitive) {
                    return super.resolveClass(type);
                }
            }
        }) {
            in.setObjectInputFilter(new PlainDataFilter(in.getObjectInputFilter(), bytes.length));
            return in.readObject();
        }
    }
}
