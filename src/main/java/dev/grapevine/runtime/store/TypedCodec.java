package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.crdt.TypedValue;

/**
 * A codec that prefixes each value with its data type and time to live.
 *
 * @param type the data type, which every decoded value must have
 * @param timeToLive in milliseconds, or {@link TypedValue#FOR_EVER}
 * @param content the codec of the values themselves
 */
record TypedCodec<V>(StoreType type, long timeToLive, Codec<V> content) implements Codec<V> {

    @Override
    public String name() {
        return content.name();
    }

    @Override
    public Bytes encode(V value) {
        return typed(content.encode(value));
    }

    @Override
    public Bytes encodeUpdate(Bytes stored, V value) {
        return typed(content.encodeUpdate(TypedValue.read(stored).content(), value));
    }

    @Override
    public boolean matches(Bytes stored, V expected) {
        return content.matches(TypedValue.read(stored).content(), expected);
    }

    private Bytes typed(Bytes encoded) {
        return new TypedValue(type.number(), type == StoreType.PRESENCE, timeToLive, encoded).toBytes();
    }

    @Override
    public V decode(Bytes bytes) {
        TypedValue value = TypedValue.read(bytes);
        if (value.type() != type.number()) {
            throw new CodecException("The value belongs to " + StoreType.describe(value.type())
                    + ", but the store is open on this member as " + type);
        }
        return content.decode(value.content());
    }
}
