package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.process.StateFiller.Shape;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.replicated.StoreStats;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * An application that keeps replacing its data, and writes until it is refused. It prints the percentage of the heap
 * that the JVM's start, its data and the state take. That is calculated, since a reading of ZGC includes garbage.
 */
@NullMarked
final class GarbageFiller {

    private static final long MAX = Runtime.getRuntime().maxMemory();
    private static final long STARTED_BYTES = 7 << 20;
    private static final int PIECE_BYTES = 1024;
    private static final byte[][] APPLICATION_DATA = new byte[(int) (MAX * 2 / 5 / PIECE_BYTES)][];

    private GarbageFiller() {}

    public static void main(String[] args) {
        Shape shape = Shape.valueOf(args[0]);
        Grapevine node = StateFiller.start(shape, new AtomicLong(), List.of());
        replaceData();
        Thread application = new Thread(() -> {
            while (true) {
                replaceData();
            }
        });
        application.setDaemon(true);
        application.start();

        StateFiller.writeUntil(StateFullException.class, StateFiller.writer(shape, node));

        long state = node.storeStats().stream().mapToLong(StoreStats::bytes).sum();
        System.out.println(
                "USED " + 100 * (STARTED_BYTES + (long) APPLICATION_DATA.length * PIECE_BYTES + state) / MAX);
        Runtime.getRuntime().halt(0);
    }

    /** Makes up to 500 MB of garbage a second, of objects that live long enough to survive a collection. */
    private static void replaceData() {
        for (int i = 0; i < APPLICATION_DATA.length; i++) {
            APPLICATION_DATA[i] = new byte[PIECE_BYTES - 24];
            if (i % 500 == 0) {
                LockSupport.parkNanos(1_000_000);
            }
        }
    }
}
