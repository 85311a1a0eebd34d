package dev.grapevine.bench;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import reactor.core.publisher.Flux;

/** What replicated maps are in place of: values in Redis, which each member asks for over the network, as {@link RedisFanout} does. */
final class RedisMaps implements Maps {

    private final RedisClient client;
    private final List<StatefulRedisConnection<String, String>> members;

    RedisMaps(Placement placement) throws IOException, InterruptedException {
        client = RedisFanout.client(placement);
        members = placement.here().mapToObj(member -> client.connect()).toList();
    }

    @Override
    public void put(int member, List<Map.Entry<String, String>> entries) {
        Flux.fromIterable(entries)
                .flatMap(entry -> members.get(member).reactive().set(entry.getKey(), entry.getValue()))
                .blockLast(Fanout.PATIENCE);
    }

    @Override
    public String get(int member, String key) {
        return members.get(member).sync().get(key);
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
