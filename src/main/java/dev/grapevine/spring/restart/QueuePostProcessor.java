package dev.grapevine.spring.restart;

import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.support.JobTransactions;
import java.time.Duration;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.util.function.SingletonSupplier;

/** Makes queue beans transactional that come from another node than the auto-configured one, such as a simulated one. */
public final class QueuePostProcessor implements BeanPostProcessor {

    private final BeanFactory beans;

    public QueuePostProcessor(BeanFactory beans) {
        this.beans = beans;
    }

    /** Mocks and the application's own implementations are left alone. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof WorkQueue<?> queue && bean.getClass().getName().startsWith("dev.grapevine.runtime.")
                ? transactional(queue)
                : bean;
    }

    /** A simulated node makes no progress while a thread waits for it. */
    private <T> WorkQueue<T> transactional(WorkQueue<T> queue) {
        Duration timeout = beans.containsBean("grapevineSimulatedNode") ? Duration.ZERO : JobTransactions.TIMEOUT;
        SingletonSupplier<GrapevineTracing> tracing = SingletonSupplier.of(
                () -> beans.getBeanProvider(GrapevineTracing.class).getIfAvailable(() -> GrapevineTracing.NONE));
        return new RestartableQueue<>(() -> queue, new JobTransactions(tracing::obtain, timeout));
    }
}
