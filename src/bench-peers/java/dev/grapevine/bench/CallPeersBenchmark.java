package dev.grapevine.bench;

/**
 * {@link CallBenchmark} with the brokers that are installed: NATS for requests, RabbitMQ and Redis for jobs.
 *
 * <p>The manual's results use {@code --parts requests,jobs --warmups 25 --rounds 7}. Each process has 512 MB of heap,
 * and CPU time includes the broker's. Latency is measured with one request at a time, and throughput with 256 in
 * flight. The brokers keep their queues in memory. RabbitMQ's workers prefetch 300 jobs, and Redis works in batches of
 * 256.
 */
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
