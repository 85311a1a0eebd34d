package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.support.StopHook;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.spring.support.DeferredStop;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.PendingSends;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;
import reactor.core.publisher.Mono;

/** Stops the node in the last phase, once Spring's tasks have ended: they may enqueue, publish and write until then. */
record NodeStopper(Grapevine grapevine, ConfigurableApplicationContext context, List<PendingSends> pending) {

    /** Blocks for the tasks, and returns the node's stop, which waits for their messages. */
    Mono<Void> stop() {
        if (context.isClosed()
                && context.getBeanFactory() instanceof DefaultListableBeanFactory beans
                && mayBeUsed(beans)) {
            destroyExecutors(beans);
        }
        Mono<Void> flushed = Mono.when(pending.stream().map(PendingSends::flush).toList());
        long earlier = lostEvents();
        StopHook hook = new StopHook(flushed, () -> lostEvents() - earlier, deferClose());
        return grapevine.stop().contextWrite(subscriber -> subscriber.put(StopHook.class, hook));
    }

    /** Leaves the end of the stop to a bean of this context, if there is one and Spring is about to destroy it. */
    private boolean deferClose() {
        if (context.isClosed()
                && context.getBeanFactory().getSingleton(DeferredStop.BEAN) instanceof DeferredStop deferred
                && !context.containsBean("grapevineSimulatedNode")) { // whose time would not pass
            deferred.defer();
            return true;
        }
        return false;
    }

    /** A bean that has the node may open its first topic or map in its last task. */
    private boolean mayBeUsed(DefaultListableBeanFactory beans) {
        return !(grapevine instanceof RestartableGrapevine node)
                || node.isUsed()
                || !Stream.of(beans.getDependentBeans("grapevine")).allMatch(name -> isAutoConfigured(name, beans));
    }

    private static boolean isAutoConfigured(String name, DefaultListableBeanFactory beans) {
        if (beans.getSingleton(name) instanceof ManagedNode) { // imported, so it has no factory method
            return true;
        }
        Method factory = beans.containsBeanDefinition(name)
                        && beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
                ? definition.getResolvedFactoryMethod()
                : null;
        return factory != null
                && factory.getDeclaringClass().getPackageName().startsWith(NodeStopper.class.getPackageName());
    }

    private long lostEvents() {
        return pending.stream()
                .mapToLong(sends -> sends.lostEvents().getAsLong())
                .sum();
    }

    /**
     * Some executors, such as those with {@code await-termination}, wait for their tasks only when they are destroyed.
     * Spring is about to do that, but possibly after it has destroyed the beans that share events and evictions.
     */
    private static void destroyExecutors(DefaultListableBeanFactory beans) {
        for (String name : beans.getSingletonNames()) {
            if (beans.containsBeanDefinition(name) && mayRunTasks(beans.getSingleton(name))) {
                beans.destroySingleton(name);
            }
        }
    }

    private static boolean mayRunTasks(@Nullable Object bean) {
        boolean isExecutor = bean instanceof Executor || bean instanceof ExecutorConfigurationSupport;
        boolean hasStopped = bean instanceof Lifecycle lifecycle && !lifecycle.isRunning();
        // A scheduler with a thread per task reports that it has stopped while its tasks still run.
        return bean instanceof SimpleAsyncTaskExecutor || (isExecutor && !hasStopped);
    }
}
