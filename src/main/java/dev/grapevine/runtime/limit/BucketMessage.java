package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.MemberId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A request between the members of a store.
 *
 * @param excluded the members that are leaving or have not answered, whose keys go to the next in rank
 */
record BucketMessage(byte type, List<MemberId> excluded, List<Item> items) {

    /** Runs the command in the only item. */
    static final byte RUN = 1;
    /** Hands over buckets. Without items, it is a probe. */
    static final byte MERGE = 2;
    /** Completes when the receiver has handed over all buckets that it does not own. */
    static final byte SYNC = 3;

    /** A bucket or a command. Times are relative, so that no clocks are compared. */
    record Item(UUID key, long nanosToLive, boolean wasRefused, Bytes data) {

        int size() {
            return 29 + data.length();
        }
    }

    static final Codec<BucketMessage> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "grapevine-buckets";
        }

        @Override
        public Bytes encode(BucketMessage message) {
            int size = message.items.stream().mapToInt(Item::size).sum();
            ByteBuffer out = ByteBuffer.allocate(9 + 16 * message.excluded.size() + size);
            out.put(message.type).putInt(message.excluded.size()).putInt(message.items.size());
            message.excluded.forEach(id -> out.putLong(id.high()).putLong(id.low()));
            for (Item item : message.items) {
                out.putLong(item.key.getMostSignificantBits()).putLong(item.key.getLeastSignificantBits());
                out.putLong(item.nanosToLive).put((byte) (item.wasRefused ? 1 : 0));
                out.putInt(item.data.length()).put(item.data.asByteBuffer());
            }
            return Bytes.wrap(out.array());
        }

        @Override
        public BucketMessage decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer().slice();
            BucketMessage message = new BucketMessage(in.get(), new ArrayList<>(), new ArrayList<>());
            int members = in.getInt();
            int items = in.getInt();
            for (int i = 0; i < members; i++) {
                message.excluded.add(new MemberId(in.getLong(), in.getLong()));
            }
            for (int i = 0; i < items; i++) {
                UUID key = new UUID(in.getLong(), in.getLong());
                long nanosToLive = in.getLong();
                boolean wasRefused = in.get() != 0;
                int length = in.getInt();
                message.items.add(new Item(key, nanosToLive, wasRefused, bytes.slice(in.position(), length)));
                in.position(in.position() + length);
            }
            return message;
        }
    };
}
