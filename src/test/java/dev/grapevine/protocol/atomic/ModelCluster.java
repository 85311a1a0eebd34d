package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Cores on real replicas, with the weakest network that the store allows: operations arrive in any order or never, and
 * an exchange proceeds one member at a time. A removal can be purged at once.
 */
@NullMarked
final class ModelCluster {

    private static final long WALL_MILLIS = 1_000_000;

    private record Operation(Dot dot, AtomicEffect.Write write) {}

    final class Member {
        final AtomicCore core;
        final DotMap replica = new DotMap();

        /** The remaining steps of the exchange and the evaluation that are in flight. */
        final Queue<Runnable> pending = new ArrayDeque<>();

        private final Origin origin;
        private final BitSet applied = new BitSet();
        private long lastDot;

        /** Stands still while the member is paused, as in a suspended machine. */
        long nanos;

        boolean isCutOff;

        Member(int index) {
            origin = new Origin(new MemberId(0, index), 1);
            core = new AtomicCore(origin, proposer -> true, 4096, random, now());
        }

        Time now() {
            return new Time(nanos, WALL_MILLIS);
        }

        /** Submits a call, which purges the key if it only reads a removal that this member already has. */
        void submit(AtomicCall call) {
            call.purgeable = new Register(replica.get(call.key)).dots();
            core.submit(call, now());
        }

        void step() {
            for (AtomicEffect effect : core.step(replica.entries(), now())) {
                if (effect instanceof AtomicEffect.Write write) {
                    operations.add(new Operation(new Dot(origin, ++lastDot), write));
                    receive(operations.size() - 1);
                } else if (effect instanceof AtomicEffect.Exchange) {
                    exchange();
                } else if (effect instanceof AtomicEffect.Evaluate evaluate) {
                    pending.add(() -> evaluate.evaluation().run(() -> nanos));
                    pending.add(() -> core.evaluated(evaluate.evaluation()));
                }
                effects.accept(effect);
            }
        }

        private void exchange() {
            BitSet required = (BitSet) applied.clone();
            BitSet reported = new BitSet();
            boolean isOneTrip = members.size() == 3;
            for (Member peer : quorum()) {
                pending.add(() -> {
                    required.stream().forEach(peer::receive);
                    reported.or(isOneTrip ? peer.applied : required);
                });
            }
            if (!isOneTrip) {
                quorum().forEach(peer -> pending.add(() -> reported.or(peer.applied)));
            }
            pending.add(() -> {
                reported.stream().forEach(this::receive);
                core.exchanged(true, now());
            });
        }

        private List<Member> quorum() {
            List<Member> peers = new ArrayList<>(members);
            peers.removeIf(peer -> peer.equals(this) || peer.isCutOff);
            Collections.shuffle(peers, random);
            return peers.subList(0, members.size() / 2);
        }

        /** Applies an operation, unless it is known or must wait for one that it supersedes. */
        void receive(int index) {
            Dot dot = operations.get(index).dot;
            AtomicEffect.Write write = operations.get(index).write;
            if (!applied.get(index) && replica.firstMissing(write.superseded()) == null) {
                Bytes entry = write.entry();
                Sibling written = entry == null ? null : new Sibling(dot, new HybridTimestamp(1, 0), entry);
                replica.apply(write.key(), dot, written, write.superseded());
                applied.set(index);
            }
        }
    }

    final List<Member> members;
    private final List<Operation> operations = new ArrayList<>();
    private final Random random;
    private final Consumer<AtomicEffect> effects;

    ModelCluster(int size, Random random, Consumer<AtomicEffect> effects) {
        this.random = random;
        this.effects = effects;
        this.members = IntStream.range(0, size).mapToObj(Member::new).toList();
    }

    /** Delivers one of the last operations to a member. */
    void deliverOne(Member member) {
        if (!operations.isEmpty()) {
            member.receive(operations.size() - 1 - random.nextInt(Math.min(8, operations.size())));
        }
    }

    /** Delivers the last operations to a member, and none before them. */
    void deliverLast(Member member, int count) {
        IntStream.range(operations.size() - count, operations.size()).forEach(member::receive);
    }

    /** Runs one member, whose operations reach only its quorums, until it waits for nothing but a timer. */
    void run(Member member) {
        for (member.step(); !member.pending.isEmpty(); member.step()) {
            member.pending.remove().run();
        }
    }
}
