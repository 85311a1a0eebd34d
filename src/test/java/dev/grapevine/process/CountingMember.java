package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Replicas;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** A member without storage that counts in an atomic map on command. It joins {@link LockingMember}s. */
@NullMarked
final class CountingMember {

    static final String INCREMENT = "!increment";
    static final String READ = "!read";

    /** The answer to each command. */
    static final String NUMBER = "number";

    private static final Duration WAIT = Duration.ofMinutes(1);

    private CountingMember() {}

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        Grapevine node = Grapevine.builder(LockingMember.CLUSTER)
                .name(args[0])
                .bind(args[1])
                .seeds(Arrays.asList(args).subList(2, args.length))
                .expectedMembers(3)
                .build();
        node.membership().subscribe(event -> RollingMember.tell(event.type().toString(), event.member()));
        node.start().then(node.ready()).block(WAIT);
        AtomicMap<String, String> numbers = node.atomicMap("order-numbers", Codecs.utf8(), Replicas.majority());
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            Mono<String> call = line.equals(INCREMENT)
                    ? numbers.update("last", last -> Long.toString(last == null ? 1 : Long.parseLong(last) + 1))
                    : numbers.get("last").defaultIfEmpty("0");
            RollingMember.tell(line + " " + NUMBER + "=" + call.block(WAIT), node.self());
        }
        Runtime.getRuntime().halt(0);
    }
}
