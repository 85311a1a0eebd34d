package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Two members, and non-blocking threads that call the first of them at the same time. */
@NullMarked
final class ContendedCluster {

    private static final int THREADS = 4;
    private static final int BURST = 8;

    /** Calls repeat for a time, because the threads would finish a fixed number of cheap calls without meeting. */
    private static final Duration PERIOD = Duration.ofMillis(300);

    private final String name = LoopbackCluster.newName();
    private final Scheduler callers = Schedulers.newParallel("grapevine-" + name + "-caller", THREADS, true);
    private final Grapevine first = builder().bind("127.0.0.1:0").daemon(true).build();
    private final LoopbackCluster cluster = LoopbackCluster.around(first, this::builder);
    private final ApiRecorder api;

    /** A use of the API that is repeated. */
    interface Call {
        /**
         * @param key a name that no concurrent call has, and that later repetitions reuse
         * @return a value, or a publisher that must complete
         */
        @Nullable Object make(String key);
    }

    private ContendedCluster(ApiRecorder api) {
        this.api = api;
    }

    /** Runs a scenario on a new cluster, since BlockHound's error can leave a lock unusable. */
    static void assertNoBlockingCall(ApiRecorder api, Consumer<ContendedCluster> scenario) {
        ContendedCluster contended = new ContendedCluster(api);
        try {
            contended.start();
            scenario.accept(contended);
        } finally {
            contended.stop();
        }
    }

    private GrapevineBuilder builder() {
        return Grapevine.builder(name).expectedMembers(2);
    }

    private void start() {
        first.start().block(PATIENCE);
        cluster.grow(2);
        Mono.when(first.ready(), peer().ready()).block(PATIENCE);
    }

    private void stop() {
        try {
            Mono.when(first.stop(), Mono.defer(() -> cluster.size() > 1 ? peer().stop() : Mono.empty()))
                    .or(blockingCall())
                    .block(PATIENCE);
        } finally {
            callers.dispose();
            // Replaces any other failure, which is then only a consequence.
            assertThat(blockingCalls().stream().limit(1)).as("blocking calls").isEmpty();
        }
    }

    private List<String> blockingCalls() {
        return Stream.of("grapevine-" + name, "parallel-")
                .flatMap(prefix -> BlockingCalls.seenOn(prefix).stream())
                .toList();
    }

    /** Completes after a blocking call, whose error may keep other calls from ever ending. */
    private Mono<Void> blockingCall() {
        return Flux.interval(Duration.ofMillis(100))
                .any(tick -> !blockingCalls().isEmpty())
                .then();
    }

    /** Returns the member whose calls are recorded. */
    Grapevine node() {
        return api.recorded(first, callers);
    }

    Grapevine peer() {
        return cluster.node(1);
    }

    /** Moves a handler's argument to the callers' threads, and records its calls. */
    <T> Mono<T> onCaller(T argument) {
        return api.recorded(Mono.just(argument), callers);
    }

    /** Repeats all calls at the same time, each on several threads, and fails if one of them does. */
    void contend(Call... calls) {
        long end = System.nanoTime() + PERIOD.toNanos();
        Flux.range(0, calls.length * THREADS)
                .flatMap(
                        lane -> burst(calls[lane / THREADS], lane).repeat(() -> System.nanoTime() - end < 0),
                        Integer.MAX_VALUE)
                .then()
                .or(blockingCall().then(Mono.error(() -> new AssertionError("A call has blocked"))))
                .block(PATIENCE);
    }

    private Mono<Void> burst(Call call, int lane) {
        return Flux.range(lane * BURST, BURST)
                .flatMap(number -> results(call.make("key-" + number)))
                .then()
                .subscribeOn(callers);
    }

    static Flux<Object> results(@Nullable Object result) {
        return Flux.from(result instanceof Publisher<?> publisher ? publisher : Mono.justOrEmpty(result));
    }
}
