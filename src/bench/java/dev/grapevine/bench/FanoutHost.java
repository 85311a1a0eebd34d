package dev.grapevine.bench;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * A process with one or all members of one cluster. That of the publisher takes commands, a line each, and answers each
 * with a line; all end with their input.
 */
public final class FanoutHost {

    private static final long GIVEN_UP_NANOS = TimeUnit.SECONDS.toNanos(20);

    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Fanout fanout;
    private final Board board;

    private FanoutHost(Fanout fanout, Board board) {
        this.fanout = fanout;
        this.board = board;
    }

    /**
     * Hosts members.
     *
     * @param args the kind's class, the board's file, the ports, the first and the last member here
     * @throws Exception if they cannot be started
     */
    public static void main(String[] args) throws Exception {
        Placement placement = Placement.of(args[2], Integer.parseInt(args[3]), Integer.parseInt(args[4]));
        Board board = new Board(Path.of(args[1]), placement.members());
        Fanout fanout = (Fanout) Class.forName(args[0])
                .getDeclaredConstructor(Placement.class, Board.class)
                .newInstance(placement, board);
        FanoutHost host = new FanoutHost(fanout, board);
        if (placement.publishesHere()) {
            host.awaitReceivers();
        }
        Host.serve(host::run);
    }

    /** Publishes until each receiver gets what is published, then waits for quiet. Ends the process if they never do. */
    private void awaitReceivers() throws Exception {
        byte[] message = Numbered.message(Numbered.COUNTED, 100);
        board.expect(1);
        long end = System.nanoTime() + Fanout.PATIENCE.toNanos();
        do {
            if (System.nanoTime() > end) {
                Runtime.getRuntime().halt(1);
            }
            fanout.publish(message);
        } while (!board.await(0, TimeUnit.MILLISECONDS.toNanos(500)));
        Thread.sleep(1000);
    }

    private String run(String[] command) throws Exception {
        if (command[0].equals("allocated")) {
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            return ""
                    + Arrays.stream(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                            .sum();
        }
        int count = Integer.parseInt(command[1]);
        int bytes = Integer.parseInt(command[2]);
        return switch (command[0]) {
            case "burst" -> burst(count, bytes);
            case "received" -> received(count, bytes);
            case "paced" -> paced(count, bytes, Integer.parseInt(command[3]));
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    /** Nanoseconds from the first message to the last delivery, or how many did not come. */
    private String burst(int count, int bytes) throws Exception {
        byte[] message = Numbered.message(Numbered.COUNTED, bytes);
        board.expect(count);
        long start = System.nanoTime();
        fanout.burst(message, count);
        return board.await(0, GIVEN_UP_NANOS) ? "" + (board.doneAt() - start) : lost();
    }

    /** How many messages of a burst arrive, however long that takes. */
    private String received(int count, int bytes) throws Exception {
        board.expect(count);
        fanout.burst(Numbered.message(Numbered.COUNTED, bytes), count);
        long missing;
        do {
            missing = board.missing();
        } while (!board.await(0, QUIET_NANOS) && board.missing() < missing);
        return Long.toString(count - board.missing());
    }

    private String lost() {
        return "lost " + board.missing();
    }

    /** The nanoseconds of each message from its publish call, or from when that was due, to the last delivery. */
    private String paced(int count, int bytes, int rate) throws Exception {
        byte[][] messages = new byte[count][];
        Arrays.setAll(messages, i -> Numbered.message(i, bytes));
        long[] from = new long[count];
        board.expect(count);
        long gap = TimeUnit.SECONDS.toNanos(1) / rate;
        long due = System.nanoTime();
        for (int i = 0; i < count; i++, due += gap) {
            from[i] = awaitDue(due);
            fanout.publish(messages[i]);
        }
        if (!board.await(0, GIVEN_UP_NANOS)) {
            return lost();
        }
        return java.util.stream.IntStream.range(0, count)
                .mapToObj(i -> "" + (board.arrivedAt(i) - from[i]))
                .collect(Collectors.joining(" "));
    }

    /**
     * Waits until a message is due. When the publish calls before it took too long, its time runs from when it was due, so that
     * a call that holds up its caller is not left out of the figures.
     */
    private static long awaitDue(long due) {
        long now = System.nanoTime();
        if (now >= due) {
            return due;
        }
        while (now < due) {
            LockSupport.parkNanos(due - now);
            now = System.nanoTime();
        }
        return now;
    }
}
