package dev.grapevine.runtime.node;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.store.StoreView;
import dev.grapevine.runtime.support.CommandQueue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/**
 * Named counts of one kind that each member publishes, and that end with it. They are entries of a presence, whose key is
 * the kind, the member and the name. Confined to the event loop.
 */
final class MemberCounts {

    private static final int PRESENCE_TYPE = 6;
    private static final int PREFIX_BYTES = 1 + 3 * Long.BYTES;

    private final byte kind;
    private final Origin self;
    private final StoreView view;
    private final CommandQueue commands;

    private Map<String, Long> published = Map.of();

    MemberCounts(int kind, Origin self, NodeComponents node) {
        this.kind = (byte) kind;
        this.self = self;
        this.view = node.views().stores().of(JobFormat.WORKERS);
        this.commands = node.commands();
    }

    /** Emits the sums over the present members by name, and then each change, within its step. */
    Flux<Map<String, Long>> sums() {
        return view.versions(Schedulers.immediate()).map(this::sum).distinctUntilChanged();
    }

    /** Replaces this member's counts. Must not be called within a step. */
    void publish(Map<String, Long> counts) {
        List<Input.Write> writes = new ArrayList<>();
        published.keySet().stream()
                .filter(name -> !counts.containsKey(name))
                .forEach(name -> writes.add(write(name, null)));
        counts.forEach((name, count) -> {
            if (!count.equals(published.get(name))) {
                Bytes content = Bytes.wrap(
                        ByteBuffer.allocate(Long.BYTES).putLong(count).array());
                writes.add(write(name, new TypedValue(PRESENCE_TYPE, true, TypedValue.FOR_EVER, content).toBytes()));
            }
        });
        published = counts;
        if (!writes.isEmpty()) {
            commands.accept(new Input.Writes(JobFormat.WORKERS, writes));
        }
    }

    private Input.Write write(String name, @Nullable Bytes value) {
        Bytes text = Bytes.utf8(name);
        ByteBuffer key = ByteBuffer.allocate(PREFIX_BYTES + text.length())
                .put(kind)
                .putLong(self.id().high())
                .putLong(self.id().low())
                .putLong(self.epoch())
                .put(text.asByteBuffer());
        return new Input.Write(JobFormat.WORKERS, Bytes.wrap(key.array()), value);
    }

    private Map<String, Long> sum(SortedTree<Siblings> entries) {
        Map<String, Long> sums = new TreeMap<>();
        entries.iterator(null).forEachRemaining(entry -> {
            Bytes key = entry.getKey();
            Bytes value = entry.getValue().winner().value();
            if (key.length() > PREFIX_BYTES && key.get(0) == kind && value.length() == 2 + Long.BYTES) {
                sums.merge(
                        key.slice(PREFIX_BYTES, key.length() - PREFIX_BYTES).utf8(),
                        value.asByteBuffer().position(2).getLong(),
                        Long::sum);
            }
        });
        return sums;
    }
}
