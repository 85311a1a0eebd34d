package dev.grapevine.bench;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.StringJoiner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The process of one member of a {@link CallCluster}. */
public final class CallHost {

    static final int IN_FLIGHT = 256;

    private static final int BYTES = 100;

    private final Object member;
    private final Tally tally;
    private final ExecutorService sender = Executors.newSingleThreadExecutor();
    private Future<String> sending;

    private CallHost(Object member, Tally tally) {
        this.member = member;
        this.tally = tally;
    }

    /**
     * Hosts the member.
     *
     * @param args the class of the {@link Requests} or {@link Jobs}, the ports, and the index of the member
     * @throws Exception if the member cannot be started
     */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        int index = Integer.parseInt(args[2]);
        Tally tally = new Tally();
        Object member = Class.forName(args[0])
                .getDeclaredConstructor(Placement.class, Tally.class)
                .newInstance(Placement.of(args[1], index, index), tally);
        Host.serve(new CallHost(member, tally)::run);
    }

    private String run(String[] command) throws Exception {
        return switch (command[0]) {
            case "count" -> Long.toString(tally.count());
            case "checksum" -> Long.toString(tally.checksum());
            case "heap" -> Long.toString(heapAfterCollection());
            case "sequential" -> sequential(messages(command));
            case "concurrent" -> {
                messages(command).flatMap(this::request, IN_FLIGHT).blockLast(Fanout.PATIENCE);
                yield "done";
            }
            case "start" -> {
                Flux<byte[]> jobs = messages(command);
                sending = sender.submit(() -> {
                    ((Jobs) member).sendAll(jobs);
                    return "done";
                });
                yield "started";
            }
            case "finish" -> sending.get(Fanout.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            case "delay" -> {
                ((GrapevineStoredJobs) member).delayAll(messages(command));
                yield "done";
            }
            case "stored" -> Long.toString(((GrapevineStoredJobs) member).stored());
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    /** The command gives the first number and the count. */
    private static Flux<byte[]> messages(String[] command) {
        return Flux.range(Integer.parseInt(command[1]), Integer.parseInt(command[2]))
                .map(number -> Numbered.message(number, BYTES));
    }

    /** The nanoseconds of each request, until the calling thread has the reply. */
    private String sequential(Flux<byte[]> messages) {
        StringJoiner nanos = new StringJoiner(" ");
        for (byte[] message : messages.toIterable()) {
            long start = System.nanoTime();
            request(message).block(Fanout.PATIENCE);
            nanos.add(Long.toString(System.nanoTime() - start));
        }
        return nanos.toString();
    }

    private Mono<Long> request(byte[] message) {
        long number = Numbered.number(message, 0);
        return ((Requests) member).request(message).single().doOnNext(reply -> {
            if (reply != number) {
                throw new IllegalStateException("Request " + number + " received the reply to " + reply);
            }
        });
    }

    /** As the collector left it: the current usage would include what other threads have allocated since. */
    private static long heapAfterCollection() {
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }
}
