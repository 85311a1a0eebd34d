package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A process that runs many members of a {@link HostedCluster}, each with a topic and a map. It answers each command with a number. */
@NullMarked
final class MemberHost {

    static final String ANSWER = "answer ";

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private record Count(long value, long atMillis) {}

    /** Each {@code Flux} replays the latest count, so that a late subscriber still learns when it was reached. */
    private record Hosted(
            Grapevine node, Flux<Count> members, Flux<Count> messages, Flux<Count> entries, Flux<Count> deaths) {}

    private final List<Hosted> hosted = new ArrayList<>();
    private final AtomicInteger deaths = new AtomicInteger();
    private final int maxPeers;

    private MemberHost(int maxPeers) {
        this.maxPeers = maxPeers;
    }

    /** Takes {@code maxPeers}, or 0 for the default. Ends when its input does. */
    public static void main(String[] args) throws IOException {
        MemberHost host = new MemberHost(Integer.parseInt(args[0]));
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            for (String line = commands.readLine(); line != null; line = commands.readLine()) {
                System.out.println(ANSWER + host.execute(List.of(line.split(" ", 2))));
            }
        } catch (RuntimeException e) {
            System.err.println(e);
        }
        Runtime.getRuntime().halt(0);
    }

    private long execute(List<String> command) {
        int argument = Integer.parseInt(command.get(1));
        long now = System.currentTimeMillis();
        switch (command.get(0)) {
            case "publish" ->
                hosted.get(argument)
                        .node
                        .topic("news", Codecs.utf8())
                        .publish("text")
                        .block(TIMEOUT);
            case "put" -> {
                Grapevine node = hosted.get(argument).node;
                node.map("settings", Codecs.utf8())
                        .put(node.self().id() + "@" + now, "value")
                        .block(TIMEOUT);
            }
            default -> {
                return query(command.get(0), argument);
            }
        }
        return now;
    }

    private long query(String command, int argument) {
        return switch (command) {
            case "start" -> start(argument);
            case "deaths" -> deaths.get();
            case "deaths-each" -> await(Hosted::deaths, argument);
            case "members" -> await(Hosted::members, argument);
            case "messages" -> await(Hosted::messages, argument);
            case "entries" -> await(Hosted::entries, argument);
            default -> throw new IllegalArgumentException("Unknown command: " + command);
        };
    }

    /** Starts a member with the port of its seed, or 0 for none, and returns its own port. */
    private int start(int seedPort) {
        GrapevineBuilder builder = Grapevine.builder("large").bind("127.0.0.1:0");
        if (maxPeers > 0) {
            builder.settings(settings -> settings.withOverlay(overlay -> overlay.withMaxPeers(maxPeers)));
        }
        if (seedPort > 0) {
            builder.seeds("127.0.0.1:" + seedPort);
        }
        Grapevine node = builder.build();
        var map = node.map("settings", Codecs.utf8());
        Flux<Long> seenDeaths = node.membership()
                .filter(event -> event.type() == MembershipEvent.Type.DIED)
                .doOnNext(death -> deaths.incrementAndGet())
                .index((index, death) -> index + 1);
        hosted.add(new Hosted(
                node,
                record(node.views().map(List::size)),
                record(node.topic("news", Codecs.utf8()).messages().index((index, message) -> index + 1)),
                record(map.changes().map(change -> map.size())),
                record(seenDeaths)));
        node.start().block(TIMEOUT);
        return node.self().address().port();
    }

    private static Flux<Count> record(Flux<? extends Number> values) {
        return values.map(Number::longValue)
                .distinctUntilChanged()
                .map(value -> new Count(value, System.currentTimeMillis()))
                .replay(1)
                .autoConnect(0);
    }

    /** Returns when the last of this host's members reached a count. */
    private long await(Function<Hosted, Flux<Count>> counts, int expected) {
        Mono<Long> last = Flux.fromIterable(hosted)
                .flatMap(member -> counts.apply(member)
                        .filter(count -> count.value == expected)
                        .next())
                .map(Count::atMillis)
                .reduce(Math::max);
        return Objects.requireNonNull(last.block(TIMEOUT));
    }
}
