package dev.grapevine.spring.hibernate;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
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
 * @param departures in a reply, the departed writers that can still commit, of which a new member knows nothing
 */
record LeaseMessage(long lease, SlotTable.Locks locks, List<Integer> roles, String mark, List<Departure> departures) {

    /**
     * A writer that has left or died.
     *
     * @param age the nanoseconds since its node was last known to run
     * @param lacked those of the sender's roles that it does not cache, which are usually none
     */
    record Departure(Origin origin, String name, long age, List<Integer> lacked) {}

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
            writeList(message.locks.slots(), out);
            writeList(message.roles, out);
            out.writeSized(Bytes.utf8(message.mark));
            if (!message.departures.isEmpty()) {
                out.writeInt(message.departures.size());
            }
            for (Departure departure : message.departures) {
                out.writeFixedOrigin(departure.origin).writeSized(Bytes.utf8(departure.name));
                writeList(departure.lacked, out.writeLong(departure.age));
            }
            return out.toBytes();
        }

        private void writeList(List<Integer> list, BytesWriter out) {
            out.writeInt(list.size());
            list.forEach(out::writeInt);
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
            String mark = readText(bytes, in);
            List<Departure> departures = new ArrayList<>();
            for (int left = in.remaining() < Integer.BYTES ? 0 : in.getInt(); left > 0; left--) {
                Origin origin = new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
                departures.add(new Departure(origin, readText(bytes, in), in.getLong(), readList(in)));
            }
            return new LeaseMessage(lease, locks, roles, mark, departures);
        }

        private String readText(Bytes bytes, ByteBuffer in) {
            int length = in.getInt();
            Bytes text = bytes.slice(in.position(), length);
            in.position(in.position() + length);
            return Codecs.utf8().decode(text);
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
