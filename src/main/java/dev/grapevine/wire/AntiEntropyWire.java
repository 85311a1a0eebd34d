package dev.grapevine.wire;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.AntiEntropyFrame.AppliedQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Cursor;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Entry;
import dev.grapevine.protocol.frame.AntiEntropyFrame.IdleSummary;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Inventory;
import dev.grapevine.protocol.frame.AntiEntropyFrame.InventoryQuery;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateChunk;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOffer;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateRequest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreSummary;
import dev.grapevine.protocol.frame.Durability;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.frame.StoreList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the bodies of anti-entropy frames. */
final class AntiEntropyWire {

    /** A block with a dot, an HLC timestamp, a key, a value and a count. */
    static final int MIN_OPERATION_BYTES = 3 + ValueWire.MIN_DOT_BYTES + 2 + 1 + 1 + 1;

    /** A block with a key, a dot, an HLC timestamp and a value. */
    private static final int MIN_ENTRY_BYTES = 3 + 1 + ValueWire.MIN_DOT_BYTES + 2 + 1;

    /** A block with a name and a count. */
    private static final int MIN_HELD_BYTES = 3 + 2 + 1;

    /** By their numbers on the wire. */
    private static final List<Durability> DURABILITIES =
            List.of(Durability.UNREPORTED, Durability.SYNCED, Durability.UNSYNCED, Durability.FAILED);

    private AntiEntropyWire() {}

    static void write(WireWriter out, AntiEntropyFrame frame) {
        int body = out.open(typeOf(frame));
        ValueWire.writeName(out, frame.store());
        if (frame instanceof Operations operations) {
            writeOperations(out, operations.operations());
            if (operations.sequence() != 0) {
                out.writeVarint(operations.sequence(), "sequence");
            }
        } else if (frame instanceof StoreDigest digest) {
            writeDigest(out, digest);
        } else if (frame instanceof StoreSummary summary) {
            out.writeLong(summary.applied());
            out.writeLong(summary.sum());
        } else if (frame instanceof AppliedQuery query) {
            out.writeVarint(query.number(), "number");
            out.writeBoolean(false); // reserved
            if (query.census() != 0 || query.view() != 0) {
                out.writeLong(query.census());
            }
            if (query.view() != 0) {
                out.writeLong(query.view());
            }
            if (query.needsDisk()) {
                out.writeBoolean(true); // shorter than the longs, so they may be absent
            }
        } else if (frame instanceof Applied applied) {
            writeApplied(out, applied);
        } else if (frame instanceof StateRequest request) {
            out.writeLong(request.session());
            writeCursor(out, request.cursor());
            if (request.chunks() > 1) {
                out.writeVarint(request.chunks(), "chunks");
            }
        } else if (frame instanceof StateChunk chunk) {
            writeChunk(out, chunk);
        } else if (frame instanceof InventoryQuery query) {
            out.writeLong(query.emptiedSum());
        } else if (frame instanceof IdleSummary summary) {
            writeIdleSummary(out, summary);
        } else if (frame instanceof Inventory page) {
            writeInventory(out, page);
        }
        out.close(body);
    }

    private static int typeOf(AntiEntropyFrame frame) {
        if (frame instanceof Operations) {
            return FrameType.OPERATIONS;
        } else if (frame instanceof StoreDigest) {
            return FrameType.STORE_DIGEST;
        } else if (frame instanceof StoreSummary) {
            return FrameType.STORE_SUMMARY;
        } else if (frame instanceof IdleSummary) {
            return FrameType.IDLE_SUMMARY;
        } else if (frame instanceof AppliedQuery) {
            return FrameType.APPLIED_QUERY;
        } else if (frame instanceof Applied applied) {
            return applied.recovering() ? FrameType.APPLIED_RECOVERING : FrameType.APPLIED;
        } else if (frame instanceof InventoryQuery) {
            return FrameType.INVENTORY_QUERY;
        } else if (frame instanceof Inventory) {
            return FrameType.INVENTORY;
        } else if (frame instanceof StateRequest) {
            return FrameType.STATE_REQUEST;
        } else if (frame instanceof StateOffer) {
            return FrameType.STATE_OFFER;
        }
        return FrameType.STATE_CHUNK;
    }

