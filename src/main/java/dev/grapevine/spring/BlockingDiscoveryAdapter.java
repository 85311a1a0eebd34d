package dev.grapevine.spring;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Calls a blocking {@link DiscoveryClient} on a single daemon thread. Cancelling a lookup interrupts it or removes it
 * from the queue, so a registry that hangs costs one thread and no memory. The thread ends when idle, so there is
 * nothing to dispose.
 */
final class BlockingDiscoveryAdapter {

    private final DiscoveryClient client;
    private final Scheduler scheduler;

    BlockingDiscoveryAdapter(DiscoveryClient client) {
        this.client = client;
        CustomizableThreadFactory daemons = new CustomizableThreadFactory("grapevine-discovery-");
        daemons.setDaemon(true);
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, daemons);
        executor.setRemoveOnCancelPolicy(true);
        executor.allowCoreThreadTimeOut(true);
        this.scheduler = Schedulers.fromExecutorService(executor);
    }

    Flux<ServiceInstance> getInstances(String service) {
        return Mono.fromCallable(() -> lookUp(service)).subscribeOn(scheduler).flatMapMany(result -> result);
    }

    /**
     * Returns a failure as a value: if thrown after a cancellation, Reactor would log it as a dropped error on every
     * poll.
     */
    private Flux<ServiceInstance> lookUp(String service) {
        try {
            return Flux.fromIterable(client.getInstances(service));
        } catch (Exception failure) {
            return Flux.error(failure);
        }
    }
}
