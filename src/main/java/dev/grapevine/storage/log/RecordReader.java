package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.PrunedOrigins;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.internal.Varints;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.storage.log.FileHeader.LogEnd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decodes the records of verified blocks. A malformed record throws a {@link RuntimeException}. */
final class RecordReader {

    /** Shares one instance of each origin among all entries. */
    private final Map<Origin, Origin> interned = new HashMap<>();

    private final List<Origin> origins = new ArrayList<>();
    private final List<String> stores = new ArrayList<>();
    private byte[] block = {};
    private int position;
    private int limit;

    private void open(ByteBuffer payload) {
        position = payload.arrayOffset() + payload.position();
        limit = position + payload.remaining();
        block = payload.array();
        origins.clear();
        stores.clear();
    }

    /** Returns the format version in a file's first block. Later versions keep it in this place. */
    long version(ByteBuffer payload) {
        open(payload);
        require(readVarint() == Format.HEADER);
        return readVarint();
    }

    /** Decodes a file's first block. */
    FileHeader header(ByteBuffer payload) {
        require(version(payload) == Format.VERSION);
        return new FileHeader(readBytes().utf8(), origin(), new LogEnd((int) readVarint(), readVarint()));
    }

    /** Passes the records of a block to a replay, and returns whether the block ends a snapshot. */
    boolean replay(ByteBuffer payload, Replay replay) {
        open(payload);
        while (position < limit) {
            int type = readInt();
            switch (type) {
                case Format.HEADER -> position = limit;
                case Format.OPERATION -> replay.apply(store(), operation());
                case Format.BEGIN -> replay.begin(store(), readInt() == 1);
                case Format.ENTRY -> replay.entry(readBytes(), siblings());
                case Format.COMMIT -> replay.commit(readLong(), readVarint(), context());
                case Format.END -> {
                    return true;
                }
                default -> throw new IllegalArgumentException("Unknown record type " + type);
            }
        }
        return false;
    }

    private Operation operation() {
        return new Operation(dot(), stamp(), readBytes(), readInt() == 1 ? readBytes() : null, list(this::dot));
    }

    private @Nullable Siblings siblings() {
        return Siblings.of(list(() -> new Sibling(dot(), stamp(), readBytes())));
    }

    private CausalContext context() {
        TreeMap<Origin, Long> runs = new TreeMap<>();
        list(this::dot).forEach(run -> runs.put(run.origin(), run.counter()));
        List<DotRange> cloud = list(() -> new DotRange(origin(), readVarint(), readVarint()));
        return new CausalContext(
                VersionVector.of(runs), cloud, new PrunedOrigins(readVarint(), readLong(), list(this::origin)));
    }

    private <T> List<T> list(Supplier<T> element) {
        int count = readInt();
        if (count < 2) {
            return count == 0 ? List.of() : List.of(element.get());
        }
        require(count <= limit - position);
        List<T> all = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            all.add(element.get());
        }
        return all;
    }

    private HybridTimestamp stamp() {
        return new HybridTimestamp(readVarint(), readInt());
    }

    private Dot dot() {
        return new Dot(origin(), readVarint());
    }

    private Origin origin() {
        int index = readInt();
        if (index == origins.size()) {
            Origin read = new Origin(new MemberId(readLong(), readLong()), readVarint());
            origins.add(interned.computeIfAbsent(read, first -> first));
        }
        return origins.get(index);
    }

    private String store() {
        int index = readInt();
        if (index == stores.size()) {
            stores.add(readBytes().utf8());
        }
        return stores.get(index);
    }

    private Bytes readBytes() {
        int length = readInt();
        require(length >= 0 && length <= limit - position);
        position += length;
        return Bytes.wrap(Arrays.copyOfRange(block, position - length, position));
    }

    private long readLong() {
        require(Long.BYTES <= limit - position);
        position += Long.BYTES;
        return ByteBuffer.wrap(block).getLong(position - Long.BYTES);
    }

    private int readInt() {
        return Math.toIntExact(readVarint());
    }

    private long readVarint() {
        int start = position;
        position = Varints.end(block, start, Math.min(limit - start, Varints.MAX_BYTES));
        require(position >= 0);
        return Varints.read(block, start, position);
    }

    private static void require(boolean isWellFormed) {
        if (!isWellFormed) {
            throw new IllegalArgumentException("Malformed record");
        }
    }
}
