package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.history.LinearizabilityChecker;
import dev.grapevine.history.RegisterCall;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * All instances overwrite and remove a few keys with confirmed writes, and read them after catching up.
 *
 * <p>The manual promises a regular register: each read is linearizable with all the writes. Two reads need not agree
 * on a write that is not yet confirmed, because a reader does not write back.
 */
@NullMarked
final class ConfirmedWriteWorkload extends Workload {

    static final String PROMISE = "a majority read sees the latest confirmed write";

    private static final int KEYS = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final List<List<RegisterCall<Integer>>> writes = Stream.<List<RegisterCall<Integer>>>generate(
                    ArrayList::new)
            .limit(KEYS)
            .toList();
    private int lastValue;

    ConfirmedWriteWorkload(SwarmRun run) {
        super(run, Column.LOCKS);
    }

    @Override
    void start(Instance instance) {
        instance.node.currentQuorum(); // the cluster tracks its voters from the first use
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        int key = random.nextInt(KEYS);
        if (random.nextBoolean()) {
            write(instance, key, random);
        } else {
            read(instance, key);
        }
    }

    private void write(Instance writer, int key, SimulationRandom random) {
        Integer value = random.nextInt(8) == 0 ? null : Integer.valueOf(++lastValue);
        List<RegisterCall<Integer>> history = writes.get(key);
        int index = history.size();
        history.add(RegisterCall.write(now(), RegisterCall.UNKNOWN, value));
        Mono<Void> write = value == null
                ? map(writer).remove("key-" + key, Replicas.majority(), TIMEOUT)
                : map(writer).put("key-" + key, payload(value, random), Replicas.majority(), TIMEOUT);
        callMajority(writer, "a majority write", PROMPT, write.doOnSuccess(done -> {
            history.set(index, history.get(index).withEnd(now()));
            readElsewhere(key, random);
        }));
    }

    private void readElsewhere(int key, SimulationRandom random) {
        List<Instance> serving = timeline.servingSince(now());
        if (!serving.isEmpty()) {
            Instance reader = serving.get(random.nextInt(serving.size()));
            reader.delay(1).filter(due -> reader.makesCalls).subscribe(due -> read(reader, key), run::fail);
        }
    }

    private void read(Instance reader, int key) {
        long began = now();
        callMajority(
                reader,
                "a majority read",
                PROMPT,
                map(reader).caughtUp(Replicas.majority(), TIMEOUT).doOnSuccess(done -> {
                    String value = map(reader).get("key-" + key);
                    check(reader, key, RegisterCall.read(began, now(), value == null ? null : number(value)));
                }));
    }

    private void check(Instance reader, int key, RegisterCall<Integer> read) {
        List<RegisterCall<Integer>> history = writes.get(key);
        audit.check(
                PROMISE,
                isLinearizable(history, read),
                () -> reader + " made the " + read + " after "
                        + history.subList(Math.max(0, history.size() - 6), history.size()),
                upTo(
                        "a majority started without the write",
                        () -> isLinearizable(
                                history.stream().map(this::afterRefounding).toList(), read)));
    }

    /** The write may be missing, or return at any time with a member that had it. */
    private RegisterCall<Integer> afterRefounding(RegisterCall<Integer> write) {
        return run.voters.onDisk.mayBeRefoundedSince(write.start()) ? write.withEnd(RegisterCall.UNKNOWN) : write;
    }

    /** Passes only the writes that can matter: those of the value that was read, and the latest before the read. */
    private static boolean isLinearizable(List<RegisterCall<Integer>> writes, RegisterCall<Integer> read) {
        Stream<RegisterCall<Integer>> sources =
                writes.stream().filter(write -> read.explains().test(write.written()));
        Stream<RegisterCall<Integer>> latest = writes.stream()
                .filter(write -> write.end() < read.start())
                .max(Comparator.comparingLong(RegisterCall::start))
                .stream();
        List<RegisterCall<Integer>> calls = Stream.of(sources, latest, Stream.of(read))
                .flatMap(part -> part)
                .distinct()
                .toList();
        return LinearizabilityChecker.findViolation(null, calls).isEmpty();
    }

    @Override
    void verify() {
        List<Instance> serving = timeline.servingSince(now());
        for (Instance reader : serving) {
            audit.check(
                    "replicas converge",
                    Objects.equals(map(reader).snapshot(), map(serving.get(0)).snapshot()),
                    () -> reader + " differs from " + serving.get(0));
            for (int key = 0; key < KEYS; key++) {
                read(reader, key);
            }
        }
        run.cluster.advance(TIMEOUT.plusMillis(PROMPT));
    }

    private static ReplicatedMap<String, String> map(Instance instance) {
        return instance.node.map("settings", Codecs.utf8());
    }
}
