package dev.grapevine.vertx;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import java.nio.ByteBuffer;

/**
 * What a node shares about its consumers of one address. Vert.x routes by node and weight, so their number is enough.
 *
 * @param epoch the node's epoch, which with its member id makes the Vert.x node id
 * @param count the number of consumers
 */
record ConsumerCount(long epoch, int count) {

    static final Codec<ConsumerCount> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "vertx-consumer-count";
        }

        @Override
        public Bytes encode(ConsumerCount value) {
            ByteBuffer out = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
            return Bytes.wrap(out.putLong(value.epoch).putInt(value.count).array());
        }

        @Override
        public ConsumerCount decode(Bytes bytes) {
            ByteBuffer in = bytes.asByteBuffer();
            return new ConsumerCount(in.getLong(), in.getInt());
        }
    };

    ConsumerCount {
        if (count < 1 || count > ConsumerTable.MAX_CONSUMERS) {
            throw new IllegalArgumentException("Invalid registration: " + count + " consumers");
        }
    }
}
