package dev.grapevine.protocol.frame;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.SettledDots;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * The frames that carry the {@linkplain SettledDots settled part} of a causal context by its hash.
 *
 * @hidden
 */
public sealed interface ContextFrame extends AntiEntropyFrame {

    /** The maximum number of parts in a query or an answer. */
    int MAX_WANTED = 128;

    /** The maximum number of prefixes for one wanted part. */
    int MAX_PREFIXES = 4;

    /** Returns the empty name, because these frames can concern several stores. */
    @Override
    default String store() {
        return "";
    }

    /**
     * A frame whose contexts lack their settled parts.
     *
     * @param hashes for each context in order, the hash of its settled part; 0 if it has none
     */
    record Compressed(List<Long> hashes, AntiEntropyFrame frame) implements ContextFrame {
        @Override
        public int size() {
            return 8 + Long.BYTES * hashes.size() + frame.size();
        }
    }

    /** The hash of those origins of a settled part that started before an epoch. */
    record Prefix(long beforeEpoch, long hash) {}

    /**
     * A settled part that a {@link Compressed} frame has named.
     *
     * @param known prefixes of the requester's own part, longest first, which the answer may omit
     */
    record Wanted(String store, long hash, List<Prefix> known) {}

    /** Requests settled parts. */
    record SettledQuery(List<Wanted> wanted) implements ContextFrame {
        @Override
        public int size() {
            return 8
                    + wanted.stream()
                            .mapToInt(part -> 12 + SizeBounds.text(part.store) + 17 * part.known.size())
                            .sum();
        }
    }

    /**
     * A settled part without a prefix that the requester has.
     *
     * @param hash the wanted hash, which is that of the whole part
     * @param fromEpoch the end of the omitted prefix; 0 if nothing is omitted
     * @param dots the other origins; none, from epoch 0, if the part is unknown
     */
    record Suffix(long hash, long fromEpoch, SettledDots dots) {

        /** Returns an upper bound of the encoded size, without the table of origins. */
        public int size() {
            int size = 24 + 21 * dots.cloudRanges();
            for (int i = 0; i < dots.size(); i++) {
                size += 3 + (Long.SIZE - 1 - Long.numberOfLeadingZeros(dots.run(i))) / 7;
            }
            return size;
        }

        public void addOriginsTo(Set<Origin> origins) {
            for (int i = 0; i < dots.size(); i++) {
                origins.add(dots.origin(i));
            }
        }
    }

    /** Answers the first parts of a query. Stores mostly have the same writers, so each origin is encoded once. */
    record SettledAnswer(List<Suffix> suffixes) implements ContextFrame {

        /** An upper bound of the encoded size of an origin. */
        public static final int ORIGIN_BYTES = SizeBounds.ORIGIN;

        /** Returns the origins of all parts, in no particular order. */
        public Set<Origin> origins() {
            Set<Origin> origins = new HashSet<>();
            suffixes.forEach(suffix -> suffix.addOriginsTo(origins));
            return origins;
        }

        @Override
        public int size() {
            return 12
                    + ORIGIN_BYTES * origins().size()
                    + suffixes.stream().mapToInt(Suffix::size).sum();
        }
    }

    /** Returns the store of each context in a frame, in order. */
    static List<String> storesOfContexts(AntiEntropyFrame frame) {
        List<String> stores = new ArrayList<>(1);
        mapContexts(frame, (store, context) -> {
            stores.add(store);
            return context;
        });
        return stores;
    }

    /** Returns a frame whose contexts are replaced, in order, by a function of their store and themselves. */
    static AntiEntropyFrame mapContexts(
            AntiEntropyFrame frame, BiFunction<String, CausalContext, CausalContext> mapper) {
        String store = frame.store();
        if (frame instanceof StoreDigest digest) {
            return new StoreDigest(store, mapper.apply(store, digest.context()), digest.request(), digest.sum());
        } else if (frame instanceof Applied answer) {
            return answer.with(mapper.apply(store, answer.context()), answer.durability());
        } else if (frame instanceof StateChunk chunk) {
            CausalContext context = mapper.apply(store, chunk.context());
            return new StateChunk(store, chunk.session(), chunk.from(), chunk.to(), chunk.entries(), context);
        } else if (frame instanceof StateOutline outline) {
            CausalContext context = mapper.apply(store, outline.context());
            return new StateOutline(store, outline.session(), outline.keys(), outline.sum(), context, outline.cut());
        } else if (frame instanceof Inventory page) {
            List<Inventory.Item> items = new ArrayList<>();
            for (Inventory.Item item : page.items()) {
                items.add(new Inventory.Item(item.name(), mapper.apply(item.name(), item.context()), item.emptiedAt()));
            }
            return new Inventory(
                    store, page.next(), page.recovering(), page.knownMembers(), items, page.restarted(), page.census());
        }
        return frame;
    }
}
