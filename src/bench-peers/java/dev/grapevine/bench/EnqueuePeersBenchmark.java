package dev.grapevine.bench;

/** {@link EnqueueBenchmark} with a durable RabbitMQ queue, if the broker is installed. */
public final class EnqueuePeersBenchmark {

    private EnqueuePeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args as for {@link EnqueueBenchmark}; {@code --rabbitmq} names the broker's program if it is not on the PATH
     * @throws Exception if a process fails, or a job is lost or repeated
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        EnqueueBenchmark benchmark = new EnqueueBenchmark(arguments);
        if (Broker.RABBITMQ.takesPart(arguments)) {
            benchmark.addPeer("RabbitMQ, durable, with confirms", DurableRabbitJobs.class);
        }
        benchmark.run();
    }
}
