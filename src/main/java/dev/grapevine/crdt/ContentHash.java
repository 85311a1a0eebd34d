package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Origin;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A 64-bit hash of an entry's key, dots, timestamps and values. Members compare their replicas by it, so it must be the
 * same on every platform and in every release.
 *
 * <p>It consumes 16 bytes at a time and mixes by folding a 128-bit product, like wyhash (Wang Yi and others, 2019). It
 * is not cryptographic: an attacker who controls the content can construct collisions.
 */
final class ContentHash {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private static final long FIRST = 0xa0761d6478bd642fL;
    private static final long SECOND = 0xe7037ed1a0b428dbL;

    private ContentHash() {}

    static long of(Bytes key, Siblings siblings) {
        return mix(of(key) ^ FIRST, siblings.hash() ^ SECOND);
    }

    static long of(Dot dot, HybridTimestamp stamp, Bytes value) {
        Origin origin = dot.origin();
        long hash = of(value);
        hash = add(hash, origin.id().high(), origin.id().low());
        hash = add(hash, origin.epoch(), dot.counter());
        return add(hash, stamp.millis(), stamp.counter());
    }

    static long of(Bytes bytes) {
        return bytes.read(ContentHash::of);
    }

    private static long of(byte[] array, int offset, int length) {
        long hash = FIRST;
        int end = offset + length;
        for (int at = offset; end - at > 16; at += 16) {
            hash = add(hash, (long) LONG.get(array, at), (long) LONG.get(array, at + 8));
        }
        // The last 16 bytes or fewer; in a longer array they overlap the previous block.
        long low = 0;
        long high = 0;
        if (length >= 8) {
            low = (long) LONG.get(array, Math.max(offset, end - 16));
            high = (long) LONG.get(array, end - 8);
        } else if (length >= 4) {
            low = (int) INT.get(array, offset);
            high = (int) INT.get(array, end - 4);
        } else if (length > 0) {
            low = (array[offset] & 0xffL) << 16 | (array[offset + length / 2] & 0xffL) << 8 | (array[end - 1] & 0xffL);
        }
        return mix(add(hash, low, high), length ^ SECOND);
    }

    private static long add(long hash, long first, long second) {
        return mix(first ^ SECOND, second ^ hash);
    }

    /** XORs the upper and lower halves of the unsigned 128-bit product. */
    private static long mix(long a, long b) {
        long upper = Math.multiplyHigh(a, b) + ((a >> 63) & b) + ((b >> 63) & a);
        return upper ^ (a * b);
    }
}
