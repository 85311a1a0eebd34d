package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.PresenceChange;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.Replicas;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A presence, stored as a map in which each key is owned by a member. The core hides the entries of non-members. */
public final class PresenceView<K, V> extends TypedView implements Presence<K, V> {

    /**
     * The stored key of a presence entry.
     *
     * @param member the owner's id
     * @param key the user's key
     */
    record MemberKey<K>(MemberId member, K key) {}

    /** Encodes the member's id, followed by the user's key. */
    public record MemberKeyCodec<K>(Codec<K> keys) implements Codec<MemberKey<K>> {

        private static final int ID_BYTES = 16;

        @Override
        public String name() {
            return keys.name();
        }

        @Override
        public Codec<MemberKey<K>> forKeys() {
            return new MemberKeyCodec<>(keys.forKeys());
        }

        @Override
        public Bytes encode(MemberKey<K> memberKey) {
            return new BytesWriter(ID_BYTES).writeId(memberKey.member).endWith(keys.encode(memberKey.key));
        }

        @Override
        public MemberKey<K> decode(Bytes bytes) {
            if (bytes.length() < ID_BYTES) {
                throw new CodecException("A presence key must start with a member id of " + ID_BYTES
                        + " bytes, but had only " + bytes.length());
            }
            ByteBuffer in = bytes.asByteBuffer();
            MemberId member = new MemberId(in.getLong(), in.getLong());
            return new MemberKey<>(member, keys.decode(bytes.slice(ID_BYTES, bytes.length() - ID_BYTES)));
        }
    }

    private final MapView<MemberKey<K>, V> map;
    private final MemberId self;
    private final PresenceTracker tracker;

    public PresenceView(MapView<MemberKey<K>, V> map, MemberId self, PresenceTracker tracker) {
        super(map);
        this.tracker = tracker;
        this.map = map;
        this.self = self;
    }

    @Override
    public Mono<Void> enter(K key, V value) {
        return map.put(new MemberKey<>(self, key), value);
    }

    @Override
    public Mono<Void> enter(K key, V value, Replicas replicas, Duration timeout) {
        return map.put(new MemberKey<>(self, key), value, replicas, timeout);
    }

    @Override
    public Mono<Void> track(K key, V value) {
        return Mono.defer(() -> tracker.track(map, map.prepare(new MemberKey<>(self, key), value)));
    }

    /** Entries are ordered by member, so this takes one lookup per member that has entries. */
    @Override
    public List<Present<K, V>> get(K key) {
        SortedTree<Siblings> entries = map.entries();
        byte[] probeKey = map.encodeKey(new MemberKey<>(self, key)).toArray();
        List<Present<K, V>> found = new ArrayList<>(1);
        for (int index = 0; index < entries.size(); index++) {
            ByteBuffer first = entries.at(index).getKey().asByteBuffer();
            if (first.remaining() < MemberKeyCodec.ID_BYTES) {
                continue;
            }
            MemberId member = new MemberId(first.getLong(), first.getLong());
            ByteBuffer.wrap(probeKey).putLong(member.high()).putLong(member.low());
            Siblings siblings = entries.get(Bytes.wrap(probeKey));
            V value = siblings == null
                    ? null
                    : map.decoder().visibleValue(siblings, map.onUnreadable(new MemberKey<>(member, key)));
            if (value != null) {
                found.add(new Present<>(key, value, member));
            }
            index = endOf(member, entries) - 1;
        }
        return found;
    }

    /** Returns the index after a member's last entry. */
    private static int endOf(MemberId member, SortedTree<Siblings> entries) {
        long low = member.low() + 1;
        long high = low == 0 ? member.high() + 1 : member.high();
        ByteBuffer next =
                ByteBuffer.allocate(MemberKeyCodec.ID_BYTES).putLong(high).putLong(low);
        return high == 0 && low == 0 ? entries.size() : entries.indexOf(Bytes.wrap(next.array()));
    }

    @Override
    public Mono<Void> leave(K key) {
        return map.remove(new MemberKey<>(self, key));
    }

    @Override
    public List<Present<K, V>> snapshot() {
        List<Present<K, V>> present = new ArrayList<>();
        map.snapshot()
                .forEach((memberKey, value) -> present.add(new Present<>(memberKey.key, value, memberKey.member)));
        return present;
    }

    @Override
    public Presence<K, V> withStrictReads() {
        return new PresenceView<>(map.withStrictReads(), self, tracker);
    }

    @Override
    public Presence<K, V> withLenientReads() {
        return new PresenceView<>(map.withLenientReads(), self, tracker);
    }

    @Override
    public Flux<PresenceChange<K, V>> changes() {
        return map.changes().map(change -> new PresenceChange<>(change.key().key, change.value(), change.key().member));
    }
}
