package dev.grapevine.spring.web;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/** Virtual time with an instance's own wall clock. */
@NullMarked
public record WallClock(Scheduler virtual, LongSupplier offset, Runnable onWake) implements Scheduler {

    public WallClock(Scheduler virtual, long offset, Runnable onWake) {
        this(virtual, () -> offset, onWake);
    }

    @Override
    public long now(TimeUnit unit) {
        return virtual.now(unit) + unit.convert(offset.getAsLong(), TimeUnit.MILLISECONDS);
    }

    @Override
    public Disposable schedule(Runnable task) {
        return virtual.schedule(task);
    }

    @Override
    public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
        return virtual.schedule(task, delay, unit);
    }

    @Override
    public Disposable schedulePeriodically(Runnable task, long delay, long period, TimeUnit unit) {
        return virtual.schedulePeriodically(task, delay, period, unit);
    }

    @Override
    public Worker createWorker() {
        Worker worker = virtual.createWorker();
        return new Worker() {
            @Override
            public Disposable schedule(Runnable task) {
                onWake.run();
                return worker.schedule(task);
            }

            @Override
            public Disposable schedule(Runnable task, long delay, TimeUnit unit) {
                return worker.schedule(task, delay, unit);
            }

            @Override
            public Disposable schedulePeriodically(Runnable task, long delay, long period, TimeUnit unit) {
                return worker.schedulePeriodically(task, delay, period, unit);
            }

            @Override
            public void dispose() {
                worker.dispose();
            }
        };
    }
}
