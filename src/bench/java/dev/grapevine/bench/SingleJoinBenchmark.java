package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Measures how long one member takes to join a running cluster on loopback, with all members in this process. Run:
 * {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.SingleJoinBenchmark -Dbench.args="--members 8 --joins 11"}.
 */
public final class SingleJoinBenchmark {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Separates the joins, which would otherwise be reported as a burst. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final List<Grapevine> members = new ArrayList<>();

    private record Times(double listed, double ready) {}

    private SingleJoinBenchmark() {}

    /**
     * Joins and stops one member repeatedly, and prints the times from its {@code start()}.
     *
     * @param args {@code --name value} pairs
     */
    public static void main(String[] args) {
        Arguments arguments = new Arguments(args);
        SingleJoinBenchmark benchmark = new SingleJoinBenchmark();
        try {
            benchmark.startCluster(arguments.number("members", 8), arguments.number("entries", 0));
            benchmark.measure(arguments.number("warmups", 3), arguments.number("joins", 11));
        } finally {
            benchmark.members.forEach(member -> member.stop().block(PATIENCE));
        }
    }

    private void startCluster(int size, int entries) {
        while (members.size() < size) {
            Grapevine member = newMember();
            members.add(member);
            member.start().then(member.ready()).block(PATIENCE);
        }
        Flux.range(0, entries)
                .flatMap(key -> members.get(0).map("load", Codecs.utf8()).put("key-" + key, "value"))
                .blockLast(PATIENCE);
    }

    private Grapevine newMember() {
        List<String> seeds = members.stream()
                .limit(1)
                .map(seed -> seed.self().address().toString())
                .toList();
        return Grapevine.builder("bench").bind("127.0.0.1:0").seeds(seeds).build();
    }

    private void measure(int warmups, int joins) {
        Samples listed = new Samples();
        Samples ready = new Samples();
        for (int round = -warmups; round < joins; round++) {
            Mono.delay(PAUSE).block();
            Times times = join();
            if (round >= 0) {
                listed.add(times.listed());
                ready.add(times.ready());
            }
        }
        System.out.println("| members | all list each other, ms: median (range) | ready, ms: median (range) |");
        System.out.println("|---|---|---|");
        System.out.println("| " + members.size() + " | " + listed.cell(0) + " | " + ready.cell(0) + " |");
    }

    private Times join() {
        Grapevine joiner = newMember();
        try {
            Mono<Void> listed = Flux.fromIterable(members)
                    .startWith(joiner)
                    .flatMap(member -> member.views().takeUntil(view -> view.size() > members.size()))
                    .then();
            long start = System.nanoTime();
            return joiner.start()
                    .then(Mono.zip(millisUntil(listed, start), millisUntil(joiner.ready(), start), Times::new))
                    .blockOptional(PATIENCE)
                    .orElseThrow();
        } finally {
            joiner.stop().block(PATIENCE);
        }
    }

    private static Mono<Double> millisUntil(Mono<Void> event, long start) {
        return event.then(Mono.fromSupplier(() -> (System.nanoTime() - start) / 1e6));
    }
}
