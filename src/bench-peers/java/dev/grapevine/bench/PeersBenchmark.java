package dev.grapevine.bench;

import java.io.IOException;
import java.util.Map;

/**
 * {@link FanoutBenchmark} with Grapevine's peers beside it, and the brokers whose programs are there.
 *
 * <p>The manual's tables use {@code --kinds 'Grapevine,Grapevine (single calls),Grapevine (sequential calls),JGroups,Redis,NATS,RabbitMQ'
 * --arrangements 3p --rates 200 --warmups 28 --rounds 5} and {@code --kinds 'Grapevine,Grapevine (single calls),Redis,NATS'
 * --arrangements 8p --rates 200 --warmups 48 --rounds 5 --minutes 16}. The comparison of libraries in one process uses {@code --arrangements 3,8
 * --rounds 7}.
 *
 * <p>The measured versions are JGroups 5.5.2, Redis 8.8, NATS 2.9, RabbitMQ 4.2, Hazelcast 5.7.0, Pekko 1.4.0 and
 * ScaleCube 2.7.10. Each {@link Fanout} describes the settings of its system. The benchmark starts
 * {@code redis-server}, {@code nats-server} and {@code rabbitmq-server} from the PATH, or from {@code --redis},
 * {@code --nats} and {@code --rabbitmq}.
 */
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
