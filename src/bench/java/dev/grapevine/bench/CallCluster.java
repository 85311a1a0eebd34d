package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/** The three processes of one system: a caller and two members that handle its requests or jobs. */
final class CallCluster implements AutoCloseable {

    private static final int MEMBERS = 3;
    private static final long POLL_NANOS = 5_000_000;

    private final String kind;
    private final List<Host> hosts = new ArrayList<>();
    private int sent;
    private int verified;
    private long checksum;

    /** Returns when all members are ready. After a failure, the processes end with the benchmark's. */
    CallCluster(String kind, Class<?> member, List<String> options) throws IOException {
        this.kind = kind;
        String ports = FanoutCluster.freePorts(MEMBERS);
        for (int i = 0; i < MEMBERS; i++) {
            hosts.add(new Host(options, CallHost.class, member.getName(), ports, Integer.toString(i)));
        }
        for (Host host : hosts) {
            host.answer();
        }
    }

    /** Gives the caller a command for the next {@code count} numbers. */
    String call(String command, int count) throws IOException {
        String answer = hosts.get(0).ask(command + " " + sent + " " + count);
        sent = Math.addExact(sent, count);
        return answer;
    }

    /** Waits until the sender has returned and the workers have recorded all jobs. */
    void finishJobs() throws IOException {
        hosts.get(0).ask("finish");
        awaitHandled(sent);
    }

    /** Waits until this many calls have been handled since the start, for as long as there is progress. */
    void awaitHandled(long count) throws IOException {
        long progressAt = System.nanoTime();
        long previous = -1;
        for (long handled = sum("count"); handled < count; handled = sum("count")) {
            if (handled > previous) {
                previous = handled;
                progressAt = System.nanoTime();
            } else if (System.nanoTime() - progressAt > Fanout.PATIENCE.toNanos()) {
                throw new IllegalStateException(kind + " stalled after " + handled + " of " + sent + " calls");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Waits until every member holds exactly this many stored jobs. */
    void awaitStored(long count) throws IOException {
        long start = System.nanoTime();
        for (Host host : hosts) {
            while (Long.parseLong(host.ask("stored")) != count) {
                if (System.nanoTime() - start > Fanout.PATIENCE.toNanos()) {
                    throw new IllegalStateException(kind + " stores " + host.ask("stored") + " jobs, not " + count);
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    /** Fails unless every call so far was handled exactly once. */
    void verify() throws IOException {
        checksum += LongStream.range(verified, sent).map(Tally::hash).sum();
        verified = sent;
        long handled = sum("count");
        if (handled != sent || sum("checksum") != checksum) {
            throw new IllegalStateException(
                    "%s lost or repeated calls: %d were sent and %d handled".formatted(kind, sent, handled));
        }
    }

    private long sum(String command) throws IOException {
        long sum = 0;
        for (Host host : hosts.subList(1, MEMBERS)) {
            sum += Long.parseLong(host.ask(command));
        }
        return sum;
    }

    /** The bytes of heap that each member uses after a full collection, starting with the caller. */
    long[] heaps() throws IOException {
        long[] bytes = new long[MEMBERS];
        for (int i = 0; i < MEMBERS; i++) {
            bytes[i] = Long.parseLong(hosts.get(i).ask("heap"));
        }
        return bytes;
    }

    /** The CPU time of all members and their broker, in nanoseconds. */
    long processorNanos() {
        return hosts.stream().mapToLong(Host::processorNanos).sum();
    }

    @Override
    public void close() {
        // The caller is last, because the broker ends with it.
        for (int i = MEMBERS - 1; i >= 0; i--) {
            hosts.get(i).terminate();
        }
    }
}
