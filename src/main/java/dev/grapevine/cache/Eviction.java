package dev.grapevine.cache;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The message that an instance publishes about one cache.
 *
 * @param keys the keys that all instances must evict
 * @param newcomers members that may have missed earlier evictions
 * @param history the sender's earlier evictions, for the newcomers; null if there are none
 * @param range the numbers of these evictions
 */
record Eviction(
        EvictionKeys<Bytes> keys,
        Set<Origin> newcomers,
        @Nullable History history,
        Range range) {

    /**
     * A run of the sender's evictions of this cache. Their numbers increase, but are not consecutive.
     *
     * @param after the number of the eviction that precedes the run, or 0 if there is none
     * @param last the number of the last eviction in the run
     */
    record Range(long after, long last) {}

    /**
     * Past evictions by their age in nanoseconds. Ages need no synchronized clocks: transit only makes them look more
     * recent.
     *
     * @param ages the recently evicted keys
     * @param otherAge the age of the latest eviction that is not listed
     */
    record History(Map<Bytes, Long> ages, long otherAge) {

        /** Returns the keys that were evicted at most {@code age} ago. */
        EvictionKeys<Bytes> within(long age) {
            EvictionKeys<Bytes> keys = otherAge <= age ? EvictionKeys.all() : new EvictionKeys<>();
            ages.forEach((key, keyAge) -> {
                if (keyAge <= age) {
                    keys.add(key);
                }
            });
            return keys;
        }

        private void write(BytesWriter out) {
            out.writeInt(ages.size());
            ages.forEach((key, age) -> out.writeSized(key).writeLong(age));
            out.writeLong(otherAge);
        }

        private static History read(Bytes bytes, ByteBuffer in) {
            Map<Bytes, Long> ages = new LinkedHashMap<>();
            for (int left = in.getInt(); left > 0; left--) {
                ages.put(readKey(bytes, in), in.getLong());
            }
            return new History(ages, in.getLong());
        }
    }

    /** Copies the key, since the eviction log would otherwise retain the whole frame. */
    private static Bytes readKey(Bytes bytes, ByteBuffer in) {
        int length = in.getInt();
        Bytes key = Bytes.wrap(bytes.slice(in.position(), length).toArray());
        in.position(in.position() + length);
        return key;
    }

    /**
     * Encodes counts and lengths as four bytes each; a key count of -1 means all keys. The history is present only if
     * there are newcomers, and the range follows it. Trailing data from later versions is ignored.
     */
    static final Codec<Eviction> CODEC = new Codec<>() {

        private static final int ALL = -1;

        @Override
        public String name() {
            return "cache-eviction";
        }

        @Override
        public Bytes encode(Eviction eviction) {
            Collection<Bytes> keys = eviction.keys().named();
            BytesWriter out = new BytesWriter().writeInt(eviction.keys().isAll() ? ALL : keys.size());
            keys.forEach(out::writeSized);
            out.writeInt(eviction.newcomers().size());
            eviction.newcomers().forEach(out::writeFixedOrigin);
            if (eviction.history != null) {
                eviction.history.write(out);
            }
            return out.writeLong(eviction.range.after)
                    .writeLong(eviction.range.last)
                    .toBytes();
        }

        @Override
        public Eviction decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            EvictionKeys<Bytes> keys = new EvictionKeys<>();
            int count = in.getInt();
            if (count < 0) {
                keys.addAll();
            }
            for (int i = 0; i < count; i++) {
                keys.add(readKey(bytes, in));
            }
            Set<Origin> newcomers = new LinkedHashSet<>();
            for (int left = in.getInt(); left > 0; left--) {
                newcomers.add(new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong()));
            }
            History history = newcomers.isEmpty() ? null : History.read(bytes, in);
            return new Eviction(keys, newcomers, history, new Range(in.getLong(), in.getLong()));
        }
    };
}