    private static void writeOperations(WireWriter out, List<Operation> operations) {
        out.writeCount(operations.size(), AntiEntropyFrame.MAX_ENTRIES, "operations");
        for (Operation operation : operations) {
            writeOperation(out, operation);
        }
    }

    static void writeOperation(WireWriter out, Operation operation) {
        int block = out.open();
        ValueWire.writeDot(out, operation.dot());
        ValueWire.writeStamp(out, operation.stamp());
        out.writeBytes(operation.key());
        out.writeOptional(operation.value());
        ValueWire.writeDots(out, operation.superseded());
        out.close(block);
    }

    static Operations readOperations(WireReader in) {
        String store = ValueWire.readName(in);
        Operation[] operations =
                new Operation[in.readCount(AntiEntropyFrame.MAX_ENTRIES, MIN_OPERATION_BYTES, "operations")];
        for (int i = 0; i < operations.length; i++) {
            operations[i] = readOperation(in);
        }
        return new Operations(store, ValueWire.listOf(operations), in.remaining() > 0 ? in.readVarint("sequence") : 0);
    }

    static Operation readOperation(WireReader in) {
        int block = in.open("operation");
        Operation operation = new Operation(
                ValueWire.readDot(in),
                ValueWire.readStamp(in),
                in.readBytes("key"),
                in.readOptional("value"),
                ValueWire.readDots(in));
        in.close(block);
        return operation;
    }

    private static void writeDigest(WireWriter out, StoreDigest digest) {
        out.writeBoolean(digest.request());
        ContextWire.write(out, digest.context());
        Long sum = digest.sum();
        if (sum != null) {
            out.writeLong(sum);
            ContextWire.writeForgotten(out, digest.context());
        }
    }

    static StoreDigest readDigest(WireReader in) {
        String store = ValueWire.readName(in);
        boolean request = in.readBoolean("request");
        CausalContext context = ContextWire.read(in);
        if (in.remaining() == 0) {
            return new StoreDigest(store, context, request);
        }
        long sum = in.readLong("sum");
        return new StoreDigest(store, ContextWire.readForgotten(in, context), request, sum);
    }

    static void write(WireWriter out, StoreList list) {
        int body = out.open(FrameType.STORE_LIST);
        out.writeBoolean(list.ready());
        out.writeCount(list.stores().size(), StoreList.MAX_STORES, "stores");
        for (StoreList.Held store : list.stores()) {
            int block = out.open();
            ValueWire.writeName(out, store.name());
            out.writeVarint(store.entries(), "entries");
            out.close(block);
        }
        out.writeBoolean(list.refused());
        out.writeBoolean(list.behind());
        if (list.incompleteMillis() > 0) {
            out.writeVarint(list.incompleteMillis(), "incomplete");
        }
        out.close(body);
    }

    static StoreList readList(WireReader in) {
        boolean ready = in.readBoolean("ready");
        StoreList.Held[] stores = new StoreList.Held[in.readCount(StoreList.MAX_STORES, MIN_HELD_BYTES, "stores")];
        for (int i = 0; i < stores.length; i++) {
            int block = in.open("store");
            stores[i] = new StoreList.Held(ValueWire.readName(in), in.readVarint("entries"));
            in.close(block);
        }
        boolean refused = in.remaining() > 0 && in.readBoolean("refused");
        boolean behind = in.remaining() > 0 && in.readBoolean("behind");
        long incomplete = in.remaining() > 0 ? in.readVarint("incomplete") : 0;
        return new StoreList(ready, ValueWire.listOf(stores), refused, behind, incomplete);
    }

