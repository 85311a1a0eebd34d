package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.MemberId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A request between the members of a store, or the reply to one that runs no commands.
 *
 * @param excluded the members that have not answered the sender, and the sender itself if it is leaving
 * @param view the hash of the members among which the sender ranks. Never 0, which 0.8.0 takes for an
 *     older member
 * @param isComplete whether the receiver has confirmed all buckets that were handed over to it
 */
record BucketMessage(byte type, List<MemberId> excluded, List<Item> items, long view, boolean isComplete) {

    /** Runs the items as commands. The reply is their replies, joined. */
    static final byte RUN = 1;
    /** Carries copies of buckets. Without items, it is a probe. */
    static final byte MERGE = 2;
    /** Asks for the buckets of the items' keys. Without items, a leaver gets its reply after the hand-over. */
    static final byte SYNC = 3;

    /** Above the size of a message without members and items. */
    static final int HEADER_BYTES = 32;

    private static final byte VERSION = 1;

    /** A bucket, a command or a key. Times are relative, so that no clocks are compared. */
    record Item(
            BucketKey key,
            long nanosToLive,
            boolean wasRefused,
            Bytes data,
            long resetNanos,
            long generation,
            long stamp) {

        Item(BucketKey key, Bytes data) {
            this(key, 0, false, data, 0, 0, 0);
        }

        /** Returns the size in a merge, which is the largest. */
        int size() {
            return 53 + data.length();
        }
    }

    static final Codec<BucketMessage> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "grapevine-buckets";
        }

        @Override
        public Bytes encode(BucketMessage message) {
            int size = HEADER_BYTES + 16 * message.excluded.size();
            for (Item item : message.items) {
                size += item.size();
            }
            ByteBuffer out = ByteBuffer.allocate(size);
            out.put(message.type).putInt(message.excluded.size()).putInt(message.items.size());
            message.excluded.forEach(id -> out.putLong(id.high()).putLong(id.low()));
            for (Item item : message.items) {
                out.putLong(item.key.high).putLong(item.key.low);
                out.putLong(item.nanosToLive).put((byte) (item.wasRefused ? 1 : 0));
                out.putInt(item.data.length()).put(item.data.asByteBuffer());
            }
            out.put(VERSION).putLong(message.view).put((byte) (message.isComplete ? 1 : 0));
            if (message.type == MERGE) {
                message.items.forEach(item ->
                        out.putLong(item.resetNanos).putLong(item.generation).putLong(item.stamp));
            }
            return Bytes.wrap(out.array(), 0, out.position());
        }

        @Override
        public BucketMessage decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer().slice();
            byte type = in.get();
            int members = in.getInt();
            int count = in.getInt();
            if (type < RUN || type > SYNC || (type == RUN && count < 1)) {
                throw new IllegalArgumentException("Invalid bucket message: type " + type + ", " + count + " items");
            }
            List<MemberId> excluded = new ArrayList<>();
            for (int i = 0; i < members; i++) {
                excluded.add(new MemberId(in.getLong(), in.getLong()));
            }
            List<Item> items = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                BucketKey key = new BucketKey(in.getLong(), in.getLong());
                long nanosToLive = in.getLong();
                boolean wasRefused = in.get() != 0;
                int length = in.getInt();
                items.add(new Item(key, nanosToLive, wasRefused, bytes.slice(in.position(), length), 0, 0, 0));
                in.position(in.position() + length);
            }
            if (!in.hasRemaining() || in.get() != VERSION) {
                throw new IllegalArgumentException("Unknown version of a bucket message");
            }
            BucketMessage message = new BucketMessage(type, excluded, items, in.getLong(), in.get() != 0);
            if (type == MERGE) {
                items.replaceAll(item -> new Item(
                        item.key,
                        item.nanosToLive,
                        item.wasRefused,
                        item.data,
                        in.getLong(),
                        in.getLong(),
                        in.getLong()));
            }
            return message;
        }
    };
}
