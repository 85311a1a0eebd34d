package dev.grapevine.bench;

/**
 * {@link LockBenchmark} with Redisson, if Redis is installed.
 *
 * <p>The manual's results use {@code --parts uncontended --warmups 60} and {@code --parts contended}.
 * Redisson's locks end with their one server, have no fencing token and promise no fairness.
 * A lease is confirmed by a second member.
 */
public final class LockPeersBenchmark {

    private LockPeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args as for {@link LockBenchmark}; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process fails, or a lock has two holders
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        LockBenchmark benchmark = new LockBenchmark(arguments);
        if (Broker.REDIS.takesPart(arguments)) {
            benchmark.addPeer("Redisson", RedissonLocks.class);
        }
        benchmark.run();
    }
}
