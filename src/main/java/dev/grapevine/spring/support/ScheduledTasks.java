package dev.grapevine.spring.support;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.ContextStoppedEvent;
import reactor.core.Disposable;

/** The scheduled methods of a context. They do not run while it is paused, as a cached test context is. */
public final class ScheduledTasks implements ApplicationListener<ApplicationContextEvent>, HealthDetails {

    private final ApplicationContext context;
    private final List<ScheduledTask> tasks = new ArrayList<>();
    private final List<Consumer<ScheduledTask>> listeners = new ArrayList<>();
    private List<Disposable> running = List.of();
    private boolean isPaused;

    public ScheduledTasks(ApplicationContext context) {
        this.context = context;
    }

    public synchronized void start() {
        stop();
        running = tasks.stream().map(ScheduledTask::start).toList();
    }

    public synchronized void stop() {
        running.forEach(Disposable::dispose);
        running = List.of();
        isPaused = false;
    }

    /** A stop is announced after the node has drained, so only a pause cancels a run. */
    @Override
    public synchronized void onApplicationEvent(ApplicationContextEvent event) {
        if (!event.getApplicationContext().equals(context)) {
            return;
        }
        if (event instanceof ContextStoppedEvent && !running.isEmpty()) {
            stop();
            isPaused = true;
        } else if (event instanceof ContextStartedEvent && isPaused) {
            start();
        }
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    public synchronized void add(ScheduledTask task) {
        tasks.add(task);
        listeners.forEach(listener -> listener.accept(task));
    }

    /** Passes each present and future task to a listener. Meters may be bound before the tasks are found. */
    public synchronized void onEach(Consumer<ScheduledTask> listener) {
        listeners.add(listener);
        tasks.forEach(listener);
    }

    public synchronized List<ScheduledTask> list() {
        return List.copyOf(tasks);
    }

    @Override
    public Map<String, Object> healthDetails() {
        List<String> failing = list().stream()
                .filter(task -> task.failures() > 0)
                .map(ScheduledTask::name)
                .toList();
        return failing.isEmpty() ? Map.of() : Map.of("failingTasks", failing);
    }
}
