package dev.grapevine.spring.hibernate;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.frame.BytesWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A request or reply of the lease service. A request without a view only delivers its sender's locks, and has no reply.
 *
 * @param lease in a request, the view for which it asks a lease; in a reply, the granted nanoseconds; otherwise 0
 * @param roles in a renewal and its reply, the roles that the sender caches
 * @param mark in a reply, the sender's eviction mark
 */
record LeaseMessage(long lease, SlotTable.Locks locks, List<Integer> roles, String mark) {

    static final Codec<LeaseMessage> CODEC = new Codec<>() {

        private static final byte VERSION = 1;

        @Override
        public String name() {
            return "hibernate-lease";
        }

        @Override
        public Bytes encode(LeaseMessage message) {
            BytesWriter out = new BytesWriter().writeByte(VERSION);
            out.writeLong(message.lease).writeLong(message.locks.number());
            for (List<Integer> list : List.of(message.locks.slots(), message.roles)) {
                out.writeInt(list.size());
                list.forEach(out::writeInt);
            }
            return out.writeSized(Bytes.utf8(message.mark)).toBytes();
        }

        @Override
        public LeaseMessage decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            if (in.get() != VERSION) {
                throw new IllegalArgumentException("Unknown version of a lease message: " + bytes.get(0));
            }
            long lease = in.getLong();
            SlotTable.Locks locks = new SlotTable.Locks(in.getLong(), readList(in));
            List<Integer> roles = readList(in);
            int length = in.getInt();
            return new LeaseMessage(lease, locks, roles, Codecs.utf8().decode(bytes.slice(in.position(), length)));
        }

        private List<Integer> readList(ByteBuffer in) {
            List<Integer> list = new ArrayList<>();
            for (int left = in.getInt(); left > 0; left--) {
                list.add(in.getInt());
            }
            return list;
        }
    };
}
