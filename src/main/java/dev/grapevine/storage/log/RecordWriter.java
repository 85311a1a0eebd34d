package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.PrunedOrigins;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.StoredState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes records into blocks. Each block can be decoded alone. */
final class RecordWriter {

    private final BlockWriter out;
    private final Map<Origin, Integer> origins = new HashMap<>();
    private final Map<String, Integer> stores = new HashMap<>();

    RecordWriter(BlockWriter out) {
        this.out = out;
    }

    void header(FileHeader header) {
        start(Format.HEADER);
        out.writeVarint(Format.VERSION);
        out.writeBytes(Bytes.utf8(header.cluster()));
        origin(header.writer());
        out.writeVarint(Integer.toUnsignedLong(header.previous().salt()));
        out.writeVarint(header.previous().length());
        flush();
    }

    void operation(String store, Operation operation) {
        start(Format.OPERATION);
        store(store);
        dot(operation.dot());
        stamp(operation.stamp());
        out.writeBytes(operation.key());
        Bytes value = operation.value();
        out.writeVarint(value == null ? 0 : 1);
        if (value != null) {
            out.writeBytes(value);
        }
        out.writeVarint(operation.superseded().size());
        operation.superseded().forEach(this::dot);
    }

    /** Starts a state, whose entries are either complete or changes to the store's current ones. */
    void begin(String store, boolean isComplete) {
        start(Format.BEGIN);
        store(store);
        out.writeVarint(isComplete ? 1 : 0);
    }

    /** Writes all values of a key; null removes it. Keys must be written in order. */
    void entry(Bytes key, @Nullable Siblings siblings) {
        start(Format.ENTRY);
        out.writeBytes(key);
        List<Sibling> all = siblings == null ? List.of() : siblings.all();
        out.writeVarint(all.size());
        for (int i = 0; i < all.size(); i++) {
            Sibling sibling = all.get(i);
            dot(sibling.dot());
            stamp(sibling.stamp());
            out.writeBytes(sibling.value());
        }
    }

    void commit(StoredState stored) {
        commit(
                stored.state().entries().sum(),
                stored.emptiedAt(),
                stored.state().context());
    }

    void commit(long rootHash, long emptiedAt, CausalContext context) {
        start(Format.COMMIT);
        out.writeLong(rootHash);
        out.writeVarint(emptiedAt);
        Map<Origin, Long> runs = context.runs().counters();
        out.writeVarint(runs.size());
        runs.forEach((origin, run) -> dot(new Dot(origin, run)));
        out.writeVarint(context.cloudRanges());
        for (DotRange range : context.cloud()) {
            dot(new Dot(range.origin(), range.from()));
            out.writeVarint(range.to());
        }
        PrunedOrigins pruned = context.forgotten();
        out.writeVarint(pruned.floor());
        out.writeLong(pruned.sum());
        out.writeVarint(pruned.spared().size());
        pruned.spared().forEach(this::origin);
    }

    void end() {
        start(Format.END);
        flush();
    }

    /** Writes the current block to the file, unless it is empty. */
    void flush() {
        if (!out.isBlockEmpty()) {
            out.endBlock();
            origins.clear();
            stores.clear();
        }
    }

    private void start(int type) {
        if (out.isBlockFull()) {
            flush();
        }
        out.writeVarint(type);
    }

    private void stamp(HybridTimestamp stamp) {
        out.writeVarint(stamp.millis());
        out.writeVarint(stamp.counter());
    }

    private void dot(Dot dot) {
        origin(dot.origin());
        out.writeVarint(dot.counter());
    }

    private void origin(Origin origin) {
        if (writeIndex(origins, origin)) {
            out.writeLong(origin.id().high());
            out.writeLong(origin.id().low());
            out.writeVarint(origin.epoch());
        }
    }

    private void store(String name) {
        if (writeIndex(stores, name)) {
            out.writeBytes(Bytes.utf8(name));
        }
    }

    /** Writes a value's index in the block's dictionary, and returns whether the value is new and must follow. */
    private <T> boolean writeIndex(Map<T, Integer> dictionary, T value) {
        Integer index = dictionary.get(value);
        out.writeVarint(index == null ? dictionary.size() : index);
        if (index == null) {
            dictionary.put(value, dictionary.size());
        }
        return index == null;
    }
}
