package dev.grapevine.vertx;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What a node has just written about itself. Its peers reply when they route by it.
 *
 * @param isListed whether the node is in the list of Vert.x nodes
 * @param counts its number of consumers for each changed address
 */
record Update(boolean isListed, List<Map.Entry<String, Integer>> counts) {

    static final int MAX_ADDRESSES = 256;

    static final Codec<Update> CODEC = new Codec<>() {
        @Override
        public String name() {
            return "vertx-update";
        }

        @Override
        public Bytes encode(Update update) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (DataOutputStream out = new DataOutputStream(bytes)) {
                out.writeBoolean(update.isListed);
                out.writeShort(update.counts.size());
                for (Map.Entry<String, Integer> count : update.counts) {
                    out.writeUTF(count.getKey());
                    out.writeInt(count.getValue());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return Bytes.wrap(bytes.toByteArray());
        }

        @Override
        public Update decode(Bytes bytes) {
            try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes.toArray()))) {
                boolean isListed = in.readBoolean();
                List<Map.Entry<String, Integer>> counts = new ArrayList<>();
                for (int left = in.readUnsignedShort(); left > 0; left--) {
                    counts.add(Map.entry(in.readUTF(), in.readInt()));
                }
                return new Update(isListed, counts);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    /** Splits this update into at least one request of bounded size. */
    List<Update> split() {
        List<Update> parts = new ArrayList<>();
        for (int from = 0; from == 0 || from < counts.size(); from += MAX_ADDRESSES) {
            parts.add(new Update(isListed, counts.subList(from, Math.min(from + MAX_ADDRESSES, counts.size()))));
        }
        return parts;
    }
}
