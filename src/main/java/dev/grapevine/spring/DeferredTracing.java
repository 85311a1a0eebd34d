package dev.grapevine.spring;

import dev.grapevine.header.Headers;
import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.micrometer.MicrometerTracing;
import dev.grapevine.micrometer.ProcessConvention;
import dev.grapevine.micrometer.PublishConvention;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import reactor.util.context.ContextView;

/**
 * Looks up the tracer and the registry once all singletons exist. As dependencies of the node, they would form a cycle
 * with any sampler, predicate or meter filter that uses the node.
 */
final class DeferredTracing implements GrapevineTracing, SmartInitializingSingleton {

    private final ListableBeanFactory beans;
    private volatile GrapevineTracing target = GrapevineTracing.NONE;

    private DeferredTracing(ListableBeanFactory beans) {
        this.beans = beans;
    }

    static GrapevineTracing of(ListableBeanFactory beans) {
        String[] tracers = BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, Tracer.class, true, false);
        return tracers.length == 0 ? GrapevineTracing.NONE : new DeferredTracing(beans);
    }

    @Override
    public void afterSingletonsInstantiated() {
        // Spring Boot defines a no-op tracer if there is no bridge.
        boolean hasTracer = beans.getBeanProvider(Tracer.class).stream().anyMatch(tracer -> tracer != Tracer.NOOP);
        ObservationRegistry registry =
                beans.getBeanProvider(ObservationRegistry.class).getIfUnique();
        if (hasTracer && registry != null) {
            target = new MicrometerTracing(
                    registry,
                    MicrometerObserver.DEFAULT_MAX_TOPICS,
                    beans.getBeanProvider(PublishConvention.class).getIfAvailable(),
                    beans.getBeanProvider(ProcessConvention.class).getIfAvailable());
        }
    }

    @Override
    public ContextView capture(ContextView subscriber) {
        return target.capture(subscriber);
    }

    @Override
    public TraceSpan startSend(Destination destination, ContextView subscriber) {
        return target.startSend(destination, subscriber);
    }

    @Override
    public Headers create(Destination destination, Headers headers, ContextView subscriber) {
        return target.create(destination, headers, subscriber);
    }

    @Override
    public TraceSpan startProcess(Destination destination, Headers headers, Supplier<String> id) {
        return target.startProcess(destination, headers, id);
    }
}
