package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** What becomes of single messages whose calls wait together. */
@Tag("real-time")
class PublishQueueTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final CommandQueue commands = new CommandQueue();
    private final List<Input.Publish> runs = new ArrayList<>();
    private final AtomicBoolean room = new AtomicBoolean(true);
    private final Scheduler node = Schedulers.newSingle("node");
    private final UserThreads answers = new UserThreads("answers", System::nanoTime);
    private final Ingress submissions = new Ingress(
            65_536,
            64 << 20,
            commands,
            NodeSettings.defaults(),
            new Environment(answers, answers, answers, () -> 0, () -> 0, new SplittableRandom(1)));
    private final AdmissionController.Room gate = new AdmissionController.Room() {
        @Override
        public boolean isThere(Priority priority, boolean isLarge) {
            return room.get();
        }

        @Override
        public boolean isForStream(String stream) {
            return !stream.equals("refused");
        }
    };
    private final AdmissionController admission =
            onNode(() -> new AdmissionController(gate, node)).block(PATIENCE);

    PublishQueueTest() {
        commands.flux().subscribe(input -> runs.add((Input.Publish) input));
        onNode(() -> {
                    submissions.open(admission);
                    return true;
                })
                .block(PATIENCE);
    }

    @AfterEach
    void end() {
        node.dispose();
        answers.dispose();
    }

    private <T> Mono<T> onNode(java.util.concurrent.Callable<T> task) {
        return Mono.fromCallable(task).subscribeOn(node);
    }

    private Mono<Void> call(String topic, Priority priority, Bytes payload) {
        return Mono.defer(() -> submissions.publish(topic, priority, payload, false));
    }

    private Mono<Void> call(String topic, Object payload) {
        return call(topic, Priority.NORMAL, Bytes.utf8(payload.toString()));
    }

    private void letGo() {
        onNode(() -> {
                    room.set(true);
                    admission.resume();
                    return true;
                })
                .block(PATIENCE);
        onNode(() -> true).block(PATIENCE); // those who wait go on after the step in which room has come
    }

    private List<String> published(String topic) {
        return runs.stream()
                .filter(run -> run.topic().equals(topic))
                .flatMap(run -> run.payloads().stream())
                .map(Bytes::utf8)
                .toList();
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(String::valueOf).toList();
    }

    @Test
    void whatWaitsTogetherIsPublishedInOneRunATopicInTheOrderOfTheCalls() {
        room.set(false);
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            calls.add(call("a", i).toFuture());
            calls.add(call("b", i).toFuture());
        }
        letGo();
        Flux.fromIterable(calls).flatMap(Mono::fromFuture).blockLast(PATIENCE);
        assertThat(runs).hasSize(2);
        assertThat(published("a")).isEqualTo(numbers(1000));
        assertThat(published("b")).isEqualTo(numbers(1000));
    }

    @Test
    void aRunIsNoLongerThanOneOfPublishAll() {
        room.set(false);
        Bytes kibibyte = Bytes.wrap(new byte[1 << 10]);
        Mono<Void> all = Flux.range(0, 130)
                .flatMap(i -> call("t", Priority.NORMAL, kibibyte), 130)
                .then();
        CompletableFuture<Void> over = all.toFuture();
        letGo();
        Mono.fromFuture(over).block(PATIENCE);
        assertThat(runs).extracting(run -> run.payloads().size()).containsExactly(60, 60, 10);
    }

    @Test
    void callsThatWereCancelledInTheMiddleAreLeftOut() {
        room.set(false);
        List<Disposable> calls = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            calls.add(call("t", i).subscribe());
        }
        calls.subList(10, 90).forEach(Disposable::dispose);
        letGo();
        List<String> left = new ArrayList<>(numbers(100));
        left.subList(10, 90).clear();
        assertThat(published("t")).isEqualTo(left);
        assertThat(call("t", "next").toFuture()).as("nobody waits any more").isDone();
    }

    @Test
    void aLargeMessagePassesNoneThatWasPublishedBeforeItAndACriticalOneAll() {
        room.set(false);
        Bytes large = Bytes.wrap(new byte[64 << 10]);
        List<Mono<Void>> calls = new ArrayList<>();
        for (int i = 0; i < 5000; i++) {
            calls.add(call("t", i));
        }
        calls.add(call("t", Priority.NORMAL, large));
        calls.add(call("t", Priority.CRITICAL, Bytes.utf8("first")));
        CompletableFuture<Void> all = Mono.when(calls).toFuture();
        letGo();
        Mono.fromFuture(all).block(PATIENCE);
        assertThat(runs.get(0).topic()).isEqualTo(StreamName.critical("t"));
        assertThat(runs.get(runs.size() - 1).payloads()).containsExactly(large);
    }

    @Test
    void aTopicThatIsRefusedFailsItsOwnCallsOnly() {
        room.set(false);
        Mono<Long> failed = Flux.range(0, 100)
                .flatMap(
                        i -> call(i % 2 == 0 ? "t" : "refused", i)
                                .then(Mono.<Integer>empty())
                                .onErrorReturn(IllegalStateException.class, i),
                        100)
                .count();
        CompletableFuture<Long> count = failed.toFuture();
        letGo();
        assertThat(Mono.fromFuture(count).block(PATIENCE)).isEqualTo(50);
        assertThat(published("t")).hasSize(50);
    }

    /** Those that are told together are told by one thread as long as nobody holds it. */
    @Test
    void whoHoldsTheThreadOnWhichItsCallEndsHoldsUpNoOther() throws InterruptedException {
        room.set(false);
        CountDownLatch all = new CountDownLatch(UserThreads.MAX_THREADS);
        CountDownLatch met = new CountDownLatch(UserThreads.MAX_THREADS);
        for (int i = 0; i < UserThreads.MAX_THREADS; i++) {
            call("t", i).subscribe(ignored -> {}, error -> {}, () -> {
                all.countDown();
                try {
                    all.await();
                } catch (InterruptedException e) {
                    return;
                }
                met.countDown();
            });
        }
        letGo();
        assertThat(met.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(runs).hasSize(1);
    }

    /** Calls that are over at once, calls that wait, and room that comes and goes. */
    @Test
    void theCallsOfEachThreadAreCarriedOutInTheirOrder() throws InterruptedException {
        int callers = 8;
        int count = 4_000;
        CountDownLatch over = new CountDownLatch(callers * count);
        List<Thread> threads = new ArrayList<>();
        for (int caller = 0; caller < callers; caller++) {
            String name = caller + " ";
            Semaphore underWay = new Semaphore(1000);
            threads.add(new Thread(() -> {
                for (int i = 0; i < count; i++) {
                    underWay.acquireUninterruptibly();
                    call("t", name + i).subscribe(ignored -> {}, Throwable::printStackTrace, () -> {
                        over.countDown();
                        underWay.release();
                    });
                }
            }));
        }
        Disposable doors = Flux.interval(Duration.ofMillis(1), node).subscribe(tick -> {
            room.set(tick % 3 != 0);
            admission.resume();
        });
        threads.forEach(Thread::start);
        assertThat(over.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        doors.dispose();
        Map<String, Integer> next = new HashMap<>();
        for (String message : onNode(() -> published("t")).block(PATIENCE)) {
            String[] parts = message.split(" ");
            assertThat(Integer.parseInt(parts[1])).isEqualTo(next.merge(parts[0], 1, Integer::sum) - 1);
        }
        assertThat(next).hasSize(callers).allSatisfy((caller, sent) -> assertThat(sent)
                .isEqualTo(count));
    }
}
