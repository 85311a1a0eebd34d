package dev.grapevine.protocol;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.step.Input;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A replicated presence in which each member lists items, with or without counts. Its entries end with the member. A
 * key consists of the index's prefix, the member's id and epoch, and one encoded item.
 *
 * @hidden
 */
public final class PresenceIndex<T> {

    private static final int PRESENCE_TYPE = 6;
    private static final int HEADER_BYTES = 2;

    record Change(Origin member, Bytes item, boolean isAdded) {}

    public record Count(Origin member, String item, long value) {}

    final String store;
    private final Bytes prefix;
    private final int itemOffset;
    private final Origin self;
    private final Function<T, Bytes> encoder;
    private Map<T, Bytes> written = Map.of();
    private SortedTree<Siblings> known = SortedTree.empty();

    PresenceIndex(String name, Origin self, Function<T, Bytes> encoder) {
        this(TypedValue.store(name), Bytes.EMPTY, self, encoder);
    }

    /** Creates an index that shares its store with those of other prefixes. */
    public PresenceIndex(String store, Bytes prefix, Origin self, Function<T, Bytes> encoder) {
        this.store = store;
        this.prefix = prefix;
        this.itemOffset = prefix.length() + 3 * Long.BYTES;
        this.self = self;
        this.encoder = encoder;
    }

    boolean isPublished(Set<T> items) {
        return items.equals(written.keySet());
    }

    /** Writes the changes of this member's items. */
    void publish(Set<T> items, BiConsumer<String, List<Input.Write>> writer) {
        if (!isPublished(items)) {
            Map<T, Bytes> next = new LinkedHashMap<>();
            items.forEach(item -> next.put(item, Bytes.EMPTY));
            List<Input.Write> writes = Stream.concat(puts(next), removals(next)).toList();
            written = next;
            writer.accept(store, writes);
        }
    }

    /** Writes the changes of this member's counts. Must not be called within a step. */
    public void publish(Map<T, Long> counts, Consumer<Input.Writes> commands) {
        Map<T, Bytes> next = new LinkedHashMap<>();
        counts.forEach((item, count) -> next.put(
                item, Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(count).array())));
        List<Input.Write> writes = Stream.concat(removals(next), puts(next)).toList();
        written = next;
        if (!writes.isEmpty()) {
            commands.accept(new Input.Writes(store, writes));
        }
    }

    private Stream<Input.Write> puts(Map<T, Bytes> next) {
        return next.entrySet().stream()
                .filter(entry -> !Objects.equals(entry.getValue(), written.get(entry.getKey())))
                .map(entry -> write(
                        entry.getKey(),
                        new TypedValue(PRESENCE_TYPE, true, TypedValue.FOR_EVER, entry.getValue()).toBytes()));
    }

    private Stream<Input.Write> removals(Map<T, Bytes> next) {
        return written.keySet().stream().filter(item -> !next.containsKey(item)).map(item -> write(item, null));
    }

    private Input.Write write(T item, @Nullable Bytes value) {
        Bytes key = new BytesWriter().write(prefix).writeFixedOrigin(self).endWith(encoder.apply(item));
        return new Input.Write(store, key, value);
    }

    private boolean hasItem(Bytes key) {
        return key.length() > itemOffset && key.startsWith(prefix);
    }

    /** Returns the sums of the present members' counts, by the item's text. */
    public Map<String, Long> sums(SortedTree<Siblings> entries) {
        Map<String, Long> sums = new TreeMap<>();
        counts(entries).forEach(count -> sums.merge(count.item, count.value, Long::sum));
        return sums;
    }

    /** Returns the present members' counts. Thread-safe. */
    public List<Count> counts(SortedTree<Siblings> entries) {
        List<Count> counts = new ArrayList<>();
        for (var all = entries.iterator(prefix); all.hasNext(); ) {
            Map.Entry<Bytes, Siblings> entry = all.next();
            Bytes key = entry.getKey();
            Bytes value = entry.getValue().winner().value();
            if (!key.startsWith(prefix)) {
                break;
            } else if (hasItem(key) && value.length() == HEADER_BYTES + Long.BYTES) {
                long count = value.asByteBuffer().position(HEADER_BYTES).getLong();
                counts.add(new Count(memberOf(key), itemOf(key).utf8(), count));
            }
        }
        return counts;
    }

    private Origin memberOf(Bytes key) {
        ByteBuffer in = key.asByteBuffer().position(prefix.length());
        return new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
    }

    private Bytes itemOf(Bytes key) {
        return key.slice(itemOffset, key.length() - itemOffset);
    }

    @SuppressWarnings("ReferenceEquality") // the tree is replaced when it changes
    boolean hasRead(SortedTree<Siblings> entries) {
        return entries == known;
    }

    /** Returns how the entries differ from those of the last call. */
    List<Change> changes(SortedTree<Siblings> entries) {
        if (hasRead(entries)) {
            return List.of();
        }
        List<Change> changes = new ArrayList<>();
        entries.changesSince(known).forEachRemaining(change -> {
            Bytes key = change.key();
            if (hasItem(key) && (change.before() == null || change.after() == null)) {
                changes.add(new Change(memberOf(key), itemOf(key), change.after() != null));
            }
        });
        known = entries;
        return changes;
    }
}
