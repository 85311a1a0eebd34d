package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.store.StoreContext;
import dev.grapevine.simulation.SimulationRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.test.util.ReflectionTestUtils;
import reactor.core.publisher.Mono;

/** Each instance counts in a key of its own, and {@code getLatest} must not return less than a completed write. */
@NullMarked
final class LatestReadWorkload extends ReadLeaseWorkload {

    static final String PROMISE = "getLatest sees every completed write";

    /** The instances that had the value when the write completed, and how many ran. */
    private record Write(
            Instance writer, int value, long began, long at, List<Instance> copies, List<Instance> running) {}

    private final List<Write> completed = new ArrayList<>();
    private int lastValue;

    LatestReadWorkload(SwarmRun run) {
        super(run);
    }

    @Override
    void start(Instance instance) {
        StoreContext store = (StoreContext) ReflectionTestUtils.getField(map(instance), "store");
        ReflectionTestUtils.setField(store.reader(), "length", ReadLease.LENGTH.plus(run.leaseExcess));
    }

    @Override
    Mono<?> write(Instance writer, SimulationRandom random) {
        int value = ++lastValue;
        long began = now();
        Mono<Void> put = map(writer)
                .put(writer.toString(), Integer.toString(value))
                .doOnSuccess(done -> {
                    List<Instance> copies = running().stream()
                            .filter(other -> parse(map(other).get(writer.toString())) >= value)
                            .toList();
                    completed.add(new Write(writer, value, began, now(), copies, running()));
                    readEverywhere(random);
                })
                .cache();
        call(writer, "a visible put", PROMPT, put);
        return put.onErrorComplete();
    }

    @Override
    void read(Instance reader, SimulationRandom random) {
        if (completed.isEmpty()) {
            return;
        }
        Write write = completed.get(Math.max(0, completed.size() - 1 - (random.nextBoolean() ? 0 : random.nextInt(6))));
        long began = now();
        call(
                reader,
                "getLatest",
                PROMPT,
                map(reader).getLatest(write.writer.toString()).doOnSuccess(value -> check(reader, write, parse(value))),
                unless(
                        "too few of the expected members ran",
                        () -> plan.has(Feature.EXPECTED_MEMBERS)
                                && timeline.servingSince(began).size() <= plan.members() / 2));
    }

    private void check(Instance reader, Write write, int value) {
        audit.check(
                PROMISE,
                value >= write.value,
                () -> reader + " read " + value + " at " + now() + " after " + write,
                unless(
                        "all copies had stopped",
                        () -> write.copies.stream().noneMatch(Instance::isRunning) && reader.readyAt > write.at),
                unless(
                        "the writer was cut off from half of the cluster",
                        () -> Stream.concat(write.running.stream(), running().stream())
                                        .distinct()
                                        .filter(other -> !write.copies.contains(other)
                                                && isSeparated(write.writer, other, write.began))
                                        .count()
                                >= Math.max(2, (write.running.size() + 1) / 2)),
                unless("the reader had lost a member with a copy", () -> write.copies.stream()
                        .anyMatch(
                                copy -> reader.lacked(copy, now() - 300) && !timeline.isConnectedSince(write.began))));
    }

    /** A pause separates two instances only once one has declared the other dead. A starved one gets writes late. */
    private boolean isSeparated(Instance writer, Instance other, long since) {
        return timeline.hadNetworkFault(writer, other, since)
                || other.lacked(writer, since)
                || timeline.wasStarved(other, since);
    }

    private static int parse(@Nullable String value) {
        return value == null ? 0 : Integer.parseInt(value);
    }

    private static ReplicatedMap<String, String> map(Instance instance) {
        return instance.node.map("tokens", Codecs.utf8()).withReadYourWrites();
    }
}