    static StateRequest readRequest(WireReader in) {
        String store = ValueWire.readName(in);
        long session = in.readLong("session");
        Cursor cursor = readCursor(in, "cursor");
        return new StateRequest(
                store, session, cursor, in.remaining() > 0 ? Math.max(1, in.readInt(Integer.MAX_VALUE, "chunks")) : 1);
    }

    static StoreSummary readSummary(WireReader in) {
        return new StoreSummary(ValueWire.readName(in), in.readLong("hash of the operations"), in.readLong("sum"));
    }

    static AppliedQuery readQuery(WireReader in) {
        String store = ValueWire.readName(in);
        long number = in.readVarint("number");
        in.readInt(0, "reserved flag");
        long census = in.remaining() < Long.BYTES ? 0 : in.readLong("census");
        long view = in.remaining() < Long.BYTES ? 0 : in.readLong("view");
        return new AppliedQuery(store, number, census, view, in.remaining() > 0 && in.readBoolean("needs disk"));
    }

    static Applied readApplied(WireReader in, boolean recovering) {
        String store = ValueWire.readName(in);
        long number = in.readVarint("number");
        CausalContext context = ContextWire.readForgotten(in, ContextWire.read(in));
        boolean knowsOnlyVoters = in.remaining() > 0 && in.readBoolean("knows only voters");
        boolean isTwinEmpty = in.remaining() > 0 && in.readBoolean("twin is empty");
        boolean isLeased = in.remaining() > 0 && in.readBoolean("leased");
        Durability durability =
                DURABILITIES.get(in.remaining() > 0 ? in.readInt(DURABILITIES.size() - 1, "durability") : 0);
        return new Applied(store, number, context, recovering, knowsOnlyVoters, isTwinEmpty, isLeased, durability);
    }

    private static void writeApplied(WireWriter out, Applied applied) {
        out.writeVarint(applied.number(), "number");
        ContextWire.write(out, applied.context());
        boolean hasDurability = applied.durability() != Durability.UNREPORTED;
        if (applied.knowsOnlyVoters() || applied.isTwinEmpty() || applied.isLeased() || hasDurability) {
            ContextWire.write(out, applied.context().forgotten());
            out.writeBoolean(applied.knowsOnlyVoters());
            out.writeBoolean(applied.isTwinEmpty());
            if (applied.isLeased() || hasDurability) {
                out.writeBoolean(applied.isLeased());
            }
            if (hasDurability) {
                out.writeVarint(DURABILITIES.indexOf(applied.durability()), "durability");
            }
        } else {
            ContextWire.writeForgotten(out, applied.context());
        }
    }

    static InventoryQuery readInventoryQuery(WireReader in) {
        return new InventoryQuery(ValueWire.readName(in), in.readLong("sum"));
    }

    private static void writeIdleSummary(WireWriter out, IdleSummary summary) {
        ValueWire.writeName(out, summary.last());
        out.writeCount(summary.except().size(), IdleSummary.MAX_STORES, "exceptions");
        summary.except().forEach(name -> ValueWire.writeName(out, name));
        out.writeLong(summary.hash());
        out.writeBoolean(summary.differs());
    }

    static IdleSummary readIdleSummary(WireReader in) {
        String first = ValueWire.readName(in);
        String last = ValueWire.readName(in);
        String[] except = new String[in.readCount(IdleSummary.MAX_STORES, 2, "exceptions")];
        Arrays.setAll(except, index -> ValueWire.readName(in));
        return new IdleSummary(first, last, ValueWire.listOf(except), in.readLong("hash"), in.readBoolean("differs"));
    }

