package dev.grapevine.spring.support;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Creates pools of daemon threads. Idle threads terminate, so the pools need no disposal. */
public final class DaemonPools {

    private static final int IDLE_SECONDS = 10;

    private DaemonPools() {}

    /**
     * {@return a scheduler with timers}
     *
     * @param namePrefix the prefix of the thread names
     * @param maxThreads the maximum number of threads
     */
    public static Scheduler scheduler(String namePrefix, int maxThreads) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(maxThreads, threadFactory(namePrefix));
        pool.setRemoveOnCancelPolicy(true);
        pool.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        pool.allowCoreThreadTimeOut(true);
        return Schedulers.fromExecutorService(pool);
    }

    /**
     * {@return a factory of numbered daemon threads}
     *
     * @param namePrefix the prefix of the thread names
     */
    public static ThreadFactory threadFactory(String namePrefix) {
        CustomizableThreadFactory factory = new CustomizableThreadFactory(namePrefix);
        factory.setDaemon(true);
        return factory;
    }
}
