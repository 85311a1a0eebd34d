package dev.grapevine.spring.cache;

import org.jspecify.annotations.NullMarked;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.SmartApplicationListener;

/**
 * Ends the warm-up of the caches when the application first accepts traffic, which follows its runners and the listeners
 * of its ready event. A context without {@code SpringApplication} is ready once it is refreshed.
 */
@NullMarked
final class WarmUpListener implements SmartApplicationListener {

    private final ApplicationContext context;
    private final NamedCaches caches;

    WarmUpListener(ApplicationContext context, NamedCaches caches) {
        this.context = context;
        this.caches = caches;
    }

    @Override
    public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
        // Only a context that SpringApplication runs has this bean, and reports its readiness.
        return context.containsLocalBean("springApplicationArguments")
                ? AvailabilityChangeEvent.class.isAssignableFrom(type)
                : ContextRefreshedEvent.class.isAssignableFrom(type);
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        boolean isReady = event instanceof AvailabilityChangeEvent<?> change
                ? change.getState() == ReadinessState.ACCEPTING_TRAFFIC
                : event.getSource().equals(context);
        if (isReady) {
            caches.endWarmUp();
        }
    }

    /** Precedes the readiness probe's listener. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}
