package dev.grapevine.bench;

import java.util.Map;

/** {@link MapsBenchmark} with Grapevine's peers beside it, and Redis if its program is there. */
public final class MapsPeersBenchmark {

    private MapsPeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args as for {@link MapsBenchmark}; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process cannot be started
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        Map<String, Class<?>> kinds = MapsBenchmark.ownKinds();
        kinds.put("JGroups", JGroupsMaps.class);
        kinds.put("Infinispan", InfinispanMaps.class);
        kinds.put("Hazelcast", HazelcastMaps.class);
        kinds.put("Pekko", PekkoMaps.class);
        if (Broker.REDIS.takesPart(arguments)) {
            kinds.put("Redis", RedisMaps.class);
        }
        new MapsBenchmark(kinds, arguments).run();
    }
}
