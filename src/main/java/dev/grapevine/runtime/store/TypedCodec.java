package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.TypedValue;

/**
 * Writes values with their type and time to live.
 *
 * @param type the type, which is expected of each value that is read
 * @param timeToLive in milliseconds, or {@link TypedValue#FOR_EVER}
 * @param content how the values themselves become bytes
 */
record TypedCodec<V>(StoreType type, long timeToLive, Codec<V> content) implements Codec<V> {

    @Override
    public String name() {
        return content.name();
    }

    @Override
    public Bytes encode(V value) {
        return new TypedValue(type.number(), type == StoreType.PRESENCE, timeToLive, content.encode(value)).toBytes();
    }

    @Override
    public V decode(Bytes bytes) {
        TypedValue value = TypedValue.read(bytes);
        if (value.type() != type.number()) {
            throw new IllegalArgumentException(
                    "This belongs to " + StoreType.describe(value.type()) + ", and was opened here as " + type);
        }
        return content.decode(value.content());
    }
}
