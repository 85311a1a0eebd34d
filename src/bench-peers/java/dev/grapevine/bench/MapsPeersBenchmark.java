package dev.grapevine.bench;

import java.util.Map;

/**
 * {@link MapsBenchmark} with Grapevine's peers beside it, and Redis if its program is there.
 *
 * <p>The manual's tables use {@code --kinds Grapevine,JGroups,Infinispan --warmups 10 --rounds 7 --seconds 120
 * --entries 0 --footprint 1} and {@code --kinds Grapevine,Hazelcast --writes 2000 --warmups 3 --rounds 3 --seconds 120
 * --entries 0}. Its reads come from a run without arguments.
 *
 * <p>Entries have 11-byte keys and 100-byte values. One member puts all entries by single calls, and then each member
 * overwrites its share. Grapevine has 256 calls in flight. JGroups and Infinispan 15.2 replicate asynchronously. A
 * Hazelcast member makes one call at a time. The footprint is measured after seven updates of each of 10,000 keys.
 */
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
