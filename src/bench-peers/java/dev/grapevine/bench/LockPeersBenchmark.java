package dev.grapevine.bench;

/** {@link LockBenchmark} with Redisson, if Redis is installed. */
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
