package dev.grapevine.protocol;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.PresenceIndex.Change;
import dev.grapevine.protocol.calls.CallCore;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.topics.DisseminationCore;
import dev.grapevine.protocol.topics.backpressure.RemoteSubscribers.Terms;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;

/** Tells calls of the responders, and publishers of the subscribers with backpressure, in partial-view mode. */
final class MemberIndexes {

    /** How often a caller without a responder checks whether gossip has missed it. */
    private static final long REPAIR_NANOS = 400_000_000L;

    private final AntiEntropyCore stores;
    private final CallCore calls;
    private final DisseminationCore topics;
    private final PresenceIndex<CallName> responders;
    private final PresenceIndex<Terms> subscribers;
    private long repairedAt;

    MemberIndexes(Origin self, AntiEntropyCore stores, CallCore calls, DisseminationCore topics, Time now) {
        this.repairedAt = now.nanos();
        this.stores = stores;
        this.calls = calls;
        this.topics = topics;
        this.responders = new PresenceIndex<>("grapevine.responders", self, name -> new BytesWriter()
                .writeBoolean(name.isQueue())
                .endWith(Bytes.utf8(name.name())));
        this.subscribers = new PresenceIndex<>("grapevine.subscribers", self, terms -> new BytesWriter()
                .writeLong(terms.leaseMillis())
                .endWith(Bytes.utf8(terms.stream())));
    }

    private static String nameAfter(int prefix, Bytes item) {
        return item.slice(prefix, item.length() - prefix).utf8();
    }

    /** Returns the nanoseconds until the next tick is needed. */
    long untilTick(boolean isPartial, Time now) {
        if (!isPartial) {
            return Long.MAX_VALUE;
        }
        boolean isCurrent = responders.isPublished(calls.offers())
                && subscribers.isPublished(topics.flow().backpressureTerms())
                && (!calls.isActive() || responders.hasRead(stores.registry().entries(responders.store)))
                && subscribers.hasRead(stores.registry().entries(subscribers.store));
        return !isCurrent ? 0 : calls.lacksResponder() ? repairedAt + REPAIR_NANOS - now.nanos() : Long.MAX_VALUE;
    }

    /** Writes the changes of this member's entries, and applies those of all members. */
    void tick(boolean isPartial, BiConsumer<String, List<Input.Write>> writer, Time now, Effects out) {
        responders.publish(isPartial ? calls.offers() : Set.of(), writer);
        subscribers.publish(isPartial ? topics.flow().backpressureTerms() : Set.of(), writer);
        if (calls.isActive()) {
            readResponders(isPartial);
        }
        if (!isPartial || !calls.lacksResponder()) {
            repairedAt = now.nanos();
        } else if (now.nanos() - repairedAt >= REPAIR_NANOS) {
            repairedAt = now.nanos();
            stores.compareWithPeer(responders.store, now, out);
        }
        for (Change change : changes(subscribers, isPartial)) {
            if (change.item().length() > Long.BYTES) {
                Terms terms = new Terms(
                        nameAfter(Long.BYTES, change.item()),
                        change.item().asByteBuffer().getLong());
                topics.flow().subscriberIndexed(change.member(), terms, change.isAdded(), now, out);
            }
        }
    }

    void readResponders(boolean isPartial) {
        for (Change change : changes(responders, isPartial)) {
            CallName name = new CallName(change.item().get(0) == 1, nameAfter(1, change.item()));
            calls.indexed(name, change.member(), change.isAdded());
        }
    }

    private List<Change> changes(PresenceIndex<?> index, boolean isPartial) {
        return index.changes(isPartial ? stores.registry().entries(index.store) : SortedTree.empty());
    }
}
