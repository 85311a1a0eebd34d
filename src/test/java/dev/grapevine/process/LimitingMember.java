package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimiter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;

/** A member that takes permits on command. It also runs with the latest release, so it may use only that release's API. */
@NullMarked
final class LimitingMember {

    /** Asks for one permit of each of the {@link #KEYS}, and reports how many were granted. */
    static final String TAKE = "!take";

    static final String RESET = "!reset";
    static final String STOP = "!stop";
    static final String GRANTED = "granted";

    static final int KEYS = 2_000;
    static final int PERMITS = 8;

    private static final Duration WAIT = Duration.ofMinutes(1);

    private LimitingMember() {}

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        Grapevine node = Grapevine.builder("limiting")
                .name(args[0])
                .bind(args[1])
                .seeds(Arrays.asList(args).subList(2, args.length))
                .build();
        RateLimiter limiter = node.rateLimiter("api", RateLimit.of(PERMITS, Duration.ofDays(100)));
        node.membership().subscribe(event -> RollingMember.tell(event.type().toString(), event.member()));
        node.start().then(node.ready()).block(WAIT);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null && !line.equals(STOP); line = input.readLine()) {
            boolean isReset = line.equals(RESET);
            Long granted = Flux.range(0, KEYS)
                    .map(key -> "key" + key)
                    .flatMap(key -> isReset ? limiter.reset(key) : limiter.tryAcquire(key), 32)
                    .filter(result -> result instanceof RateLimiter.Verdict verdict && verdict.isGranted())
                    .count()
                    .block(WAIT);
            RollingMember.tell(line + " " + GRANTED + "=" + granted, node.self());
        }
        node.close();
        Runtime.getRuntime().halt(0);
    }
}
