package dev.grapevine.spring.support;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Creates the pools of daemon threads of one context. Idle threads terminate. */
public final class DaemonPools implements DisposableBean {

    private static final int IDLE_SECONDS = 10;

    private final List<ThreadPoolExecutor> pools = new CopyOnWriteArrayList<>();

    /**
     * {@return a scheduler with timers}
     *
     * @param namePrefix the prefix of the thread names
     * @param maxThreads the maximum number of threads
     */
    public Scheduler scheduler(String namePrefix, int maxThreads) {
        ScheduledThreadPoolExecutor pool = new ScheduledThreadPoolExecutor(maxThreads);
        pool.setRemoveOnCancelPolicy(true);
        return scheduler(namePrefix, pool);
    }

    /** Returns a scheduler on a pool that has no threads yet. */
    public Scheduler scheduler(String namePrefix, ThreadPoolExecutor pool) {
        CustomizableThreadFactory factory = new CustomizableThreadFactory(namePrefix);
        factory.setDaemon(true);
        pool.setThreadFactory(factory);
        pool.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        pool.allowCoreThreadTimeOut(true);
        pools.add(pool);
        return Schedulers.fromExecutorService(pool);
    }

    /** Ends each thread as soon as it is idle. A shutdown would fail the evictions of beans that are destroyed later. */
    @Override
    public void destroy() {
        pools.forEach(pool -> pool.setKeepAliveTime(10, TimeUnit.MILLISECONDS));
    }
}
