package dev.grapevine.bench;

import java.io.IOException;
import java.util.Map;

/** {@link FanoutBenchmark} with Grapevine's peers beside it, and the brokers whose programs are there. */
public final class PeersBenchmark {

    private PeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args as for {@link FanoutBenchmark}; {@code --redis}, {@code --nats} and {@code --rabbitmq} name the brokers' programs if they are
     *     not on the PATH
     * @throws IOException if a process cannot be started
     */
    public static void main(String[] args) throws IOException {
        Arguments arguments = new Arguments(args);
        new FanoutBenchmark(kinds(arguments), arguments).run();
    }

    static Map<String, String> kinds(Arguments arguments) throws IOException {
        Map<String, String> kinds = FanoutBenchmark.ownKinds();
        kinds.put("ScaleCube", ScaleCubeFanout.class.getName());
        kinds.put("JGroups", JGroupsFanout.class.getName());
        kinds.put("Hazelcast ITopic", HazelcastTopicFanout.class.getName());
        kinds.put("Hazelcast reliable topic", HazelcastReliableTopicFanout.class.getName());
        kinds.put("Pekko pub/sub", PekkoFanout.class.getName());
        if (Broker.REDIS.takesPart(arguments)) {
            kinds.put("Redis", RedisFanout.class.getName());
        }
        if (Broker.NATS.takesPart(arguments)) {
            kinds.put("NATS", NatsFanout.class.getName());
        }
        if (Broker.RABBITMQ.takesPart(arguments)) {
            kinds.put("RabbitMQ", RabbitFanout.class.getName());
        }
        return kinds;
    }
}
