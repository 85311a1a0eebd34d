package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * One entry of any data type. It goes through numbered steps: 0 before it exists, one or two values, then its removal.
 * Each step supersedes the one before, so a replica's state is a single number that must not go back.
 */
record StoredEntry(DataType type, int id, Duration timeToLive) {

    static final int ABSENT = 0;
    static final int NEVER_WRITTEN = -1;

    private static final Duration LIMIT = Duration.ofSeconds(2);
    private static final MapOptions<String> EXPIRING =
            MapOptions.<String>defaults().withTimeToLive(Duration.ofDays(1));

    enum DataType {
        MAP(2),
        EXPIRING_MAP(1),
        /** Like flags, registers and counters, it has a store to itself, which the removal empties. */
        OWN_MAP(2),
        SET(1),
        FLAG(1),
        REGISTER(2),
        COUNTER(1),
        KEYED_COUNTER(1),
        /** One bit of a counter to which all members add. It is never removed. */
        ADDITION(1);

        final int values;

        DataType(int values) {
            this.values = values;
        }
    }

    int removal() {
        return type.values + 1;
    }

    int lastStep() {
        return type == DataType.ADDITION ? 1 : removal();
    }

    boolean canBeConfirmed() {
        return type == DataType.MAP || type == DataType.OWN_MAP;
    }

    Mono<Void> write(OpenStores stores, int step) {
        boolean removes = step == removal();
        return switch (type) {
            case MAP, OWN_MAP ->
                removes ? map(stores).remove(key()) : map(stores).put(key(), value(step));
            case EXPIRING_MAP ->
                removes ? map(stores).remove(key()) : map(stores).put(key(), value(step), timeToLive);
            case SET -> removes ? set(stores).remove(key()) : set(stores).add(key());
            case FLAG -> removes ? flag(stores).disable() : flag(stores).enable();
            case REGISTER ->
                removes ? register(stores).clear() : register(stores).set(value(step));
            case COUNTER -> removes ? counter(stores).reset() : counter(stores).add(amount());
            case KEYED_COUNTER ->
                removes
                        ? counters(stores).reset(key())
                        : counters(stores).add(key(), amount()).then();
            case ADDITION -> counter(stores).add(amount());
        };
    }

    Mono<Void> write(OpenStores stores, int step, Replicas replicas) {
        return step == removal()
                ? map(stores).remove(key(), replicas, LIMIT)
                : map(stores).put(key(), value(step), replicas, LIMIT);
    }

    /** Returns the step whose value the member holds, {@link #ABSENT} or {@link #NEVER_WRITTEN}. */
    int read(OpenStores stores) {
        return switch (type) {
            case MAP, OWN_MAP, EXPIRING_MAP -> stepOf(map(stores).siblings(key()));
            case SET -> set(stores).contains(key()) ? 1 : ABSENT;
            case FLAG -> flag(stores).isEnabled() ? 1 : ABSENT;
            case REGISTER -> stepOf(register(stores).siblings());
            case COUNTER -> stepOf(counter(stores).value());
            case KEYED_COUNTER -> stepOf(counters(stores).value(key()));
            case ADDITION -> stepOf(counter(stores).value() & (amount() * 3));
        };
    }

    private String name() {
        return switch (type) {
            case MAP, EXPIRING_MAP, SET, KEYED_COUNTER -> type.name();
            case OWN_MAP, FLAG, REGISTER, COUNTER -> type.name() + "-" + id;
            case ADDITION -> type.name() + "-" + id / 30;
        };
    }

    String key() {
        return "key-" + id;
    }

    /** Many values span several sectors. */
    private String value(int step) {
        return key() + "/" + step + "x".repeat(id % 4 * 400);
    }

    /** Every other bit is left free, so that an addition that is counted twice shows. */
    private long amount() {
        return 1L << (id % 30 * 2);
    }

    private int stepOf(long count) {
        return count == 0 ? ABSENT : count == amount() ? 1 : NEVER_WRITTEN;
    }

    private int stepOf(List<String> values) {
        for (int step = 1; step <= type.values; step++) {
            if (values.equals(List.of(value(step)))) {
                return step;
            }
        }
        return values.isEmpty() ? ABSENT : NEVER_WRITTEN;
    }

    private ReplicatedMap<String, String> map(OpenStores stores) {
        MapOptions<String> options = type == DataType.EXPIRING_MAP ? EXPIRING : MapOptions.defaults();
        return stores.open(name(), node -> node.map(name(), Codecs.utf8(), Codecs.utf8(), options));
    }

    private ReplicatedSet<String> set(OpenStores stores) {
        return stores.open(name(), node -> node.set(name(), Codecs.utf8()));
    }

    private ReplicatedFlag flag(OpenStores stores) {
        return stores.open(name(), node -> node.flag(name()));
    }

    private ReplicatedRegister<String> register(OpenStores stores) {
        return stores.open(name(), node -> node.register(name(), Codecs.utf8()));
    }

    private ReplicatedCounter counter(OpenStores stores) {
        return stores.open(name(), node -> node.counter(name()));
    }

    private KeyedCounters<String> counters(OpenStores stores) {
        return stores.open(name(), node -> node.counters(name(), Codecs.utf8(), Duration.ofDays(1)));
    }
}
