package dev.grapevine.spring;

import dev.grapevine.spring.support.DaemonPools;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Calls a blocking {@link DiscoveryClient} on a single daemon thread. Cancelling a lookup interrupts it or removes it
 * from the queue, so a registry that hangs costs one thread and no memory.
 */
final class BlockingDiscoveryAdapter {

    private final DiscoveryClient client;
    private final Scheduler scheduler;

    BlockingDiscoveryAdapter(DaemonPools pools, DiscoveryClient client) {
        this.client = client;
        this.scheduler = pools.scheduler("grapevine-discovery-", 1);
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
