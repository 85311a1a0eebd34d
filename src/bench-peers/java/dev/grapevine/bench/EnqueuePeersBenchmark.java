package dev.grapevine.bench;

/**
 * {@link EnqueueBenchmark} with a durable RabbitMQ queue, if the broker is installed.
 *
 * <p>The manual's results use {@code --parts jobs --warmups 45 --rounds 7}. A turn ends when every job is confirmed and
 * has run. The sender has 256 unconfirmed jobs in flight, but {@code enqueueAll} chooses its own window. With storage,
 * Grapevine confirms a job when it is on two disks. RabbitMQ 4.2 runs as one node.
 */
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