    private static void writeInventory(WireWriter out, Inventory page) {
        String next = page.next();
        out.writeBoolean(next != null);
        if (next != null) {
            ValueWire.writeName(out, next);
        }
        out.writeBoolean(page.recovering());
        out.writeVarint(page.knownMembers(), "members");
        out.writeCount(page.items().size(), AntiEntropyFrame.MAX_ENTRIES, "stores");
        for (Inventory.Item item : page.items()) {
            int block = out.open();
            ValueWire.writeName(out, item.name());
            out.writeVarint(item.emptiedAt(), "time");
            ContextWire.write(out, item.context());
            ContextWire.writeForgotten(out, item.context());
            out.close(block);
        }
        if (page.restarted() || page.census() != 0) {
            out.writeBoolean(page.restarted());
            out.writeLong(page.census());
        }
    }

    static Inventory readInventory(WireReader in) {
        String store = ValueWire.readName(in);
        String next = in.readBoolean("has next") ? ValueWire.readName(in) : null;
        boolean recovering = in.readBoolean("recovering");
        int members = in.readInt(Integer.MAX_VALUE, "members");
        Inventory.Item[] items =
                new Inventory.Item[in.readCount(AntiEntropyFrame.MAX_ENTRIES, MIN_HELD_BYTES, "stores")];
        for (int i = 0; i < items.length; i++) {
            int block = in.open("store");
            String name = ValueWire.readName(in);
            long emptiedAt = in.readVarint("time");
            items[i] = new Inventory.Item(name, ContextWire.readForgotten(in, ContextWire.read(in)), emptiedAt);
            in.close(block);
        }
        boolean restarted = in.remaining() > 0 && in.readBoolean("restarted");
        long census = in.remaining() < Long.BYTES ? 0 : in.readLong("census");
        return new Inventory(store, next, recovering, members, ValueWire.listOf(items), restarted, census);
    }

    static StateOffer readOffer(WireReader in) {
        return new StateOffer(ValueWire.readName(in));
    }

    private static void writeCursor(WireWriter out, @Nullable Cursor cursor) {
        out.writeOptional(cursor == null ? null : cursor.key());
        if (cursor != null) {
            ValueWire.writeDot(out, cursor.dot());
        }
    }

    private static @Nullable Cursor readCursor(WireReader in, String field) {
        Bytes key = in.readOptional(field);
        return key == null ? null : new Cursor(key, ValueWire.readDot(in));
    }

    private static void writeChunk(WireWriter out, StateChunk chunk) {
        out.writeLong(chunk.session());
        writeCursor(out, chunk.from());
        writeCursor(out, chunk.to());
        writeEntries(out, chunk.entries());
        ContextWire.write(out, chunk.context());
        ContextWire.writeForgotten(out, chunk.context());
    }

    static StateChunk readChunk(WireReader in) {
        String store = ValueWire.readName(in);
        long session = in.readLong("session");
        @Nullable Cursor from = readCursor(in, "from");
        @Nullable Cursor to = readCursor(in, "to");
        List<Entry> entries = readEntries(in);
        CausalContext context = ContextWire.readForgotten(in, ContextWire.read(in));
        return new StateChunk(store, session, from, to, entries, context);
    }

    static void writeEntries(WireWriter out, List<Entry> entries) {
        out.writeCount(entries.size(), AntiEntropyFrame.MAX_ENTRIES, "entries");
        for (Entry entry : entries) {
            int block = out.open();
            out.writeBytes(entry.key());
            ValueWire.writeDot(out, entry.dot());
            ValueWire.writeStamp(out, entry.stamp());
            out.writeBytes(entry.value());
            out.close(block);
        }
    }

    static List<Entry> readEntries(WireReader in) {
        Entry[] entries = new Entry[in.readCount(AntiEntropyFrame.MAX_ENTRIES, MIN_ENTRY_BYTES, "entries")];
        for (int i = 0; i < entries.length; i++) {
            int block = in.open("entry");
            entries[i] = new Entry(
                    in.readBytes("key"), ValueWire.readDot(in), ValueWire.readStamp(in), in.readBytes("value"));
            in.close(block);
        }
        return ValueWire.listOf(entries);
    }
}
