package dev.grapevine.bench;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The process of one member of a {@link LockBenchmark}. */
public final class LockHost {

    private static final VarHandle INT = MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final long WORK_NANOS = 50_000;
    private static final int IN_FLIGHT = 64;
    private static final Duration ACQUISITION_LIMIT = Duration.ofSeconds(20);

    private final Locks locks;

    /** The number of callers in the critical section, in memory that all processes share. */
    private final ByteBuffer holders;

    private final AtomicLong overlaps = new AtomicLong();
    private final List<HeldLock> held = new ArrayList<>();
    private CompletableFuture<String> contention;
    private long names;

    private record HeldLock(CompletableFuture<Void> work, CompletableFuture<Boolean> survived) {}

    private LockHost(Locks locks, ByteBuffer holders) {
        this.locks = locks;
        this.holders = holders;
    }

    /**
     * Hosts the member.
     *
     * @param args the class of the {@link Locks}, the ports, the index of the member, and the shared file
     * @throws Exception if the member cannot be started
     */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        int index = Integer.parseInt(args[2]);
        Locks locks = (Locks) Class.forName(args[0])
                .getDeclaredConstructor(Placement.class)
                .newInstance(Placement.of(args[1], index, index));
        try (FileChannel file = FileChannel.open(Path.of(args[3]), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            Host.serve(new LockHost(locks, file.map(FileChannel.MapMode.READ_WRITE, 0, Integer.BYTES))::run);
        }
    }

    private String run(String[] command) throws Exception {
        return switch (command[0]) {
            case "uncontended" -> uncontended(deadline(command[1]));
            case "contend" -> {
                contention = contend(deadline(command[1]), Integer.parseInt(command[2]))
                        .toFuture();
                yield "started";
            }
            case "finish" -> contention.get(Fanout.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            case "acquire" -> acquire(Integer.parseInt(command[1]));
            case "release" -> release();
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    private static long deadline(String millis) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Long.parseLong(millis));
    }

    /** The median and p99 microseconds to take and release a lock. Each has a new name, so no system can keep it. */
    private String uncontended(long deadline) {
        Samples micros = new Samples();
        do {
            long start = System.nanoTime();
            locks.run("order/" + names++, Mono.empty()).block(Fanout.PATIENCE);
            micros.add((System.nanoTime() - start) / 1e3);
        } while (System.nanoTime() < deadline);
        return micros.median() + " " + micros.quantile(0.99);
    }

    /** The acquisitions before the deadline, the longest wait in milliseconds, and the overlaps. */
    private Mono<String> contend(long deadline, int waiters) {
        AtomicLong acquired = new AtomicLong();
        AtomicLong longestWait = new AtomicLong();
        Mono<Void> call = Mono.defer(() -> {
            long start = System.nanoTime();
            return locks.run("contended", Mono.fromRunnable(() -> {
                long now = System.nanoTime();
                longestWait.accumulateAndGet(now - start, Math::max);
                if (now < deadline) {
                    acquired.incrementAndGet();
                }
                criticalSection(now + WORK_NANOS);
            }));
        });
        return Flux.range(0, waiters)
                .flatMap(waiter -> call.repeat(() -> System.nanoTime() < deadline), waiters)
                .then(Mono.fromSupplier(() -> acquired + " " + longestWait.get() / 1e6 + " " + overlaps));
    }

    private void criticalSection(long end) {
        if ((int) INT.getAndAdd(holders, 0, 1) != 0) {
            overlaps.incrementAndGet();
        }
        while (System.nanoTime() < end) {
            Thread.onSpinWait();
        }
        INT.getAndAdd(holders, 0, -1);
    }

    /** Takes locks and keeps them. Returns how many were granted. */
    private String acquire(int count) throws InterruptedException {
        long deadline = System.nanoTime() + ACQUISITION_LIMIT.toNanos();
        Semaphore window = new Semaphore(IN_FLIGHT);
        AtomicLong granted = new AtomicLong();
        for (int i = 0; i < count && System.nanoTime() < deadline; i++) {
            window.acquire();
            CompletableFuture<Void> answered = new CompletableFuture<>();
            Mono.fromFuture(answered).doOnTerminate(window::release).subscribe();
            CompletableFuture<Void> work = new CompletableFuture<>();
            Mono<Boolean> survived = locks.run("device/" + names++, Mono.fromFuture(() -> {
                        granted.incrementAndGet();
                        answered.complete(null);
                        return work;
                    }))
                    .thenReturn(true)
                    .doOnError(error -> answered.complete(null))
                    .onErrorReturn(false);
            held.add(new HeldLock(work, survived.toFuture()));
        }
        window.acquire(IN_FLIGHT);
        return granted.toString();
    }

    /** Returns how many locks were held until their release. */
    private String release() {
        Long survivors = Flux.fromIterable(held)
                .doOnNext(lock -> lock.work().complete(null))
                .flatMap(lock -> Mono.fromFuture(lock.survived()), IN_FLIGHT)
                .filter(survived -> survived)
                .count()
                .block(Fanout.PATIENCE);
        held.clear();
        return String.valueOf(survivors);
    }
}
