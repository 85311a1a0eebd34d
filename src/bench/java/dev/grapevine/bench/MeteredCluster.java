package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A full mesh on default settings whose traffic is counted, in virtual time or on loopback. */
interface MeteredCluster {

    Grapevine node(int member);

    /** Returns the bytes that all members have sent. */
    long bytesSent() throws IOException;

    long nanos();

    /** Lets time pass until a reading of {@link #nanos}, unless that is in the past. */
    void advanceTo(long nanos);

    default void advance(Duration time) {
        advanceTo(nanos() + time.toNanos());
    }

    /** Lets time pass until a condition holds, and fails if it does not. */
    default void await(BooleanSupplier condition, String what) {
        long end = nanos() + Fanout.PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            if (nanos() > end) {
                throw new IllegalStateException("Timed out waiting for " + what);
            }
            advance(Duration.ofMillis(1));
        }
    }

    /** Counts the simulator's frame sizes, which are upper bounds of the encoded sizes. */
    record Simulated(SimulatedCluster cluster) implements MeteredCluster {

        static Simulated start(int members, GrapevineObserver observer) {
            SimulatedCluster cluster = SimulatedCluster.builder()
                    .members(members)
                    .encoding(false) // faster, and counts the same
                    .observers(member -> observer)
                    .start();
            cluster.awaitMembership(Fanout.PATIENCE);
            cluster.advance(Duration.ofSeconds(10));
            return new Simulated(cluster);
        }

        @Override
        public Grapevine node(int member) {
            return cluster.node(member);
        }

        @Override
        public long bytesSent() {
            long bytes = 0;
            for (int from = 0; from < cluster.size(); from++) {
                for (int to = 0; to < cluster.size(); to++) {
                    bytes += cluster.bytesSent(from, to);
                }
            }
            return bytes;
        }

        @Override
        public long nanos() {
            return cluster.time().toNanos();
        }

        @Override
        public void advanceTo(long nanos) {
            cluster.advance(Duration.ofNanos(Math.max(0, nanos - nanos())));
        }
    }

    /** Counts the TCP payload of this process's sockets. The members run until the process ends. */
    record Loopback(List<Grapevine> nodes) implements MeteredCluster {

        static Loopback start(int members, GrapevineObserver observer) throws IOException {
            Placement placement = Placement.of(FanoutCluster.freePorts(members), 0, members - 1);
            Loopback cluster = new Loopback(new ArrayList<>());
            placement
                    .here()
                    .forEach(member -> cluster.nodes.add(Grapevine.builder("bench")
                            .bind(placement.address(member))
                            .seeds(placement.address(0))
                            .observer(observer)
                            .build()
                            .start()
                            .block(Fanout.PATIENCE)));
            cluster.await(
                    () -> cluster.nodes.stream().allMatch(node -> node.members().size() == members), "members");
            cluster.advance(Duration.ofSeconds(3));
            return cluster;
        }

        @Override
        public Grapevine node(int member) {
            return nodes.get(member);
        }

        @Override
        public long bytesSent() throws IOException {
            return ProcessUse.sentByThisProcess();
        }

        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public void advanceTo(long nanos) {
            while (nanos - nanos() > 0) {
                LockSupport.parkNanos(nanos - nanos());
            }
        }
    }
}
