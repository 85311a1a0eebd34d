package dev.grapevine.bench;

import java.io.IOException;
import java.util.Map;

/**
 * {@link FanoutBenchmark} with Grapevine's peers beside it, and the brokers whose programs are there.
 *
 * <p>The manual's table uses {@code --kinds 'Grapevine (single calls),JGroups,Redis,NATS' --arrangements 3p --rates 200
 * --warmups 28 --rounds 5 --minutes 15}.
 *
 * <p>Each {@link Fanout} describes the settings of its system. The benchmark starts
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
        kinds.put("JGroups", JGroupsFanout.class.getName());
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
