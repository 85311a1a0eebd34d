package dev.grapevine.bench;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;

/** Rooms with two subscribing members each. In each round, every publisher of every room sends once, in random order. */
final class RoomWorkload implements GrapevineObserver {

    private static final Duration IDLE = Duration.ofSeconds(5);

    private record Publisher(Topic<byte[]> room, int subscribers, int remoteSubscribers) {}

    /** A phase's bytes on the network, its messages that reached another member, and those that a subscriber wanted there. */
    private record Traffic(long bytes, long copies, long wanted, long nanos) {}

    private final Random random = new Random(1);
    private final List<Publisher> publishers = new ArrayList<>();
    private final LongAdder copies = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final int rooms;
    private final byte[] message;
    private final Duration interval;
    private long expected;

    /** Creates rooms that each carry one message of this size per interval. */
    RoomWorkload(int rooms, int bytes, Duration interval) {
        this.rooms = rooms;
        this.message = new byte[bytes];
        this.interval = interval;
    }

    @Override
    public void published(String topic, int count) {
        copies.add(-count); // a member also delivers its own messages
    }

    @Override
    public void delivered(String topic, int count) {
        copies.add(count);
    }

    /**
     * Returns the bytes sent per byte delivered to remote subscribers: in the warm-up, in steady state, and the parts of the
     * latter that are payloads, their framing, idle traffic, and the rest.
     */
    String run(MeteredCluster cluster, int members, boolean anyMember, Duration time, boolean mutes)
            throws IOException {
        long before = cluster.bytesSent();
        cluster.advance(IDLE);
        double idlePerNano = (cluster.bytesSent() - before) / (double) IDLE.toNanos();
        double framing = framing(cluster, members, idlePerNano);
        open(cluster, members, anyMember);
        long gap = interval.toNanos() / rooms;
        int overhead = cluster instanceof MeteredCluster.Loopback ? 64 : 256; // real members batch under load
        long rounds = mutes ? 4_096 / (message.length + overhead) + 3 : 1; // a member mutes a stream after about 4 KiB
        Traffic first = publish(cluster, rounds * publishers.size(), gap);
        if (mutes) { // digests become fewer after 30 s without loss
            cluster.advance(Duration.ofNanos(Math.max(0, 31_000_000_000L - first.nanos)));
        }
        Traffic steady = publish(cluster, time.toNanos() / gap, gap);
        double wanted = (double) steady.wanted * message.length;
        double payloads = steady.copies * message.length / wanted;
        double frames = steady.copies * framing / wanted;
        double idle = steady.nanos * idlePerNano / wanted;
        double total = steady.bytes / wanted;
        return String.format(
                Locale.ROOT,
                "%.1f | %.2f | %.2f | %.2f | %.2f | %.2f",
                first.bytes / ((double) first.wanted * message.length),
                total,
                payloads,
                frames,
                idle,
                total - payloads - frames - idle);
    }

    /** Measures the bytes around a single message on one busy topic, where digests are negligible. */
    private double framing(MeteredCluster cluster, int members, double idlePerNano) throws IOException {
        for (int member = 0; member < members; member++) {
            room(cluster, member, rooms).messages().subscribe(arrived -> received.increment());
        }
        publishers.add(new Publisher(room(cluster, 0, rooms), members, members - 1));
        Traffic traffic = publish(cluster, 1_000, 2_000_000);
        publishers.clear();
        return (traffic.bytes - traffic.nanos * idlePerNano) / traffic.wanted - message.length;
    }

    private void open(MeteredCluster cluster, int members, boolean anyMember) {
        for (int room = 0; room < rooms; room++) {
            int one = random.nextInt(members);
            int other = (one + 1 + random.nextInt(members - 1)) % members;
            for (int member = 0; member < members; member++) {
                if (member == one || member == other) {
                    room(cluster, member, room).messages().subscribe(arrived -> received.increment());
                    publishers.add(new Publisher(room(cluster, member, room), 2, 1));
                } else if (anyMember) {
                    publishers.add(new Publisher(room(cluster, member, room), 2, 2));
                }
            }
        }
    }

    private static Topic<byte[]> room(MeteredCluster cluster, int member, int room) {
        return cluster.node(member).topic(String.format(Locale.ROOT, "room.%04d", room), Codecs.byteArray());
    }

    private Traffic publish(MeteredCluster cluster, long count, long gap) throws IOException {
        long bytes = cluster.bytesSent();
        long copied = copies.sum();
        long start = cluster.nanos();
        long wanted = 0;
        for (long i = 0; i < count; i++) {
            int turn = (int) (i % publishers.size());
            if (turn == 0) {
                Collections.shuffle(publishers, random);
            }
            publishers.get(turn).room.publish(message).subscribe();
            expected += publishers.get(turn).subscribers;
            wanted += publishers.get(turn).remoteSubscribers;
            cluster.advanceTo(start + (i + 1) * gap);
            if (publishers.size() == 1) {
                awaitDelivery(cluster); // or consecutive messages would share a frame
            }
        }
        awaitDelivery(cluster);
        return new Traffic(cluster.bytesSent() - bytes, copies.sum() - copied, wanted, cluster.nanos() - start);
    }

    private void awaitDelivery(MeteredCluster cluster) {
        cluster.await(() -> received.sum() == expected, "every subscriber to receive every message");
    }
}
