package dev.grapevine.protocol.stores.replica;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A writer's statement that all its writes up to a timestamp have been removed, except in some stores. It replaces any
 * number of tombstones. Once true it stays true, so every member may act on it, however little else it knows.
 *
 * @param upTo a timestamp of the writer's own clock, which is compared only with those of its writes
 * @param isClosed whether the writer starts on no further store
 * @param except the writer's last counter in each store that it was using, by {@linkplain #hash hash} of the name
 */
public record Horizon(HybridTimestamp upTo, boolean isClosed, Map<Long, Long> except) {

    /** The maximum number of exceptions, which take 256 KiB. */
    public static final int MAX_EXCEPTIONS = 16_384;

    private static final byte VERSION = 1;
    private static final int KEY_BYTES = 3 * Long.BYTES;
    private static final int HEAD_BYTES = 2 + Long.BYTES + Integer.BYTES;
    private static final int EXCEPTION_BYTES = 2 * Long.BYTES;

    /** Returns the hash that stands for a store. It is stored data. */
    public static long hash(String store) {
        long hash = store.length();
        for (int i = 0; i < store.length(); i++) {
            hash = Long.rotateLeft((hash ^ store.charAt(i)) * 0x9e3779b97f4a7c15L, 31);
        }
        return hash;
    }

    /** Returns this horizon without the exceptions for stores that have been emptied since. */
    public Horizon without(Collection<Long> emptied) {
        Map<Long, Long> rest = new TreeMap<>(except);
        emptied.forEach(rest::remove);
        return new Horizon(upTo, isClosed, rest);
    }

    /** Combines two horizons of one writer. */
    Horizon join(Horizon other) {
        int order = upTo.compareTo(other.upTo);
        if (order != 0) {
            return order > 0 ? this : other;
        }
        Map<Long, Long> both = new TreeMap<>(except);
        both.keySet().retainAll(other.except.keySet());
        return new Horizon(upTo, isClosed || other.isClosed, both);
    }

    public static Bytes key(Origin writer) {
        return new BytesWriter(KEY_BYTES).writeFixedOrigin(writer).toBytes();
    }

    /** Decodes a key; returns null if it is malformed. */
    static @Nullable Origin writer(Bytes key) {
        ByteBuffer in = key.asByteBuffer();
        return key.length() != KEY_BYTES ? null : new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
    }

    public int size() {
        return HEAD_BYTES + EXCEPTION_BYTES * except.size();
    }

    public Bytes toBytes() {
        BytesWriter out = new BytesWriter(size()).writeByte(VERSION).writeBoolean(isClosed);
        out.writeLong(upTo.millis()).writeInt(upTo.counter());
        except.forEach((store, counter) -> out.writeLong(store).writeLong(counter));
        return out.toBytes();
    }

    /** Decodes a value; returns null if it is malformed or has another version. */
    static @Nullable Horizon read(Bytes value) {
        ByteBuffer in = value.asByteBuffer();
        if (in.remaining() < HEAD_BYTES
                || (in.remaining() - HEAD_BYTES) % EXCEPTION_BYTES != 0
                || in.get() != VERSION) {
            return null;
        }
        boolean isClosed = in.get() != 0;
        HybridTimestamp upTo = new HybridTimestamp(in.getLong(), in.getInt());
        Map<Long, Long> except = new TreeMap<>();
        while (in.hasRemaining()) {
            except.put(in.getLong(), in.getLong());
        }
        return new Horizon(upTo, isClosed, except);
    }
}
