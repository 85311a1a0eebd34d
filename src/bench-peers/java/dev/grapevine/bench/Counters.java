package dev.grapevine.bench;

import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.nio.serialization.IdentifiedDataSerializable;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Replicas;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One member's blocking calls on exact counters. Each system has its default settings. */
@NullMarked
record Counters(ToLongFunction<String> increment, Consumer<String> read) {

    enum Kind {
        GRAPEVINE,
        REDIS,
        HAZELCAST_PROCESSOR,
        HAZELCAST_REPLACE
    }

    /** Returns when the member is ready. */
    static Counters start(Kind kind, Placement placement) throws IOException, InterruptedException {
        return switch (kind) {
            case GRAPEVINE -> {
                Grapevine node = GrapevineRequests.join(GrapevineRequests.builder(placement), placement);
                AtomicMap<String, Long> map = node.atomicMap("numbers", JsonCodec.of(Long.class), Replicas.majority());
                node.ready().block(Fanout.PATIENCE);
                yield new Counters(key -> map.update(key, Counters::next).block(), key -> map.get(key)
                        .block());
            }
            case REDIS -> {
                RedisCommands<String, String> redis =
                        RedisFanout.client(placement).connect().sync();
                yield new Counters(redis::incr, redis::get);
            }
            case HAZELCAST_PROCESSOR -> {
                IMap<String, Long> map = hazelcast(placement);
                yield new Counters(key -> map.executeOnKey(key, new Incrementer()), map::get);
            }
            case HAZELCAST_REPLACE -> {
                IMap<String, Long> map = hazelcast(placement);
                yield new Counters(key -> replace(map, key), map::get);
            }
        };
    }

    private static long next(@Nullable Long number) {
        return number == null ? 1 : number + 1;
    }

    /** A map has one synchronous backup by default. */
    private static IMap<String, Long> hazelcast(Placement placement) throws InterruptedException {
        Config config = Hazelcasts.configured(new Config(), placement, placement.first());
        config.getSerializationConfig().addDataSerializableFactory(Incrementer.ID, type -> new Incrementer());
        HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
        while (member.getCluster().getMembers().size() < placement.members()) {
            Thread.sleep(50);
        }
        return member.getMap("numbers");
    }

    private static long replace(IMap<String, Long> map, String key) {
        while (true) {
            Long old = map.get(key);
            if (old == null ? map.putIfAbsent(key, next(null)) == null : map.replace(key, old, next(old))) {
                return next(old);
            }
        }
    }

    /** Avoids Java serialization, which would slow Hazelcast down. */
    private static final class Incrementer implements EntryProcessor<String, Long, Long>, IdentifiedDataSerializable {

        private static final long serialVersionUID = 1;
        private static final int ID = 1;

        @Override
        public Long process(Map.Entry<String, Long> entry) {
            long number = next(entry.getValue());
            entry.setValue(number);
            return number;
        }

        @Override
        public int getFactoryId() {
            return ID;
        }

        @Override
        public int getClassId() {
            return ID;
        }

        @Override
        public void writeData(ObjectDataOutput out) {}

        @Override
        public void readData(ObjectDataInput in) {}
    }
}
