package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.CausalContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The frames that replicate stores: deltas, anti-entropy digests, range comparison and state transfer.
 *
 * @hidden
 */
public sealed interface AntiEntropyFrame extends Frame
        permits AntiEntropyFrame.Operations,
                AntiEntropyFrame.StoreDigest,
                AntiEntropyFrame.StoreSummary,
                AntiEntropyFrame.IdleSummary,
                AntiEntropyFrame.AppliedQuery,
                AntiEntropyFrame.Applied,
                AntiEntropyFrame.StateRequest,
                AntiEntropyFrame.StateOffer,
                AntiEntropyFrame.StateChunk,
                AntiEntropyFrame.InventoryQuery,
                AntiEntropyFrame.Inventory,
                AntiEntropyFrame.RangeFrame,
                ContextFrame {

    /** The maximum number of operations or entries per frame. */
    int MAX_ENTRIES = 4096;

    /**
     * The maximum number of origins in a causal context. With as many ranges, it takes at most 880 KiB and so fits in a
     * frame.
     * The writes of further origins are not applied, and are counted as {@code CONTEXT_OVERFLOW}. Pruning of departed
     * origins begins at half of this number.
     */
    int MAX_ORIGINS = 16_384;

    /** The maximum number of dot ranges beyond the contiguous runs of a causal context. */
    int MAX_RANGES = 16_384;

    /** The maximum number of dots that an operation can supersede. They take at most 544 KiB and so fit in a frame. */
    int MAX_DOTS = 16_384;

    /** Returns the name of the store. */
    String store();

    /**
     * A stored value, which is one of the concurrent writes (siblings) of its key.
     *
     * @param key the key
     * @param dot the dot that identifies the write
     * @param stamp the HLC timestamp of the write
     * @param value the value
     */
    record Entry(Bytes key, Dot dot, HybridTimestamp stamp, Bytes value) {
        /** Returns the approximate encoded size in bytes. */
        public int size() {
            return 64 + key.length() + value.length();
        }
    }

    /**
     * A position among a store's values, which are ordered by key and then by dot.
     *
     * @param key the key
     * @param dot the first of the key's concurrent writes that is at or after the position
     */
    record Cursor(Bytes key, Dot dot) implements Comparable<Cursor> {
        @Override
        public int compareTo(Cursor other) {
            int byKey = key.compareTo(other.key);
            return byKey != 0 ? byKey : dot.compareTo(other.dot);
        }
    }

    /**
     * A delta: either new operations as they occur, or exactly those that the receiver is missing.
     *
     * @param store the store name
     * @param operations at most {@value #MAX_ENTRIES} operations, in ascending order per origin; none
     *     to mark the end of an answer
     * @param sequence the number of the batch among its writer's, if it travels along a broadcast tree; otherwise 0
     */
    record Operations(String store, List<Operation> operations, long sequence) implements AntiEntropyFrame {
        /** Creates a delta that its receiver does not forward along a tree. */
        public Operations(String store, List<Operation> operations) {
            this(store, operations, 0);
        }

        @Override
        public int size() {
            int size = (sequence == 0 ? 16 : 25) + SizeBounds.text(store);
            for (Operation operation : operations) {
                size += operation.size();
            }
            return size;
        }
    }

    /**
     * An anti-entropy digest of the operations that the sender has applied. Only a member that is missing operations
     * requests them, and from one peer at a time, so that nothing is sent twice.
     *
     * @param store the store name
     * @param context the full causal context, including the dots beyond the contiguous runs. Without those, an
     *     operation behind a permanent hole would never propagate
     * @param request whether the receiver should send what the sender is missing; otherwise the digest is informational
     * @param sum the content hash (the sum of the hashes of all entries), or null if omitted. Replicas that have
     *     applied the same operations have the same content
     */
    record StoreDigest(
            String store,
            CausalContext context,
            boolean request,
            @Nullable Long sum) implements AntiEntropyFrame {

        /** Creates a digest without a content hash. */
        public StoreDigest(String store, CausalContext context, boolean request) {
            this(store, context, request, null);
        }

        @Override
        public int size() {
            return 32 + SizeBounds.text(store) + SizeBounds.context(context);
        }
    }

    /**
     * A compact digest, with a hash in place of a large causal context. A receiver that has applied the same operations
     * does not respond; any other responds with its context.
     *
     * @param store the store name
     * @param applied a hash of the applied operations and the pruned origins
     * @param sum the content hash, as in {@link StoreDigest}
     */
    record StoreSummary(String store, long applied, long sum) implements AntiEntropyFrame {
        @Override
        public int size() {
            return 32 + SizeBounds.text(store);
        }
    }

    /**
     * One hash of the names, contexts and contents of all stores with entries from {@code store} to {@code last}.
     *
     * @param except the stores that are left out, because the sender compares them on their own
     * @param differs whether a receiver with another hash returns the summary, to request the digests
     */
    record IdleSummary(String store, String last, List<String> except, long hash, boolean differs)
            implements AntiEntropyFrame {

        /** The maximum number of the sender's stores in the range, which bounds a step and the cost of a mismatch. */
        public static final int MAX_STORES = 256;

        @Override
        public int size() {
            int exceptions =
                    except.stream().mapToInt(name -> 2 + SizeBounds.text(name)).sum();
            return 32 + SizeBounds.text(store) + SizeBounds.text(last) + exceptions;
        }
    }

    /**
     * Requests the receiver's causal context, which shows whether it has applied the sender's writes.
     *
     * @param store the store name
     * @param number the request id, from 1, which the response echoes
     * @param census the hash of the sender's census, which a voter must share; 0 if it has none
     * @param view the hash of the members that the sender asks for a read lease; 0 if it asks for none
     * @param needsDisk whether a receiver that syncs on request should answer only when that context is on its disk
     */
    record AppliedQuery(String store, long number, long census, long view, boolean needsDisk)
            implements AntiEntropyFrame {
        @Override
        public int size() {
            return (view != 0 ? 64 : census != 0 ? 56 : 48) + SizeBounds.text(store);
        }
    }

    /**
     * The positive response to an {@link AppliedQuery}.
     *
     * @param store the store name
     * @param number the request id
     * @param context the sender's causal context if it was requested, otherwise empty
     * @param recovering whether the sender may lack writes that a majority confirmed before it started
     * @param knowsOnlyVoters whether the sender knows of no member that could take the voter slot of the receiver. Set only
     *     if the receiver has left
     * @param isTwinEmpty whether the sender has applied nothing to the other store of the same map
     * @param isLeased whether the sender grants the read lease that the query asked for
     * @param durability whether the context is on the sender's disk
     */
    record Applied(
            String store,
            long number,
            CausalContext context,
            boolean recovering,
            boolean knowsOnlyVoters,
            boolean isTwinEmpty,
            boolean isLeased,
            Durability durability)
            implements AntiEntropyFrame {
        /** Creates the answer of a recovered member. */
        public Applied(String store, long number, CausalContext context) {
            this(store, number, context, false, false, false, false, Durability.UNREPORTED);
        }

        /** Returns this answer with another context and durability. */
        public Applied with(CausalContext context, Durability durability) {
            return new Applied(store, number, context, recovering, knowsOnlyVoters, isTwinEmpty, isLeased, durability);
        }

        @Override
        public int size() {
            return (durability != Durability.UNREPORTED ? 20 : isLeased ? 19 : knowsOnlyVoters || isTwinEmpty ? 18 : 17)
                    + SizeBounds.text(store)
                    + SizeBounds.context(context);
        }
    }

    /**
     * Requests a state transfer from a position, because the receiver's operation log does not reach back far enough.
     *
     * @param store the store name
     * @param session the session id, chosen by the requester and echoed in each chunk
     * @param cursor the first value wanted, or null for the beginning; it acknowledges all earlier values
     * @param chunks the number of chunks that may be in flight from that position; values below 1 mean 1
     */
    record StateRequest(
            String store, long session, @Nullable Cursor cursor, int chunks) implements AntiEntropyFrame {

        /** Creates a request for a single chunk. */
        public StateRequest(String store, long session, @Nullable Cursor cursor) {
            this(store, session, cursor, 1);
        }

        @Override
        public int size() {
            return 32 + SizeBounds.text(store) + SizeBounds.cursor(cursor);
        }
    }

    /**
     * Indicates that the requested operations were evicted from the sender's log, so the receiver should request the
     * state.
     *
     * @param store the store name
     */
    record StateOffer(String store) implements AntiEntropyFrame {
        @Override
        public int size() {
            return 16 + SizeBounds.text(store);
        }
    }

    /**
     * A complete range of a store's values: any write that the context covers and the range lacks has been removed. A
     * range may start or end between the concurrent writes of one key, which together can exceed a frame.
     *
     * @param store the store name
     * @param session the session id of the request
     * @param from the inclusive start of the range, or null for the beginning
     * @param to the exclusive end of the range, or null for the end of the store; only the last range may be empty
     * @param entries all values in the range, ordered by key and dot
     * @param context the sender's causal context when the session began; all chunks of a session belong to that
     *     snapshot
     */
    record StateChunk(
            String store,
            long session,
            @Nullable Cursor from,
            @Nullable Cursor to,
            List<Entry> entries,
            CausalContext context)
            implements AntiEntropyFrame {
        @Override
        public int size() {
            int size = 64 + SizeBounds.text(store) + SizeBounds.cursor(from) + SizeBounds.cursor(to);
            for (Entry entry : entries) {
                size += entry.size();
            }
            return size + SizeBounds.context(context);
        }
    }

    /**
     * The frames of a Merkle-style range comparison, by which a member locates and fetches only the entries that
     * differ.
     */
    sealed interface RangeFrame extends AntiEntropyFrame {

        /** The maximum number of ranges in a request for hashes, or in its response. */
        int MAX_CUTS = 32;

        /** The maximum number of entries in a request for entries. */
        int MAX_WANTED = 256;

        /** The maximum number of subranges into which a range is split. */
        int MAX_PIECES = 512;

        /** Returns the id of the comparison, which the requester chooses and each response echoes. */
        long session();
    }

    /**
     * A range of adjacent entries, identified by their indices in key order.
     *
     * @param from the first index, from 0
     * @param size the number of entries
     */
    record Span(int from, int size) {
        /**
         * Returns the index at which a subrange starts if this range is split evenly.
         *
         * @param piece the subrange, from 0; pass {@code pieces} for the end of the last one
         * @param pieces the number of subranges
         */
        public int boundary(int piece, int pieces) {
            return from + (int) ((long) size * piece / pieces);
        }
    }

    /**
     * Requests the hashes or entries of ranges. All requests of a session refer to the snapshot taken when it began.
     *
     * @param store the store name
     * @param session the session id, chosen by the sender
     * @param number the request id, which the response echoes. The first request is 0, has no ranges, and is answered
     *     by a {@link StateOutline}
     * @param entries true to request at most {@value RangeFrame#MAX_WANTED} entries, answered by {@link RangeEntries};
     *     false to request the hashes of at most {@value RangeFrame#MAX_CUTS} ranges, answered by {@link RangeSums}
     * @param spans the ranges
     */
    record RangeQuery(String store, long session, int number, boolean entries, List<Span> spans) implements RangeFrame {
        @Override
        public int size() {
            return 32 + SizeBounds.text(store) + 10 * spans.size();
        }
    }

    /**
     * The hashes of a range that is split evenly into subranges, or into single entries.
     *
     * @param prefix the common prefix of all keys
     * @param keys for each subrange but the first, a separator that is greater than all earlier keys and not greater
     *     than its own, without the prefix; empty if the subranges are single entries
     * @param sums the low four bytes of each subrange's hash; empty if the range cannot be described
     */
    record Cut(Bytes prefix, List<Bytes> keys, Bytes sums) {
        /** The placeholder for a range that cannot be described. */
        public static final Cut NONE = new Cut(Bytes.EMPTY, List.of(), Bytes.EMPTY);

        /** Returns the approximate encoded size in bytes. */
        public int size() {
            int size = 8 + prefix.length() + sums.length();
            for (Bytes key : keys) {
                size += 3 + key.length();
            }
            return size;
        }
    }

    /**
     * The root of a range comparison: a summary of the whole snapshot.
     *
     * @param store the store name
     * @param session the session id of the request
     * @param keys the number of keys
     * @param sum the content hash, which is the sum of the hashes of all entries
     * @param context the causal context
     * @param cut the whole snapshot, split into at most {@value RangeFrame#MAX_PIECES} subranges
     */
    record StateOutline(String store, long session, int keys, long sum, CausalContext context, Cut cut)
            implements RangeFrame {
        @Override
        public int size() {
            return 32 + SizeBounds.text(store) + SizeBounds.context(context) + cut.size();
        }
    }

    /**
     * The hashes of the requested ranges.
     *
     * @param store the store name
     * @param session the session id of the request
     * @param number the request id
     * @param cuts the hashes of as many ranges as fit, in order; empty if not even the first can be described
     */
    record RangeSums(String store, long session, int number, List<Cut> cuts) implements RangeFrame {
        @Override
        public int size() {
            int size = 24 + SizeBounds.text(store);
            for (Cut cut : cuts) {
                size += cut.size();
            }
            return size;
        }
    }

    /**
     * The entries of the requested ranges.
     *
     * @param store the store name
     * @param session the session id of the request
     * @param number the request id
     * @param entries all values of as many keys as fit, in order; empty if not even the first key fits
     */
    record RangeEntries(String store, long session, int number, List<Entry> entries) implements RangeFrame {
        @Override
        public int size() {
            int size = 24 + SizeBounds.text(store);
            for (Entry entry : entries) {
                size += entry.size();
            }
            return size;
        }
    }

    /**
     * Requests one page of the receiver's stores, in the order of their names.
     *
     * @param store the smallest name wanted
     * @param emptiedSum a hash of the sender's emptied stores; a receiver with the same hash omits its own
     */
    record InventoryQuery(String store, long emptiedSum) implements AntiEntropyFrame {
        /** Sorts before or equal to every name. */
        public static final String FIRST = "\0";

        @Override
        public int size() {
            return 24 + SizeBounds.text(store);
        }
    }

    /**
     * One page of the sender's stores.
     *
     * @param store the name in the query
     * @param next where the next page starts, or null on the last one
     * @param recovering as in {@link Applied}
     * @param knownMembers how many members may hold state, as far as the sender knows
     * @param items at most {@value #MAX_ENTRIES}
     * @param restarted whether the sender continues an earlier run in the same directory
     * @param census the root hash of the sender's census; 0 if it has none
     */
    record Inventory(
            String store,
            @Nullable String next,
            boolean recovering,
            int knownMembers,
            List<Item> items,
            boolean restarted,
            long census)
            implements AntiEntropyFrame {
        /** Creates the page of a new member. */
        public Inventory(String store, @Nullable String next, boolean recovering, int knownMembers, List<Item> items) {
            this(store, next, recovering, knownMembers, items, false, 0);
        }

        /**
         * A store and the operations applied to it.
         *
         * @param emptiedAt a time after its last write, on its writers' clocks, or 0 if it is open
         */
        public record Item(String name, CausalContext context, long emptiedAt) {
            /** An upper bound of the encoded size in bytes. */
            public int size() {
                return 24 + SizeBounds.text(name) + SizeBounds.context(context);
            }
        }

        @Override
        public int size() {
            return 32
                    + SizeBounds.text(store)
                    + (next == null ? 0 : SizeBounds.text(next))
                    + items.stream().mapToInt(Item::size).sum();
        }
    }
}
