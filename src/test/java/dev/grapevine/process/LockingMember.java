package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A member that takes locks on command. It also runs with the latest release, so it may use only that release's API. */
@NullMarked
final class LockingMember {

    /** The property of a file with the last token, which is moved away while the contended lock is held. */
    static final String FENCE = "process.fence";

    /** Takes one lock {@link #TURNS} times, with several callers. */
    static final String CONTEND = "!contend";

    /** Requests {@link #LOCKS} locks in one burst, and keeps them. */
    static final String HOLD = "!hold";

    /** Requests {@link #SAMPLES} of those locks, and keeps them. */
    static final String SAMPLE = "!sample";

    static final String GRANTED = "granted";
    static final String FAILED = "failed";

    static final int TURNS = 60;
    static final int LOCKS = 2_048;
    static final int SAMPLES = 16;

    static final String CLUSTER = "locking";
    private static final Duration WAIT = Duration.ofMinutes(5);

    private final AtomicInteger granted = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        String detours = System.getProperty(MemberMain.DETOURS);
        Grapevine node = Grapevine.builder(CLUSTER)
                .name(args[0])
                .bind(args[1])
                .seeds(Arrays.asList(args).subList(2, args.length))
                .expectedMembers(3)
                .transport(new DetourTransport(
                        RSocketTransport.create(LinkLimits.defaults(), CLUSTER),
                        detours == null ? Map.of() : MemberMain.parseDetours(detours)))
                .build();
        node.membership().subscribe(event -> RollingMember.tell(event.type().toString(), event.member()));
        node.start().then(node.ready()).block(WAIT);
        new LockingMember().serve(node, node.leases(Replicas.majority()));
        Runtime.getRuntime().halt(0);
    }

    private void serve(Grapevine node, Leases leases) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Flux<?> calls =
                    switch (line) {
                        case CONTEND ->
                            Flux.range(0, TURNS).flatMap(i -> leases.run("contended", WAIT, this::raiseFence), 4);
                        case HOLD -> hold(leases, LOCKS);
                        case SAMPLE -> hold(leases, SAMPLES);
                        default -> Flux.empty();
                    };
            calls.subscribe(null, error -> {
                System.out.println("Failed: " + error);
                failed.incrementAndGet();
            });
            RollingMember.tell(line + " " + GRANTED + "=" + granted + " " + FAILED + "=" + failed, node.self());
        }
    }

    private Flux<?> hold(Leases leases, int count) {
        return Flux.range(1, count)
                .flatMap(
                        i -> leases.run("n" + i * LOCKS / count, WAIT, lease -> Mono.never()
                                .doFirst(granted::incrementAndGet)),
                        count);
    }

    private Mono<Integer> raiseFence(Lease lease) {
        return Mono.fromCallable(() -> {
            Path fence = Path.of(System.getProperty(FENCE));
            Path taken = Files.move(fence, fence.resolveSibling("taken"));
            if (Long.parseLong(Files.readString(taken)) >= lease.token()) {
                throw new IllegalStateException("The token has not risen: " + lease);
            }
            Files.move(Files.writeString(taken, Long.toString(lease.token())), fence);
            return granted.incrementAndGet();
        });
    }
}
