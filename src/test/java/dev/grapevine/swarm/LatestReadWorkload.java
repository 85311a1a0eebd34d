package dev.grapevine.swarm;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.store.StoreContext;
import dev.grapevine.simulation.SimulationRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.test.util.ReflectionTestUtils;
import reactor.core.publisher.Mono;

/** Each instance counts in a key of its own, and {@code getLatest} must not return less than a completed write. */
@NullMarked
final class LatestReadWorkload extends ReadLeaseWorkload {

    static final String PROMISE = "getLatest sees every completed write";

    private record Write(int value, Copies copies) {}

    private final List<Write> writes = new ArrayList<>();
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
    void write(Instance writer, SimulationRandom random) {
        int value = ++lastValue;
        long began = now();
        Mono<Void> put = map(writer)
                .put(writer.toString(), Integer.toString(value))
                .doOnSuccess(done -> {
                    writes.add(new Write(value, completed(writer, began)));
                    readEverywhere(random);
                });
        callMajority(writer, "a visible put", PROMPT, put);
    }

    @Override
    void read(Instance reader, SimulationRandom random) {
        if (writes.isEmpty()) {
            return;
        }
        int last = Math.max(0, writes.size() - 1 - (random.nextBoolean() ? 0 : random.nextInt(6)));
        String key = writes.get(last).copies.writer.toString();
        long began = now();
        callMajority(
                reader,
                "getLatest",
                PROMPT,
                map(reader).getLatest(key).doOnSuccess(value -> check(reader, began, last, parse(value))),
                unlessStarting(reader));
    }

    /** An excuse for the last write is none for the earlier writes of its key. */
    private void check(Instance reader, long began, int last, int value) {
        Write wanted = writes.get(last);
        Write write = value >= wanted.value
                ? wanted
                : writes.stream()
                        .filter(earlier -> earlier.copies.writer.equals(wanted.copies.writer) && earlier.value > value)
                        .findFirst()
                        .orElseThrow();
        audit.check(
                PROMISE,
                value >= write.value,
                () -> reader + " read " + value + " from " + began + " to " + now() + " after " + write,
                unlessRefounded(reader, began, write.copies));
    }

    private static int parse(@Nullable String value) {
        return value == null ? 0 : Integer.parseInt(value);
    }

    private static ReplicatedMap<String, String> map(Instance instance) {
        return instance.node.map("tokens", Codecs.utf8()).withReadYourWrites();
    }
}
