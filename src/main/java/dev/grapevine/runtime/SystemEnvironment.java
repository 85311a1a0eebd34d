package dev.grapevine.runtime;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.SplittableRandom;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Creates the production {@link Environment} from the system clocks, system randomness and real threads. No other class
 * accesses these directly.
 *
 * @hidden
 */
public final class SystemEnvironment {

    private static final SecureRandom SEEDS = new SecureRandom();

    private SystemEnvironment() {}

    /**
     * Creates the environment of a production node.
     *
     * @param threadPrefix the prefix of the thread names; the threads are daemons, started on demand, and limited in number
     * @return a new environment, whose threads are disposed by the node's {@code stop()}
     */
    public static Environment create(String threadPrefix) {
        return new Environment(
                new UserThreads(threadPrefix + "-delivery", System::nanoTime),
                new UserThreads(threadPrefix + "-answers", UserThreads.MAX_ANSWER_THREADS, System::nanoTime),
                new UserThreads(threadPrefix + "-lifecycle", System::nanoTime),
                System::nanoTime,
                System::currentTimeMillis,
                new SplittableRandom(SEEDS.nextLong()));
    }

    /** Creates a daemon thread for timers that are set while a node has no event loop. The caller disposes it. */
    public static Scheduler timer(String threadPrefix) {
        return Schedulers.newSingle(threadPrefix + "-timer", true);
    }

    /** {@return the system's wall clock, for code that has no node's environment} */
    public static InstantSource wallClock() {
        return InstantSource.system();
    }

    /**
     * Returns the default budget of a node's subscriber backlog.
     *
     * @return an eighth of the maximum heap, in bytes
     */
    public static long defaultBacklogBytes() {
        return Runtime.getRuntime().maxMemory() / 8;
    }

    /** Returns the default budget of all stores and enqueued jobs: three quarters of the maximum heap. */
    public static long defaultStateBudget() {
        return Runtime.getRuntime().maxMemory() / 4 * 3;
    }

    /** Returns the limit for the enqueued jobs of all queues: a quarter of the maximum heap. */
    public static long maxJobBytes() {
        return Runtime.getRuntime().maxMemory() / 4;
    }
}
