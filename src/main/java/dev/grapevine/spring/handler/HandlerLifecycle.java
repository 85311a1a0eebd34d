package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.request.Serving;
import dev.grapevine.runtime.support.StopHook;
import dev.grapevine.spring.handler.HandlerScanner.Handler;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.ScheduledTasks;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.Ordered;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Registers a context's workers and responders, and starts its scheduled tasks, once the application is ready, and again after each restart.
 *
 * <p>They are drained by the node when it stops, which lets them work off the node's own backlog. Only a child context
 * drains them itself, because the node outlives it.
 *
 * <p>Without {@code SpringApplication}, and after a restart, they start in the last phase, which waits for the initial
 * sync.
 */
final class HandlerLifecycle
        implements SmartInitializingSingleton, SmartLifecycle, ApplicationListener<ApplicationReadyEvent>, Ordered {

    private final ConfigurableApplicationContext context;
    private final Grapevine grapevine;
    private final boolean isMock;
    private final HandlerScanner scanner;
    private final ScheduledTasks tasks;
    private final Waiter waiter;
    private final Duration drainTimeout;
    private final List<Serving> registrations = new CopyOnWriteArrayList<>();
    private volatile List<Handler> handlers = List.of();
    private volatile List<DeadJobListener> listeners = List.of();
    private volatile List<Disposable> listening = List.of();
    private volatile boolean awaitsRunners;
    private volatile boolean running;

    HandlerLifecycle(
            ConfigurableApplicationContext context,
            ManagedNode node,
            HandlerScanner scanner,
            ScheduledTasks tasks,
            Waiter waiter,
            Duration drainTimeout) {
        this.context = context;
        this.grapevine = node.grapevine();
        this.isMock = node.isMock();
        this.scanner = scanner;
        this.tasks = tasks;
        this.waiter = waiter;
        this.drainTimeout = drainTimeout;
        // Only a context that SpringApplication runs has this bean, runners and a ready event.
        this.awaitsRunners = context.containsLocalBean("springApplicationArguments");
    }

    /** Fails on an invalid method before the node has joined. With a mock, the methods are only validated. */
    @Override
    public void afterSingletonsInstantiated() {
        HandlerScanner.Found found = scanner.scan();
        if (!isMock) {
            handlers = found.handlers();
            listeners = found.listeners();
            found.tasks().forEach(tasks::add);
        }
    }

    /** Subscribes the listeners for dead letters. Their streams complete when the node stops. */
    void listen() {
        listening = listeners.stream().map(DeadJobListener::subscribe).toList();
    }

    @Override
    public void start() {
        running = true;
        if (!awaitsRunners) {
            register();
        }
    }

    @Override
    public void onApplicationEvent(ApplicationReadyEvent ready) {
        if (ready.getApplicationContext().equals(context)) {
            awaitsRunners = false;
            register();
        }
    }

    private void register() {
        if (running) {
            registerHandlers();
            tasks.start();
        }
    }

    private void registerHandlers() {
        if (handlers.isEmpty()) {
            return;
        }
        Flux<Serving> all = Flux.fromIterable(handlers).flatMap(handler -> handler.registration()
                .onErrorMap(error -> handler.method().invalid(String.valueOf(error.getMessage()), error)));
        waiter.await(
                grapevine.ready().thenMany(all).doOnNext(registrations::add).then());
    }

    @Override
    public void stop() {
        running = false;
        if (context.getBeanNamesForType(Grapevine.class).length == 0) {
            drain();
            registrations.forEach(Serving::dispose);
            listening.forEach(Disposable::dispose);
            tasks.stop();
        }
        registrations.clear();
    }

    /** A closing parent closes its children first, so their drain is a part of the node's shutdown. */
    private void drain() {
        Mono<Void> drained =
                Mono.when(registrations.stream().map(Serving::drain).toList());
        if (!registrations.isEmpty() && isNodeClosing(context)) {
            StopHook hook = new StopHook(drained, () -> 0, false);
            waiter.await(grapevine.leave().contextWrite(subscriber -> subscriber.put(StopHook.class, hook)));
        } else {
            Waiter.awaitAtMost(drained, drainTimeout);
        }
    }

    private static boolean isNodeClosing(ConfigurableApplicationContext child) {
        return child.getParent() instanceof ConfigurableApplicationContext parent
                && parent.isActive()
                && (parent.getBeanNamesForType(Grapevine.class).length > 0 ? parent.isClosed() : isNodeClosing(parent));
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /** The node keeps running in a paused test context, and so do its handlers. */
    @Override
    public boolean isPauseable() {
        return false;
    }

    /** The application's own listeners of the ready event can call the handlers. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}
