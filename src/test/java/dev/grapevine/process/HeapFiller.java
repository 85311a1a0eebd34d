package dev.grapevine.process;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.process.StateFiller.Shape;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * An application that needs half of the heap, and writes one shape of data until it is refused. It prints the
 * percentage of the heap that is then in use, and ends with an error if anything else stops working.
 */
@NullMarked
final class HeapFiller {

    private static final List<byte[]> APPLICATION_DATA = new ArrayList<>();
    private static final long MAX = Runtime.getRuntime().maxMemory();

    private HeapFiller() {}

    public static void main(String[] args) throws JMException {
        Shape shape = Shape.valueOf(args[0]);
        Grapevine node = StateFiller.start(shape, new AtomicLong(), List.of());
        ReplicatedMap<String, String> probes = node.map("probes", Codecs.utf8());
        probes.put("removed", "v").block();
        occupy();

        StateFiller.writeUntil(StateFullException.class, StateFiller.writer(shape, node));
        System.out.println("USED " + 100 * usedHeap() / Runtime.getRuntime().maxMemory());

        StateFiller.settle(shape, List.of(node));
        probes.remove("removed").block();
        node.leases().run("report", Await.PATIENCE, lease -> Mono.just("done")).block();
        APPLICATION_DATA.clear();
        if (shape != Shape.EXPIRED_ENTRIES) { // which may also have filled the budget, until they are removed
            probes.put("added", "x".repeat(250_000))
                    .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(50))
                            .filter(StateFullException.class::isInstance))
                    .block(Await.PATIENCE);
        }
        Runtime.getRuntime().halt(0);
    }

    /** Fills half of the heap, and another three tenths with garbage in between that has survived a collection. */
    private static void occupy() throws JMException {
        long pieces = (MAX / 2 - usedHeap()) / 1024;
        List<byte[]> garbage = new ArrayList<>();
        while (APPLICATION_DATA.size() < pieces) {
            APPLICATION_DATA.add(new byte[1000]);
            garbage.add(new byte[(int) (MAX * 3 / 10 / pieces) - 24]);
        }
        System.out.println("OCCUPIED " + usedHeap() + " with " + garbage.size());
    }

    /** A histogram starts with a full collection, whatever the JVM does about {@link System#gc()}. */
    private static long usedHeap() throws JMException {
        ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
