package dev.grapevine.spring.event;

import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.support.DaemonPools;
import dev.grapevine.spring.support.PendingSends;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;

/** Configures the infrastructure that all {@link EventTopic}s share: listener threads, meters and shutdown. */
@Configuration(proxyBeanMethods = false)
@Import(DaemonPools.class)
class EventSupport {

    static final String SCHEDULER = "grapevineEventScheduler";

    private static final int MAX_THREADS = 16;

    /** Not a default candidate, so it is never injected where an application asks for any {@code Scheduler}. */
    @Bean(name = SCHEDULER, defaultCandidate = false)
    Scheduler grapevineEventScheduler(
            @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> application, DaemonPools pools) {
        return application.getIfAvailable(() -> pools.scheduler(
                "grapevine-events-",
                new ThreadPoolExecutor(
                        0, MAX_THREADS, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), EventSupport::awaitThread)));
    }

    /** In a burst, threads whose listeners have returned may not be back in the pool yet. */
    private static void awaitThread(Runnable task, ThreadPoolExecutor pool) {
        try {
            if (!pool.isShutdown() && pool.getQueue().offer(task, 1, TimeUnit.SECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new RejectedExecutionException("All event threads are occupied by listeners");
    }

    /** Static, since Spring looks for listener factories before it creates other beans. */
    @Bean
    static AwaitingListenerFactory grapevineListenerFactory(ListableBeanFactory beans) {
        return new AwaitingListenerFactory(beans);
    }

    /** Enabled under the same conditions as the node's own meters. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    @ConditionalOnProperty(name = "management.metrics.enable.grapevine", matchIfMissing = true)
    static class Meters {

        @Bean
        EventMeters grapevineEventMeters(ObjectProvider<EventTopic> topics) {
            return new EventMeters(topics.stream().toList());
        }
    }

    @Bean
    PendingSends grapevinePendingEvents(List<EventTopic> topics) {
        return new PendingSends(
                Flux.fromIterable(topics).flatMap(EventTopic::flush).then(), () -> topics.stream()
                        .mapToLong(topic -> topic.counts().dropped())
                        .sum());
    }
}
