package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.reactive.RedisReactiveCommands;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A map's {@code getLatest} in three processes, beside {@code GET} through Lettuce on a Redis without persistence.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.LatestReadBenchmark}. The default arguments are
 * {@code --warmups 10 --rounds 7 --millis 1000}.
 *
 * <p>In each round, one process writes 1,000 keys. One thread of another then reads them in turn, and checks each value.
 * The mean includes every wait for a renewal. The first read follows the other system's round, so it finds no lease.
 */
@NullMarked
public final class LatestReadBenchmark {

    private static final String MEAN = "Mean ns";
    private static final List<String> KEYS =
            IntStream.range(0, 1_000).mapToObj(key -> "token-" + key).toList();

    private enum Kind {
        GRAPEVINE,
        REDIS
    }

    private LatestReadBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process fails
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        if (!Broker.REDIS.takesPart(arguments)) {
            return;
        }
        try (Turns<Kind> turns = new Turns<>(arguments, MEAN, "First read µs")) {
            for (Kind kind : Kind.values()) {
                turns.start(kind, Instance.class);
            }
            turns.run(10, 7, (hosts, round) -> {
                hosts.get(0).ask("write " + round);
                String figures = hosts.get(1).ask("read " + round + " " + arguments.number("millis", 1_000));
                return Arrays.stream(figures.split(" "))
                        .mapToDouble(Double::parseDouble)
                        .toArray();
            });
            turns.printTable();
            turns.printRatio(MEAN, Kind.REDIS, Kind.GRAPEVINE, "at least 20");
        }
    }

    static final class Instance {

        private Instance() {}

        public static void main(String[] args) throws Exception {
            Host.haltOnUncaughtException();
            int index = Integer.parseInt(args[2]);
            Placement placement = Placement.of(args[1], index, index);
            if (Kind.valueOf(args[0]) == Kind.REDIS) {
                RedisFanout.startServer(placement);
                RedisReactiveCommands<String, String> redis = RedisClient.create("redis://" + placement.address(0))
                        .connect()
                        .reactive();
                serve(redis::set, redis::get);
            } else {
                Grapevine node = Grapevine.builder("tokens")
                        .bind(placement.address(index))
                        .seeds(placement.address(0))
                        .build();
                node.start().then(node.ready()).block();
                node.views().filter(members -> members.size() == Turns.MEMBERS).blockFirst();
                ReplicatedMap<String, String> map =
                        node.map("tokens", Codecs.utf8()).withReadYourWrites();
                serve(map::put, map::getLatest);
            }
        }

        private static void serve(BiFunction<String, String, Mono<?>> put, Function<String, Mono<String>> get)
                throws Exception {
            Host.serve(command -> command[0].equals("write")
                    ? Flux.fromIterable(KEYS)
                            .concatMap(key -> put.apply(key, command[1]))
                            .then(Mono.just("written"))
                            .block()
                    : read(get, command[1], Long.parseLong(command[2])));
        }

        private static String read(Function<String, Mono<String>> get, String expected, long millis) {
            long start = System.nanoTime();
            long first = 0;
            long elapsed = 0;
            int reads = 0;
            while (elapsed < millis * 1_000_000) {
                String value = get.apply(KEYS.get(reads++ % KEYS.size())).block();
                if (!expected.equals(value)) {
                    throw new IllegalStateException("Read " + value + " after the write of " + expected);
                }
                elapsed = System.nanoTime() - start;
                first = reads == 1 ? elapsed : first;
            }
            return elapsed / reads + " " + first / 1_000;
        }
    }
}
