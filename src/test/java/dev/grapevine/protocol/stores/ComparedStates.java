package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.SELF;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.RangeQuery;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.RangeReconciler.Progress;
import dev.grapevine.wire.FrameCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Two states, of which one is made out of the other by what the sides say to each other over the real codec. */
final class ComparedStates {

    private static final Time NOW = new Time(0, Fixture.WALL);
    private static final int CHUNK_BYTES = 64 << 10;

    final DotMap here = new DotMap();
    final DotMap there = new DotMap();
    private final SplittableRandom random;
    private final FrameCodec codec = new FrameCodec();
    private long counter;

    /** What was sent, both ways. */
    long bytes;

    /** How often an answer had to be waited for. */
    int roundTrips;

    ComparedStates(SplittableRandom random) {
        this.random = random;
    }

    /** Both hold the same entries, each of about 150 bytes on the wire. */
    static ComparedStates equal(int size, SplittableRandom random) {
        ComparedStates states = new ComparedStates(random);
        for (int i = 0; i < size; i++) {
            Bytes key = key(i, size);
            states.put(states.here, SELF, key);
            states.copy(key);
        }
        return states;
    }

    private static Bytes key(int number, int size) {
        return Bytes.utf8("key-" + number * 7919L % size);
    }

    /** The last write of a key is at the other side too. */
    void copy(Bytes key) {
        Siblings held = here.entries().get(key);
        if (held != null) {
            there.apply(key, held.winner().dot(), held.winner(), dots(there, key));
        }
    }

    /** Scattered differences: of three one is an entry that was overwritten there, one that was added, and one removed. */
    void differ(int count) {
        int size = here.entries().size();
        for (int i = 0; i < count; i++) {
            Bytes key = key(random.nextInt(size), size);
            if (i % 3 == 0) {
                put(there, PEER, key);
            } else if (i % 3 == 1) {
                put(there, PEER, Bytes.utf8(key.utf8() + "-new"));
            } else {
                remove(there, key);
            }
        }
    }

    void put(DotMap map, Origin origin, Bytes key) {
        put(map, origin, key, dots(map, key));
    }

    void put(DotMap map, Origin origin, Bytes key, List<Dot> superseded) {
        byte[] value = new byte[100];
        random.nextBytes(value);
        Dot dot = new Dot(origin, ++counter);
        HybridTimestamp stamp = new HybridTimestamp(Fixture.WALL + counter, 0);
        map.apply(key, dot, new Sibling(dot, stamp, Bytes.wrap(value)), superseded);
    }

    void remove(DotMap map, Bytes key) {
        map.apply(key, new Dot(PEER, ++counter), null, dots(map, key));
    }

    private static List<Dot> dots(DotMap map, Bytes key) {
        Siblings held = map.entries().get(key);
        return held == null ? List.of() : held.all().stream().map(Sibling::dot).toList();
    }

    /** What one side makes of its own state and of what the other tells; null if it cannot. */
    DotMap.@Nullable Snapshot fetch() {
        OutgoingTransfers offers = new OutgoingTransfers(CHUNK_BYTES);
        RangeReconciler fetch = new RangeReconciler(PEER, 7, here.entries(), NOW);
        List<RangeQuery> asked = fetch.ask("s", NOW);
        Progress progress = Progress.MORE;
        while (progress == Progress.MORE && !asked.isEmpty()) {
            roundTrips++;
            List<RangeQuery> next = new ArrayList<>();
            for (RangeQuery query : asked) {
                RangeFrame answer = offers.answer(SELF, carried(query), there, NOW);
                progress = answer == null ? Progress.INVALID : fetch.accept(carried(answer), NOW);
                next.addAll(fetch.ask("s", NOW));
            }
            asked = next;
        }
        return progress == Progress.COMPLETE ? fetch.state() : null;
    }

    @SuppressWarnings("unchecked")
    private <F extends RangeFrame> F carried(F frame) {
        ByteBuf buffer = codec.encode(List.<Frame>of(frame), UnpooledByteBufAllocator.DEFAULT);
        bytes += buffer.readableBytes();
        F read = (F) codec.decode(buffer).frames().get(0);
        buffer.release();
        return read;
    }
}
