package dev.grapevine.bench;

/** {@link CallBenchmark} with the brokers that are installed: NATS for requests, RabbitMQ and Redis for jobs. */
public final class CallPeersBenchmark {

    private CallPeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args as for {@link CallBenchmark}; {@code --kinds} selects among the brokers, and {@code --nats},
     *     {@code --rabbitmq} and {@code --redis} name their programs if they are not on the PATH
     * @throws Exception if a process fails, or a call is lost or repeated
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        CallBenchmark benchmark = new CallBenchmark(arguments);
        if (Broker.NATS.takesPart(arguments)) {
            benchmark.addPeer("NATS", NatsRequests.class);
        }
        if (Broker.RABBITMQ.takesPart(arguments)) {
            benchmark.addPeer("RabbitMQ", RabbitJobs.class);
        }
        if (Broker.REDIS.takesPart(arguments)) {
            benchmark.addPeer("Redis Streams", RedisJobs.class);
        }
        benchmark.run();
    }
}
