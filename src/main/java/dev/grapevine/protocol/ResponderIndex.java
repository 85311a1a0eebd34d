package dev.grapevine.protocol;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.calls.CallCore;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists the responders and workers in a replicated presence, so that members find them in partial-view mode, where most
 * have no link to each other. A full mesh does not use it.
 *
 * <p>A key consists of the member's id and epoch, a byte that is 1 for a queue, and the name in UTF-8.
 */
final class ResponderIndex {

    private static final String STORE = TypedValue.store("grapevine.responders");
    private static final int PRESENCE_TYPE = 6;
    private static final Bytes ENTRY = new TypedValue(PRESENCE_TYPE, true, TypedValue.FOR_EVER, Bytes.EMPTY).toBytes();
    private static final int PREFIX_BYTES = 3 * Long.BYTES + 1;

    private final Origin self;
    private final AntiEntropyCore stores;
    private final CallCore calls;

    private Set<CallName> written = Set.of();

    /** The entries that the calls know, or null if they use none. */
    private @Nullable SortedTree<Siblings> known;

    ResponderIndex(Origin self, AntiEntropyCore stores, CallCore calls) {
        this.self = self;
        this.stores = stores;
        this.calls = calls;
    }

    /** Writes the changes of this member's offers, and passes the changes of all others to the calls. */
    void tick(boolean isPartial, BiConsumer<String, List<Input.Write>> writer) {
        if (!calls.isActive()) {
            return;
        }
        Set<CallName> offers = isPartial ? calls.offers() : Set.of();
        if (!offers.equals(written)) {
            List<Input.Write> writes = new ArrayList<>();
            written.stream().filter(name -> !offers.contains(name)).forEach(name -> writes.add(write(name, null)));
            offers.stream().filter(name -> !written.contains(name)).forEach(name -> writes.add(write(name, ENTRY)));
            written = new LinkedHashSet<>(offers);
            writer.accept(STORE, writes);
        }
        SortedTree<Siblings> entries = isPartial ? stores.entries(STORE) : null;
        if (entries != known) {
            known = entries;
            calls.indexed(entries == null ? Map.of() : read());
        }
    }

    private Input.Write write(CallName name, @Nullable Bytes value) {
        byte[] text = name.name().getBytes(StandardCharsets.UTF_8);
        ByteBuffer key = ByteBuffer.allocate(PREFIX_BYTES + text.length)
                .putLong(self.id().high())
                .putLong(self.id().low())
                .putLong(self.epoch())
                .put((byte) (name.isQueue() ? 1 : 0))
                .put(text);
        return new Input.Write(STORE, Bytes.wrap(key.array()), value);
    }

    private Map<CallName, List<Origin>> read() {
        Map<CallName, List<Origin>> responders = new LinkedHashMap<>();
        stores.forEachEntry(STORE, (key, value) -> {
            if (key.length() > PREFIX_BYTES) {
                ByteBuffer in = key.asByteBuffer();
                Origin member = new Origin(new MemberId(in.getLong(), in.getLong()), in.getLong());
                String name =
                        key.slice(PREFIX_BYTES, key.length() - PREFIX_BYTES).utf8();
                responders
                        .computeIfAbsent(new CallName(in.get() == 1, name), unused -> new ArrayList<>())
                        .add(member);
            }
        });
        return responders;
    }
}
