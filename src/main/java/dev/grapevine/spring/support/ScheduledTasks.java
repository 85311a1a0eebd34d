package dev.grapevine.spring.support;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The scheduled methods of a context, for its meters and its endpoint. They may be found after the meters are bound. */
public final class ScheduledTasks {

    private final List<ScheduledTask> tasks = new ArrayList<>();
    private final List<Consumer<ScheduledTask>> listeners = new ArrayList<>();

    public synchronized void add(ScheduledTask task) {
        tasks.add(task);
        listeners.forEach(listener -> listener.accept(task));
    }

    /** Passes each present and future task to a listener. */
    public synchronized void onEach(Consumer<ScheduledTask> listener) {
        listeners.add(listener);
        tasks.forEach(listener);
    }

    public synchronized List<ScheduledTask> list() {
        return List.copyOf(tasks);
    }
}
