package dev.grapevine.process;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.process.StateFiller.Shape;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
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

    public static void main(String[] args) {
        Shape shape = Shape.valueOf(args[0]);
        Grapevine node = StateFiller.start(shape, new AtomicLong(), List.of());
        ReplicatedMap<String, String> probes = node.map("probes", Codecs.utf8());
        probes.put("removed", "v").block();
        occupy(MAX / 2, APPLICATION_DATA);
        occupy(MAX / 4 * 3, new ArrayList<>()); // garbage that has survived a collection

        StateFiller.writeUntil(StateFullException.class, StateFiller.writer(shape, node));
        System.out.println("USED " + 100 * StateFiller.usedHeap() / MAX);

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

    private static void occupy(long target, List<byte[]> data) {
        for (long used = StateFiller.usedHeap(); used < target; used += 1024) {
            data.add(new byte[1000]);
        }
        System.out.println("OCCUPIED " + StateFiller.usedHeap() + " with " + data.size());
    }
}
