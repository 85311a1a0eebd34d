package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.MemberId;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A request between the members of a store. The reply to all but a {@link Kind#RUN} is a {@link Kind#COPY}, which may
 * be empty.
 *
 * @param excluded the members that decide no keys in the sender's eyes: the silent ones, and itself if it is leaving
 * @param view the hash of the sender's {@link BucketView}
 * @param isComplete whether the sender owes the receiver no buckets
 */
record BucketMessage(Kind kind, List<MemberId> excluded, List<Item> items, long view, boolean isComplete) {

    /** On the wire, two kinds share a type if only one of them has items. */
    enum Kind {
        /** Runs commands. The reply is their replies, joined. */
        RUN(1),
        /** Carries copies of buckets. */
        COPY(2),
        /** Asks whether the receiver answers. */
        PROBE(2),
        /** Asks for the copies of some keys, and is also a sync. */
        FETCH(3),
        /** Makes the receiver stop standing in for the sender. A leaver gets its reply after the hand-over. */
        SYNC(3);

        private final byte type;

        Kind(int type) {
            this.type = (byte) type;
        }

        private static Kind of(byte type, int items) {
            if (type < RUN.type || type > SYNC.type || (type == RUN.type && items < 1)) {
                throw new IllegalArgumentException("Invalid bucket message: type " + type + ", " + items + " items");
            }
            return type == RUN.type ? RUN : type == COPY.type ? (items > 0 ? COPY : PROBE) : (items > 0 ? FETCH : SYNC);
        }

        boolean isSync() {
            return type == SYNC.type;
        }
    }

    /** Above the size of a message without members and items. */
    static final int HEADER_BYTES = 32;

    private static final byte VERSION = 1;

    boolean announcesLeaveOf(MemberId sender) {
        return excluded.contains(sender);
    }

    /**
     * A bucket, a command or a key. Times are relative, so that no clocks are compared.
     *
     * @param nanosToLive how long the receiver keeps the bucket, or may take for the command
     */
    record Item(
            BucketKey key,
            long nanosToLive,
            boolean wasRefused,
            Bytes data,
            long resetNanos,
            long generation,
            long stamp) {

        static Item command(BucketKey key, Bytes command, long nanosToLive) {
            return new Item(key, nanosToLive, false, command, 0, 0, 0);
        }

        static Item key(BucketKey key) {
            return command(key, Bytes.EMPTY, 0);
        }

        /** Returns the size of a copy, which is the largest. */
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
            BytesWriter out = new BytesWriter().writeByte(message.kind.type);
            out.writeInt(message.excluded.size()).writeInt(message.items.size());
            message.excluded.forEach(out::writeId);
            for (Item item : message.items) {
                out.writeLong(item.key.high).writeLong(item.key.low);
                out.writeLong(item.nanosToLive).writeBoolean(item.wasRefused).writeSized(item.data);
            }
            out.writeByte(VERSION).writeLong(message.view).writeBoolean(message.isComplete);
            if (message.kind == Kind.COPY) {
                message.items.forEach(item -> out.writeLong(item.resetNanos)
                        .writeLong(item.generation)
                        .writeLong(item.stamp));
            }
            // Without this byte, members of protocol version 8 reserve permits beyond their horizon.
            return out.writeByte(1).toBytes();
        }

        @Override
        public BucketMessage decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer().slice();
            byte type = in.get();
            int members = in.getInt();
            int count = in.getInt();
            Kind kind = Kind.of(type, count);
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
            long view = in.getLong();
            boolean isComplete = in.get() != 0;
            if (kind == Kind.COPY) {
                items.replaceAll(item -> new Item(
                        item.key,
                        item.nanosToLive,
                        item.wasRefused,
                        item.data,
                        in.getLong(),
                        in.getLong(),
                        in.getLong()));
            }
            return new BucketMessage(kind, excluded, items, view, isComplete);
        }
    };
}
