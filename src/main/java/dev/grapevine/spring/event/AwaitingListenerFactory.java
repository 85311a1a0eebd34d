package dev.grapevine.spring.event;

import java.lang.reflect.Method;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter;

/**
 * Makes listener methods hand their results to {@link ListenerResults}. The adapters of other libraries are left as
 * they are.
 */
final class AwaitingListenerFactory implements EventListenerFactory, Ordered {

    private static final String TRANSACTIONAL_ADAPTER =
            "org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter";

    private final ListableBeanFactory beans;

    AwaitingListenerFactory(ListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsMethod(Method method) {
        boolean hasResult = method.getReturnType() != void.class;
        return hasResult
                && !AnnotatedElementUtils.hasAnnotation(method, Async.class)
                && !AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class);
    }

    /** Asks the factory that Spring would have chosen, so that its checks and its choice of adapter apply. */
    @Override
    public ApplicationListener<?> createApplicationListener(String bean, Class<?> type, Method method) {
        ApplicationListener<?> listener =
                beans.getBeansOfType(EventListenerFactory.class, false, false).values().stream()
                        .filter(factory -> factory != this && factory.supportsMethod(method))
                        .min(AnnotationAwareOrderComparator.INSTANCE)
                        .orElseThrow()
                        .createApplicationListener(bean, type, method);
        if (listener.getClass() == ApplicationListenerMethodAdapter.class) {
            return new PlainAdapter(bean, type, method);
        }
        return listener.getClass().getName().equals(TRANSACTIONAL_ADAPTER)
                ? new TransactionalAdapter(bean, type, method)
                : listener;
    }

    private static final class PlainAdapter extends ApplicationListenerMethodAdapter {

        PlainAdapter(String bean, Class<?> type, Method method) {
            super(bean, type, method);
        }

        @Override
        protected void handleResult(Object result) {
            super.handleResult(ListenerResults.track(result));
        }
    }

    /** Loaded only if the application has spring-tx. */
    private static final class TransactionalAdapter extends TransactionalApplicationListenerMethodAdapter {

        TransactionalAdapter(String bean, Class<?> type, Method method) {
            super(bean, type, method);
        }

        @Override
        protected void handleResult(Object result) {
            super.handleResult(ListenerResults.track(result));
        }
    }
}
