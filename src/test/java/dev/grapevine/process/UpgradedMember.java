package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.MeteredTransport;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * A member with storage that makes confirmed calls on command, and counts the bytes that it receives. It also runs with
 * the latest release, so it may use only that release's API.
 */
@NullMarked
final class UpgradedMember implements GrapevineObserver {

    static final String CLUSTER = "upgraded";
    static final String MAP = "settings";
    static final String COUNTER = "calls";

    /** The property of the storage directory. */
    static final String DIRECTORY = "process.directory";

    /** Adds an entry and 1 to the counter, and puts, enqueues and locks several times. */
    static final String CALL = "!call";

    static final String RECEIVED = "received";
    static final String DAMAGED = "damaged";

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int REPEATS = 5;

    private final LongAdder received = new LongAdder();
    private final LongAdder rejected = new LongAdder();
    private int calls;

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        UpgradedMember member = new UpgradedMember();
        Grapevine node = Grapevine.builder(CLUSTER)
                .name(args[0])
                .bind(args[1])
                .seeds(Arrays.asList(args).subList(2, args.length))
                .storage(Path.of(System.getProperty(DIRECTORY)))
                .transport(
                        MeteredTransport.of(RSocketTransport.create(LinkLimits.defaults(), CLUSTER), member.received))
                .observer(member)
                .build();
        node.membership().subscribe(event -> RollingMember.tell(event.type().toString(), event.member()));
        try {
            node.start()
                    .then(node.ready())
                    .then(node.queue("mail", Codecs.utf8()).work(job -> Mono.empty()))
                    .block(TIMEOUT);
            member.serve(node);
        } finally {
            node.stop().block(TIMEOUT);
        }
        Runtime.getRuntime().halt(0);
    }

    @Override
    public void rejected(RejectReason reason, String detail) {
        // These two refuse a dial that is simultaneous or comes before the join, and not a frame.
        if (reason != RejectReason.DUPLICATE_LINK && reason != RejectReason.NOT_READY) {
            System.out.println("Rejected: " + reason + ", " + detail);
            rejected.increment();
        }
    }

    private void serve(Grapevine node) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine();
                line != null && !line.equals(RollingMember.STOP);
                line = input.readLine()) {
            if (line.equals(CALL)) {
                call(node);
            }
            String pairs =
                    account(node).entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
            RollingMember.tell(line + " " + pairs, node.self());
        }
    }

    private void call(Grapevine node) {
        ReplicatedMap<String, String> map = node.map(MAP, Codecs.utf8());
        String key = node.self().name() + "/" + calls++;
        node.counter(COUNTER).add(1).block(TIMEOUT);
        for (int i = 0; i < REPEATS; i++) {
            map.put(key, "value", Replicas.all(), TIMEOUT).block();
            node.queue("mail", Codecs.utf8()).enqueue(key).block(TIMEOUT);
            node.leases(Replicas.all()).run(key + "/" + i, TIMEOUT, Mono::just).block();
        }
    }

    private Map<String, Number> account(Grapevine node) {
        return Map.of(
                RECEIVED,
                received.sum(),
                RollingMember.REJECTED,
                rejected.sum(),
                DAMAGED,
                node.currentStorage().orElseThrow().damagedFiles().size(),
                MAP,
                node.map(MAP, Codecs.utf8()).size(),
                COUNTER,
                node.counter(COUNTER).value());
    }
}
