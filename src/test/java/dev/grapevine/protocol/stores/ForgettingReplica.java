package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotMaps;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Rewrite;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One member of a {@link ForgettingWorld}: its map, and a twin that hears the same and never forgets. */
final class ForgettingReplica {

    record Op(Bytes key, Dot dot, @Nullable Sibling written, List<Dot> superseded) {
        boolean applyTo(DotMap map) {
            if (map.context().contains(dot) || map.firstMissing(superseded) != null) {
                return false;
            }
            map.apply(key, dot, written, superseded);
            return true;
        }
    }

    final ForgettingWorld world;
    final Origin self;
    final DotMap map = new DotMap();
    final DotMap twin = new DotMap();
    int side;
    private final Origin twinOrigin;
    private Origin writer;
    private long counter;
    private long twinCounter;

    /** How many of its operations others had when it was left alone. */
    private long heard;

    ForgettingReplica(ForgettingWorld world, Origin self, int side) {
        this.world = world;
        this.self = self;
        this.writer = self;
        this.twinOrigin = new Origin(new MemberId(7, world.starts), 1);
        this.side = side;
    }

    /** Is cut off from all others. */
    void cutOff() {
        world.peersOf(this)
                .forEach(peer -> heard = Math.max(heard, peer.map.context().run(writer)));
        side = 1;
    }

    void put(String key, double loss) {
        write(Bytes.utf8(key), Bytes.utf8("v" + ++world.values), loss);
    }

    void remove(String key, double loss) {
        if (map.entries().get(Bytes.utf8(key)) != null) {
            write(Bytes.utf8(key), null, loss);
        }
    }

    private void write(Bytes key, @Nullable Bytes value, double loss) {
        takeNewOriginIfForgotten();
        HybridTimestamp stamp = new HybridTimestamp(world.now, 0);
        Op op = op(map, key, new Dot(writer, ++counter), stamp, value);
        Op same = op(twin, key, new Dot(twinOrigin, ++twinCounter), stamp, value);
        apply(op, same);
        for (ForgettingReplica peer : world.peersOf(this)) {
            if (world.random.nextDouble() >= loss
                    && !peer.map.context().contains(op.dot())
                    && peer.map.firstMissing(op.superseded()) == null) {
                peer.apply(op, same);
            }
        }
    }

    private void apply(Op op, Op same) {
        assertApplied(op, map);
        if (world.hasTwins) {
            world.made.put(op.dot(), op);
            assertApplied(same, twin);
        }
    }

    private void assertApplied(Op op, DotMap to) {
        if (!op.applyTo(to)) {
            throw new AssertionError(world + ": " + self + " takes something for applied that is not: " + op);
        }
    }

    private static Op op(DotMap map, Bytes key, Dot dot, HybridTimestamp stamp, @Nullable Bytes value) {
        Siblings held = map.entries().get(key);
        List<Dot> superseded =
                held == null ? List.of() : held.all().stream().map(Sibling::dot).toList();
        return new Op(key, dot, value == null ? null : new Sibling(dot, stamp, value), superseded);
    }

    private void takeNewOriginIfForgotten() {
        if (map.context().hasPruned(writer)) {
            writer = map.context().successor(writer, world.now + world.random.nextInt(1 << 10));
            counter = 0;
            heard = 0;
            world.renamed++;
        }
    }

    /** What a digest of a peer's, a request and its answer come to. */
    void pull(ForgettingReplica peer) {
        DotSet here = map.context();
        DotSet there = DotSet.of(peer.map.context().toContext());
        DotSet.Past past = here.past(there);
        if (past == DotSet.Past.BEHIND) {
            takeOver(peer.map.snapshot());
            DotMaps.join(twin, peer.twin.snapshot());
        } else if (past == DotSet.Past.SHARED) {
            here.forgetWith(there);
            List<DotRange> lacking = there.minus(here);
            if (lacking.isEmpty()) {
                return;
            }
            if (!world.hasTwins || world.random.nextBoolean()) {
                DotMaps.join(map, peer.map.snapshot());
            } else {
                applyAll(lacking);
            }
            DotMaps.join(twin, peer.twin.snapshot());
        }
    }

    private void applyAll(List<DotRange> lacking) {
        List<Op> ops = new ArrayList<>();
        for (DotRange range : lacking) {
            for (long at = range.from(); at <= range.to(); at++) {
                ops.add(world.made.get(new Dot(range.origin(), at)));
            }
        }
        boolean applied = true;
        while (applied) {
            applied = ops.removeIf(op -> op.applyTo(map));
        }
        if (!ops.isEmpty()) {
            throw new AssertionError(world + ": " + self + " can never apply " + ops);
        }
    }

    private void takeOver(DotMap.Snapshot state) {
        List<Rewrite> rewrites = Rewrite.between(map, map.context().giveUpFloor(), new Dot(writer, heard), state);
        DotMaps.join(map, state);
        takeNewOriginIfForgotten();
        for (Rewrite rewrite : rewrites) {
            Dot dot = new Dot(writer, ++counter);
            Sibling lost = rewrite.lost();
            Sibling written = lost == null ? null : new Sibling(dot, lost.stamp(), lost.value());
            Op op = new Op(rewrite.key(), dot, written, rewrite.superseded());
            world.made.put(dot, op);
            assertApplied(op, map);
            world.rewritten++;
        }
    }

    Map<String, TreeSet<String>> values() {
        return values(map);
    }

    Map<String, TreeSet<String>> valuesOfTwin() {
        return values(twin);
    }

    private static Map<String, TreeSet<String>> values(DotMap map) {
        Map<String, TreeSet<String>> all = new TreeMap<>();
        map.entries().iterator(null).forEachRemaining(entry -> entry.getValue()
                .all()
                .forEach(sibling -> all.computeIfAbsent(entry.getKey().utf8(), key -> new TreeSet<>())
                        .add(sibling.value().utf8())));
        return all;
    }
}
