package dev.grapevine.protocol;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Input;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A replicated presence in which members list what they would otherwise announce over their links, since most have none
 * to each other in partial-view mode. A key consists of the member's id and epoch, and one encoded item.
 */
final class PresenceIndex<T> {

    private static final int PRESENCE_TYPE = 6;
    private static final Bytes ENTRY = new TypedValue(PRESENCE_TYPE, true, TypedValue.FOR_EVER, Bytes.EMPTY).toBytes();
    private static final int ORIGIN_BYTES = 3 * Long.BYTES;

    record Change(Origin member, Bytes item, boolean isAdded) {}

    final String store;
    private final Origin self;
    private final Function<T, Bytes> encoder;
    private Set<T> written = Set.of();
    private SortedTree<Siblings> known = SortedTree.empty();

    PresenceIndex(String name, Origin self, Function<T, Bytes> encoder) {
        this.store = TypedValue.store(name);
        this.self = self;
        this.encoder = encoder;
    }

    /** Writes the changes of this member's items. */
    void publish(Set<T> items, BiConsumer<String, List<Input.Write>> writer) {
        if (!items.equals(written)) {
            List<Input.Write> writes = new ArrayList<>();
            items.stream().filter(item -> !written.contains(item)).forEach(item -> writes.add(write(item, true)));
            written.stream().filter(item -> !items.contains(item)).forEach(item -> writes.add(write(item, false)));
            written = new LinkedHashSet<>(items);
            writer.accept(store, writes);
        }
    }

    private Input.Write write(T item, boolean isAdded) {
        Bytes encoded = encoder.apply(item);
        ByteBuffer key = ByteBuffer.allocate(ORIGIN_BYTES + encoded.length())
                .putLong(self.id().high())
                .putLong(self.id().low())
                .putLong(self.epoch())
                .put(encoded.asByteBuffer());
        return new Input.Write(store, Bytes.wrap(key.array()), isAdded ? ENTRY : null);
    }

    /** Returns how the entries differ from those of the last call. */
    @SuppressWarnings("ReferenceEquality") // the tree is replaced when it changes
    List<Change> changes(SortedTree<Siblings> entries) {
        if (entries == known) {
            return List.of();
        }
        List<Change> changes = new ArrayList<>();
        entries.changesSince(known).forEachRemaining(change -> {
            Bytes key = change.key();
            if (key.length() > ORIGIN_BYTES && (change.before() == null || change.after() == null)) {
                ByteBuffer in = key.asByteBuffer();
                Origin member = new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
                changes.add(new Change(member, key.slice(ORIGIN_BYTES, in.remaining()), change.after() != null));
            }
        });
        known = entries;
        return changes;
    }
}
