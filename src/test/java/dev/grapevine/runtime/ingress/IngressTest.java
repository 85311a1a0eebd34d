package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.InFlightCalls;
import dev.grapevine.topic.Priority;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.publisher.PublisherProbe;
import reactor.test.scheduler.VirtualTimeScheduler;

@Tag("real-time")
class IngressTest {

    private static final Bytes PAYLOAD = Bytes.utf8("x");
    private static final Bytes LARGE = Bytes.utf8("L" + " ".repeat(48 << 10));

    private final CommandQueue commands = new CommandQueue();
    private final List<Input> accepted = new ArrayList<>();
    private final Ingress submissions =
            new Ingress(2, 10, commands, NodeSettings.defaults(), on(Schedulers.immediate()));
    private boolean room = true;
    private final AdmissionController admission =
            new AdmissionController((priority, isLarge) -> room, Schedulers.immediate());

    private static Environment on(Scheduler threads) {
        return new Environment(threads, threads, threads, () -> 0, () -> 0, new SplittableRandom(1));
    }

    @Test
    void aCallThatWaitedForTheBindFindsTheNodeBound() {
        StepVerifier.create(submissions.bound().then(Mono.fromSupplier(submissions::isBound)))
                .then(() -> submissions.open(admission))
                .expectNext(true)
                .expectComplete()
                .verify(Duration.ofSeconds(10));
    }

    @Test
    void theFlowsOfAPatternThatRunsOutOfCreditAgainAreParkedInLinearTime() {
        int flows = 500;
        AtomicInteger checks = new AtomicInteger();
        AdmissionController.Room exhausted = new AdmissionController.Room() {
            @Override
            public boolean isThere(Priority priority, boolean isLarge) {
                return checks.incrementAndGet() > 0;
            }

            @Override
            public long credit(PublishFlow flow) {
                checks.incrementAndGet();
                return 0;
            }
        };
        Turns turns = new Turns();
        Ingress ingress = new Ingress(flows, 1 << 20, commands, NodeSettings.defaults(), on(turns));
        AdmissionController controller = new AdmissionController(exhausted, turns);
        ingress.open(controller);
        IntStream.range(0, flows).forEach(i -> ingress.publish("a." + i, Priority.NORMAL, PAYLOAD, false)
                .subscribe());
        checks.set(0);

        controller.creditAvailable(StreamName.pattern("a.*", false));
        controller.resume();

        assertThat(checks).hasValueBetween(flows, 2 * flows);
    }

    @Test
    void aGrantForAPatternAdmitsItsEarliestFlowsWithoutCheckingTheOthers() {
        PatternRoom pattern = new PatternRoom();
        AdmissionController controller = pattern.park(500);
        pattern.calls.get(1).dispose();
        pattern.checks = 0;

        pattern.grant(controller, 3);

        assertThat(pattern.published).containsExactly("a.0", "a.2", "a.3");
        assertThat(pattern.checks).isLessThan(40);
        pattern.grant(controller, 1_000);
        assertThat(pattern.published).hasSize(499).doesNotHaveDuplicates();
    }

    @Test
    void aFlowWhoseOwnTopicHasNoCreditDoesNotHoldUpTheOthersOfItsPattern() {
        PatternRoom pattern = new PatternRoom();
        AdmissionController controller = pattern.park(3);
        pattern.paused = "a.0";

        pattern.grant(controller, 3);
        assertThat(pattern.published).containsExactly("a.1", "a.2");

        pattern.paused = "";
        controller.creditAvailable("a.0");
        controller.resume();
        assertThat(pattern.published).containsExactly("a.1", "a.2", "a.0");
    }

    @Test
    void callsThatWaitForAPatternFailWhenTheNodeStops() {
        PatternRoom pattern = new PatternRoom();

        pattern.park(3).close();

        assertThat(pattern.errors).hasSize(3);
    }

    /** Grants the pattern {@code a.*} credit for a number of messages. */
    private final class PatternRoom implements AdmissionController.Room {
        private final String name = StreamName.pattern("a.*", false);
        private final List<String> published = new ArrayList<>();
        private final List<Disposable> calls = new ArrayList<>();
        private final List<Throwable> errors = new ArrayList<>();
        private String paused = "";
        private int granted;
        private int checks;

        AdmissionController park(int flows) {
            Turns turns = new Turns();
            Ingress ingress = new Ingress(flows, 1 << 20, commands, NodeSettings.defaults(), on(turns));
            AdmissionController controller = new AdmissionController(this, turns);
            commands.flux().subscribe(input -> published.add(((Input.Publish) input).topic()));
            ingress.open(controller);
            for (int i = 0; i < flows; i++) {
                calls.add(ingress.publish("a." + i, Priority.NORMAL, PAYLOAD, false)
                        .subscribe(null, errors::add));
            }
            return controller;
        }

        void grant(AdmissionController controller, int messages) {
            granted += messages;
            controller.creditAvailable(name);
            controller.resume();
        }

        @Override
        public boolean isThere(Priority priority, boolean isLarge) {
            checks++;
            return true;
        }

        @Override
        public long credit(PublishFlow flow) {
            checks++;
            return flow.stream().equals(paused) ? 0 : granted - published.size();
        }

        @Override
        public String exhaustedPattern(PublishFlow flow) {
            return granted == published.size() ? name : null;
        }
    }

    @Test
    void whatWasPublishedBeforeTheNodeIsBoundIsPublishedInTheOrderOfTheCalls() {
        Scheduler threads = Schedulers.newParallel("answers", 4);
        Scheduler node = Schedulers.newSingle("node");
        try {
            Ingress early = new Ingress(1000, 1 << 20, commands, NodeSettings.defaults(), on(threads));
            List<Mono<Void>> calls = new ArrayList<>();
            for (int i = 0; i < 1000; i++) {
                Mono<Void> call = early.publish("t", Priority.NORMAL, Bytes.utf8(String.valueOf(i)), false)
                        .cache();
                call.subscribe();
                calls.add(call);
            }
            List<String> published = new ArrayList<>();
            commands.flux()
                    .subscribe(input ->
                            ((Input.Publish) input).payloads().forEach(payload -> published.add(payload.utf8())));
            node.schedule(() -> early.open(new AdmissionController((priority, isLarge) -> true, node)));
            Mono.when(calls).block(Duration.ofSeconds(30));
            assertThat(published)
                    .isEqualTo(
                            IntStream.range(0, 1000).mapToObj(String::valueOf).toList());
        } finally {
            threads.dispose();
            node.dispose();
        }
    }

    @Test
    void callsBeyondTheLimitFailUntilOneOfThoseUnderWayIsOver() {
        commands.flux().subscribe(accepted::add);
        Disposable first =
                submissions.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        submissions
                .publishAll("t", Priority.NORMAL, Flux.just(PAYLOAD), () -> false)
                .subscribe();
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, PAYLOAD, false))
                .verifyErrorMessage("In-flight limit of 2 publish calls exceeded; wait for earlier calls to complete");
        submissions.write("m", PAYLOAD, PAYLOAD).subscribe();
        submissions.write("m", PAYLOAD, null).subscribe();
        StepVerifier.create(submissions.write("m", PAYLOAD, null))
                .verifyErrorMessage("Cannot buffer more than 2 writes before the node is started; start it first");
        first.dispose();
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, Bytes.utf8("y"), false))
                .then(() -> submissions.open(admission))
                .verifyComplete();
        assertThat(accepted)
                .containsExactlyInAnyOrder(
                        new Input.Publish("t", List.of(PAYLOAD)),
                        new Input.Backdated(new Input.Write("m", PAYLOAD, PAYLOAD), 0),
                        new Input.Backdated(new Input.Write("m", PAYLOAD, null), 0),
                        new Input.Publish("t", List.of(Bytes.utf8("y"))));
    }

    @Test
    void aWriteThatComesWhenTheNodeHandsOverFailsAndAMessageDoesNot() {
        commands.flux().subscribe(accepted::add);
        submissions.open(admission);
        submissions.endWrites();
        StepVerifier.create(submissions.write("m", PAYLOAD, PAYLOAD)).verifyErrorMessage("The node has stopped");
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, PAYLOAD, false))
                .verifyComplete();
        assertThat(accepted).containsExactly(new Input.Publish("t", List.of(PAYLOAD)));
    }

    @Test
    void aCallIsNoLongerUnderWayWhenItsEndIsTold() {
        InFlightCalls one = new InFlightCalls("calls", 1, 1);
        StepVerifier.create(one.track(1, Mono::empty).then(Mono.defer(() -> one.track(1, Mono::empty))))
                .verifyComplete();
        RuntimeException failure = new RuntimeException("expected");
        StepVerifier.create(one.track(1, () -> Mono.error(failure))
                        .onErrorResume(error -> one.track(1, () -> {
                            throw failure;
                        }))
                        .onErrorResume(error -> one.track(1, Mono::never)))
                .expectSubscription()
                .then(() -> StepVerifier.create(one.track(1, Mono::empty))
                        .verifyErrorMessage("In-flight limit of 1 calls exceeded; wait for earlier calls to complete"))
                .thenCancel()
                .verify();
        StepVerifier.create(one.track(1, Mono::empty)).verifyComplete();
    }

    /** One that is always refused beside one that always fits, which must not notice. */
    @Test
    void aCallThatIsRefusedTakesNoPlaceFromOneThatFits() throws Exception {
        InFlightCalls calls = new InFlightCalls("calls", 2, 10);
        assertThat(calls.tryAcquire(5)).isNull();
        AtomicBoolean isDone = new AtomicBoolean();
        Thread refused = new Thread(() -> {
            while (!isDone.get()) {
                assertThat(calls.tryAcquire(6)).isNotNull();
            }
        });
        refused.start();
        try {
            for (int i = 0; i < 300_000; i++) {
                assertThat(calls.tryAcquire(5)).as("call %d", i).isNull();
                calls.release(5);
            }
        } finally {
            isDone.set(true);
            refused.join();
        }
        assertThat(calls.tryAcquire(1)).isNull();
        assertThat(calls.tryAcquire(1)).isEqualTo("2 calls");
    }

    @Test
    void callsOnTheNodesThreadCountUntilTheirEndIsTold() {
        List<Runnable> answers = new ArrayList<>();
        Ingress counted =
                new Ingress(2, 10, commands, NodeSettings.defaults(), on(Schedulers.fromExecutor(answers::add)));
        commands.flux().subscribe(accepted::add);
        counted.open(admission);
        counted.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        counted.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        StepVerifier.create(counted.publish("t", Priority.NORMAL, PAYLOAD, false))
                .verifyErrorMessage("In-flight limit of 2 publish calls exceeded; wait for earlier calls to complete");
        List.copyOf(answers).forEach(Runnable::run);
        counted.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        assertThat(accepted).hasSize(3);
    }

    @Test
    void whoWaitsForOneCallIsAnsweredAtOnceByTheNext() {
        Scheduler node = Schedulers.newSingle("node");
        AtomicInteger answers = new AtomicInteger();
        Scheduler own = Schedulers.newSingle("own");
        Scheduler counting = Schedulers.fromExecutor(task -> {
            answers.incrementAndGet();
            own.schedule(task);
        });
        try {
            Ingress counted = new Ingress(2, 10, commands, NodeSettings.defaults(), on(counting));
            commands.flux().subscribe(accepted::add);
            node.schedule(() -> counted.open(new AdmissionController((priority, isLarge) -> true, node)));
            // Only the node knows whether there may be a stream of that name, which the first has to ask.
            StepVerifier.create(counted.publish("t", Priority.NORMAL, PAYLOAD, false)
                            .then(Mono.fromSupplier(answers::get))
                            .flatMap(before -> counted.publish("t", Priority.NORMAL, PAYLOAD, false)
                                    .then(Mono.fromSupplier(() -> answers.get() - before))))
                    .expectNext(0)
                    .expectComplete()
                    .verify(Duration.ofSeconds(30));
        } finally {
            node.dispose();
            own.dispose();
        }
    }

    @Test
    void aCallToATopicBeyondThoseThatTheNodeMayPublishToFailsAndSoDoesItsSource() {
        commands.flux().subscribe(accepted::add);
        submissions.open(new AdmissionController(
                new AdmissionController.Room() {
                    @Override
                    public boolean isThere(Priority priority, boolean isLarge) {
                        return true;
                    }

                    @Override
                    public boolean isForStream(String stream) {
                        return stream.equals("t");
                    }
                },
                Schedulers.immediate()));

        StepVerifier.create(submissions.publish("t", Priority.NORMAL, PAYLOAD, false))
                .verifyComplete();
        StepVerifier.create(submissions.publish("u", Priority.NORMAL, PAYLOAD, false))
                .verifyErrorMessage(
                        "Cannot publish to 'u': this node already publishes to the maximum number of topics. Raise maxStreams");
        PublisherProbe<Bytes> source = PublisherProbe.of(Flux.just(PAYLOAD).concatWith(Mono.never()));
        StepVerifier.create(submissions.publishAll("u", Priority.NORMAL, source.flux(), () -> false))
                .verifyError(IllegalStateException.class);
        source.assertWasCancelled();
        assertThat(accepted).hasSize(1);
    }

    @Test
    void criticalCallsHaveALimitOfTheirOwn() {
        commands.flux().subscribe(accepted::add);
        submissions.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        submissions.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        submissions.publish("t", Priority.CRITICAL, PAYLOAD, false).subscribe();
        submissions.publish("t", Priority.CRITICAL, PAYLOAD, false).subscribe();
        StepVerifier.create(submissions.publish("t", Priority.CRITICAL, PAYLOAD, false))
                .verifyErrorMessage(
                        "In-flight limit of 2 critical publish calls exceeded; wait for earlier calls to complete");
        submissions.open(admission);
        assertThat(accepted).hasSize(4);
    }

    @Test
    void callsThatHoldMoreBytesThanTheLimitFailUntilSomeAreOver() {
        commands.flux().subscribe(accepted::add);
        Disposable first = submissions
                .publish("t", Priority.NORMAL, Bytes.wrap(new byte[6]), false)
                .subscribe();
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, Bytes.wrap(new byte[5]), false))
                .verifyErrorMessage(
                        "In-flight limit of 10 bytes of publish calls exceeded; wait for earlier calls to complete");
        submissions.write("m", Bytes.wrap(new byte[3]), Bytes.wrap(new byte[4])).subscribe();
        StepVerifier.create(submissions.write("m", Bytes.wrap(new byte[4]), null))
                .verifyErrorMessage(
                        "Cannot buffer more than 10 bytes of writes before the node is started; start it first");
        first.dispose();
        submissions.open(admission);
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, Bytes.wrap(new byte[10]), false))
                .verifyComplete();
        StepVerifier.create(submissions.write("m", Bytes.wrap(new byte[10]), null))
                .verifyComplete();
        assertThat(accepted).hasSize(3);
    }

    @Test
    void withoutRoomNothingIsPublishedAndWhatWaitsFailsWhenTheNodeStops() {
        commands.flux().subscribe(accepted::add);
        submissions.open(admission);
        room = false;
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, PAYLOAD, false))
                .then(() -> assertThat(accepted).isEmpty())
                .then(submissions::close)
                .verifyErrorMessage("The node has stopped");
        assertThat(accepted).isEmpty();
    }

    @Test
    void aCallThatWasCancelledWhileItWaitedPublishesNothing() {
        commands.flux().subscribe(accepted::add);
        submissions.open(admission);
        room = false;
        Disposable cancelled =
                submissions.publish("t", Priority.NORMAL, PAYLOAD, false).subscribe();
        submissions.publish("t", Priority.NORMAL, Bytes.utf8("y"), false).subscribe();
        cancelled.dispose();
        room = true;
        admission.resume();
        assertThat(accepted).containsExactly(new Input.Publish("t", List.of(Bytes.utf8("y"))));
    }

    @Test
    void whatAnEndedPipelineDoesNotTakeIsAnErrorAndNotASuccess() {
        commands.flux().subscribe().dispose();
        submissions.open(admission);
        StepVerifier.create(submissions.write("m", PAYLOAD, PAYLOAD)).verifyErrorMessage("The node has stopped");
        StepVerifier.create(submissions.publish("t", Priority.NORMAL, PAYLOAD, false))
                .verifyErrorMessage("The node has stopped");
    }

    @Test
    void aSourceThatRunsBesideTheNodeLosesNothingAndKeepsItsOrder() {
        Scheduler source = Schedulers.newSingle("source");
        Scheduler node = Schedulers.newSingle("node");
        Ingress real = new Ingress(1, 1 << 20, commands, NodeSettings.defaults(), on(source));
        real.open(new AdmissionController((priority, isLarge) -> true, node));
        AtomicInteger next = new AtomicInteger();
        AtomicInteger wrong = new AtomicInteger();
        commands.flux().subscribe(input -> {
            for (Bytes payload : ((Input.Publish) input).payloads()) {
                wrong.addAndGet(payload.asByteBuffer().getInt() == next.getAndIncrement() ? 0 : 1);
            }
        });
        int count = 1_000_000;
        Flux<Bytes> numbers = Flux.range(0, count)
                .map(i -> Bytes.wrap(ByteBuffer.allocate(4).putInt(i).array()));
        try {
            StepVerifier.create(real.publishAll("t", Priority.NORMAL, numbers, () -> false))
                    .expectComplete()
                    .verify(Duration.ofSeconds(30));
        } finally {
            source.dispose();
            node.dispose();
        }
        assertThat(next).hasValue(count);
        assertThat(wrong).hasValue(0);
    }

    /** Where a write finds no room until the test says so, or a second has passed. */
    private VirtualTimeScheduler withoutRoom() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        commands.flux().subscribe(accepted::add);
        room = false;
        submissions.open(new AdmissionController((priority, isLarge) -> room, time));
        return time;
    }

    @Test
    void aWriteIsCarriedOutAtOnceAndItsCallWaitsForRoomASecondAtMost() {
        VirtualTimeScheduler time = withoutRoom();
        StepVerifier.create(submissions.write("m", PAYLOAD, PAYLOAD))
                .then(time::advanceTime)
                .then(() -> assertThat(accepted).containsExactly(new Input.Write("m", PAYLOAD, PAYLOAD)))
                .then(() -> time.advanceTimeBy(Duration.ofMillis(999)))
                .expectNoEvent(Duration.ofMillis(1))
                .then(() -> time.advanceTimeBy(Duration.ofMillis(1)))
                .verifyComplete();
    }

    @Test
    void aWriteThatWaitsForRoomIsUnderWayUntilItIsCancelled() {
        VirtualTimeScheduler time = withoutRoom();
        Disposable first = submissions.write("m", PAYLOAD, PAYLOAD).subscribe();
        submissions.write("m", PAYLOAD, null).subscribe();
        time.advanceTime();
        StepVerifier.create(submissions.write("m", PAYLOAD, null))
                .verifyErrorMessage("In-flight limit of 2 writes exceeded; wait for earlier calls to complete");
        first.dispose();
        submissions.write("m", PAYLOAD, null).subscribe();
        time.advanceTime();
        assertThat(accepted).hasSize(3);
    }

    @Test
    void theCallOfAWriteThatWasCarriedOutCompletesWhenTheNodeStops() {
        VirtualTimeScheduler time = withoutRoom();
        StepVerifier.create(submissions.write("m", PAYLOAD, PAYLOAD))
                .then(time::advanceTime)
                .then(submissions::close)
                .verifyComplete();
        StepVerifier.create(submissions.write("m", PAYLOAD, PAYLOAD)).verifyErrorMessage("The node has stopped");
    }

    @Test
    void writesFromBeforeTheNodeIsBoundAreOverAtOnceAndCarriedOutInTheirOrder() {
        assertThat(submissions.write("m", Bytes.utf8("b"), PAYLOAD).toFuture()).isCompleted();
        assertThat(submissions.write("m", Bytes.utf8("a"), null).toFuture()).isCompleted();
        withoutRoom().advanceTime();
        assertThat(accepted)
                .containsExactly(
                        new Input.Backdated(new Input.Write("m", Bytes.utf8("b"), PAYLOAD), 0),
                        new Input.Backdated(new Input.Write("m", Bytes.utf8("a"), null), 0));
    }

    @Test
    void aMessageIsNotTakenOverPastWhatWritesHaveFilled() {
        AdmissionController gate = new AdmissionController((priority, isLarge) -> room, Schedulers.immediate());
        gate.markOpen("t", true);
        assertThat(gate.isClear("t", Priority.NORMAL)).isTrue();
        room = false;
        gate.afterWrite(1).subscribe().dispose();
        assertThat(gate.isClear("t", Priority.NORMAL)).isFalse();
    }

    /** A node whose thread runs when the test says, and to which was published once. */
    private final class ByHand {

        private final CommandQueue core = new CommandQueue();
        private final List<Input> taken = new ArrayList<>();
        private final Disposable pipeline;
        private final Queue<Runnable> tasks = new ArrayDeque<>();
        private final AtomicBoolean gone = new AtomicBoolean();
        private final AtomicReference<Runnable> afterTask = new AtomicReference<>(() -> {});
        private final Ingress submissions =
                new Ingress(1000, 1 << 20, core, NodeSettings.defaults(), on(Schedulers.immediate()));

        private final AdmissionController controller;
        private boolean roomForLarge = true;
        private boolean roomForBurst = true;
        private long credit;

        ByHand() {
            this(Long.MAX_VALUE);
        }

        ByHand(long initialCredit) {
            credit = initialCredit;
            pipeline = core.flux().subscribe(taken::add);
            Scheduler eventLoop = Schedulers.fromExecutor(task -> {
                if (gone.get()) {
                    throw new RejectedExecutionException("gone");
                }
                tasks.add(task);
                afterTask.get().run();
            });
            controller = new AdmissionController(
                    new AdmissionController.Room() {
                        @Override
                        public boolean isThere(Priority priority, boolean isLarge) {
                            return room && (roomForLarge || !isLarge);
                        }

                        @Override
                        public long credit(PublishFlow flow) {
                            return credit;
                        }

                        @Override
                        public boolean isForBurst() {
                            return roomForBurst;
                        }
                    },
                    eventLoop);
            submissions.open(controller);
            publish(PAYLOAD).subscribe();
            publish(Priority.CRITICAL, PAYLOAD).subscribe();
            run();
            taken.clear();
        }

        Mono<Void> publish(Bytes payload) {
            return publish(Priority.NORMAL, payload);
        }

        Mono<Void> publish(Priority priority, Bytes payload) {
            return Mono.defer(() -> submissions.publish("t", priority, payload, false));
        }

        void run() {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        }

        List<String> published() {
            return taken.stream()
                    .flatMap(input -> ((Input.Publish) input).payloads().stream())
                    .map(Bytes::utf8)
                    .toList();
        }

        /** Publishes and says whether the call is over without the node. */
        boolean isOverAtOnce(Priority priority, Bytes payload) {
            return publish(priority, payload).toFuture().isDone();
        }

        int acceptedUntilOneWaits(Bytes payload) {
            int count = 0;
            while (isOverAtOnce(payload)) {
                count++;
            }
            return count;
        }

        boolean isOverAtOnce(Bytes payload) {
            return isOverAtOnce(Priority.NORMAL, payload);
        }
    }

    @Test
    void whileThereIsRoomACallIsOverOnItsCallersThreadAndIsCarriedOutBeforeWhatComesAfter() {
        ByHand node = new ByHand();
        StepVerifier.create(node.publish(Bytes.utf8("a"))).verifyComplete();
        assertThat(node.submissions
                        .publishAll("t", Priority.NORMAL, Flux.just(Bytes.utf8("b"), Bytes.utf8("c")), () -> false)
                        .toFuture())
                .isNotDone();
        assertThat(node.isOverAtOnce(Bytes.utf8("d"))).isTrue();
        assertThat(node.taken).isEmpty();
        node.run();
        assertThat(node.published())
                .as("what many give at once is asked for, which d need not wait for")
                .containsExactlyInAnyOrder("a", "b", "c", "d")
                .startsWith("a");
    }

    @Test
    void noCallPassesOneBeforeItOnTheSameThreadThatHadToWait() {
        ByHand node = new ByHand(Demand.MIN_WINDOW);
        List<String> calls = IntStream.range(0, 66).mapToObj(String::valueOf).toList();
        calls.subList(0, 65).forEach(call -> node.publish(Bytes.utf8(call)).subscribe());
        node.tasks.remove().run();
        node.publish(Bytes.utf8("65")).subscribe(); // there is a place again, and room
        room = false;
        node.run();
        room = true;
        node.submissions.publish("another", Priority.CRITICAL, PAYLOAD, false).subscribe(); // a step
        node.run();
        assertThat(node.published()).filteredOn(call -> !call.equals("x")).isEqualTo(calls);
    }

    @Test
    void laterCallsOfItsTopicWaitUntilALargeMessageIsPublishedOrCancelled() {
        for (boolean isCancelled : List.of(false, true)) {
            ByHand node = new ByHand();
            node.roomForLarge = false;
            node.publish(Bytes.utf8("a")).subscribe();
            Disposable large = node.publish(LARGE).subscribe();
            node.publish(Bytes.utf8("b")).subscribe();
            node.submissions.publish("another", Priority.NORMAL, PAYLOAD, false).subscribe();
            node.run();
            node.publish(Bytes.utf8("c")).subscribe();
            node.submissions
                    .publishAll("t", Priority.NORMAL, Flux.just(Bytes.utf8("d")), () -> false)
                    .subscribe();
            node.run();
            assertThat(node.published()).containsExactly("a", "x");
            assertThat(node.submissions
                            .publish("another", Priority.NORMAL, PAYLOAD, false)
                            .toFuture())
                    .isDone();
            node.run();

            if (isCancelled) {
                large.dispose();
            } else {
                node.roomForLarge = true;
                node.controller.resume();
            }
            node.run();

            assertThat(String.join("", node.published()).replace(" ", ""))
                    .isEqualTo(isCancelled ? "axxbcd" : "axxLbcd");
            assertThat(node.isOverAtOnce(PAYLOAD)).isTrue();
        }
    }

    @Test
    void aLargeMessageThatWaitsHoldsUpNoOtherTopicAndANormalOneNoCriticalOne() {
        ByHand node = new ByHand();
        node.submissions.publish("large", Priority.NORMAL, LARGE, false).subscribe();
        assertThat(node.isOverAtOnce(PAYLOAD)).isTrue();
        node.submissions.publish("another", Priority.NORMAL, PAYLOAD, false).subscribe();
        assertThat(node.isOverAtOnce(PAYLOAD)).isFalse();
        assertThat(node.isOverAtOnce(Priority.CRITICAL, PAYLOAD)).isTrue();
        node.run();
        assertThat(node.isOverAtOnce(PAYLOAD)).isTrue();
    }

    @Test
    void theFirstCallToATopicWaitsForTheNodeWhichMayPublishToNoMore() {
        ByHand node = new ByHand();
        assertThat(node.submissions
                        .publish("another", Priority.NORMAL, PAYLOAD, false)
                        .toFuture())
                .isNotDone();
        node.run();
        assertThat(node.submissions
                        .publish("another", Priority.NORMAL, PAYLOAD, false)
                        .toFuture())
                .isDone();
        assertThat(node.submissions
                        .publish("another", Priority.CRITICAL, PAYLOAD, false)
                        .toFuture())
                .as("another stream")
                .isNotDone();
    }

    @Test
    void theFastPathAcceptsABurstUpToItsBound() {
        ByHand node = new ByHand();
        assertThat(node.acceptedUntilOneWaits(PAYLOAD)).isEqualTo(4096);
        node.run();
        assertThat(node.acceptedUntilOneWaits(Bytes.wrap(new byte[1 << 10]))).isEqualTo(480);
        node.run();
        assertThat(node.published()).hasSize(4097 + 481);
    }

    @Test
    void aProducerReturnsToTheFastPathOnceItsWaitingCallsArePublished() {
        ByHand node = new ByHand();
        List<String> messages =
                IntStream.range(0, 3 * (4096 + 256)).mapToObj(String::valueOf).toList();
        AtomicInteger waited = new AtomicInteger();

        CompletableFuture<Void> all = Flux.fromIterable(messages)
                .flatMap(message -> {
                    CompletableFuture<Void> call =
                            node.publish(Bytes.utf8(message)).toFuture();
                    waited.addAndGet(call.isDone() ? 0 : 1);
                    return Mono.fromFuture(call);
                })
                .then()
                .toFuture();
        node.run();

        assertThat(all).isCompleted();
        assertThat(waited).as("one round of flatMap's concurrency per overflow").hasValue(3 * 256);
        assertThat(node.published()).isEqualTo(messages);
    }

    @Test
    void theFastPathNarrowsWhileAnOutboxHasABacklog() {
        ByHand node = new ByHand();
        node.roomForBurst = false;
        node.submissions.publish("another", Priority.NORMAL, PAYLOAD, false).subscribe();
        node.run();
        assertThat(node.acceptedUntilOneWaits(PAYLOAD)).isEqualTo(64);

        node.roomForBurst = true;
        node.run();
        assertThat(node.acceptedUntilOneWaits(PAYLOAD)).isEqualTo(4096);
    }

    @Test
    void theFastPathNarrowsWhenASubscriberLimitsTheCredit() {
        ByHand node = new ByHand();
        node.credit = Demand.MIN_WINDOW;
        node.publish(PAYLOAD).subscribe();
        node.run();
        assertThat(node.acceptedUntilOneWaits(PAYLOAD)).isEqualTo(64);

        node.credit = Demand.MAX_WINDOW;
        node.run();
        assertThat(node.acceptedUntilOneWaits(PAYLOAD)).isEqualTo(4096);
    }

    @Test
    void withLittleCreditLargeMessagesAndMoreThanARunWaitForTheNode() {
        ByHand node = new ByHand(PublishQueue.AMPLE_CREDIT - 1);
        assertThat(node.isOverAtOnce(LARGE)).isFalse();
        node.run();
        assertThat(node.isOverAtOnce(Bytes.wrap(new byte[48 << 10]))).isTrue();
        assertThat(node.isOverAtOnce(Bytes.wrap(new byte[12 << 10]))).isTrue();
        assertThat(node.isOverAtOnce(PAYLOAD)).as("60 KiB are on their way").isFalse();
        node.run();
        for (int i = 0; i < 64; i++) {
            assertThat(node.isOverAtOnce(PAYLOAD)).isTrue();
        }
        assertThat(node.isOverAtOnce(PAYLOAD)).as("64 are on their way").isFalse();
        node.run();
        assertThat(node.published()).hasSize(4 + 65);
        assertThat(node.isOverAtOnce(PAYLOAD)).isTrue();
    }

    @Test
    void withoutRoomCallsWaitAndNobodyPassesThem() {
        ByHand node = new ByHand();
        room = false;
        assertThat(node.isOverAtOnce(Bytes.utf8("a")))
                .as("nobody has looked since")
                .isTrue();
        node.run();
        CompletableFuture<Void> waits = node.publish(Bytes.utf8("b")).toFuture();
        node.run();
        assertThat(waits).isNotDone();
        room = true;
        assertThat(node.isOverAtOnce(Bytes.utf8("c"))).as("one waits").isFalse();
        node.run();
        assertThat(waits).isDone();
        assertThat(node.published()).containsExactly("a", "b", "c");
        assertThat(node.isOverAtOnce(Bytes.utf8("d"))).isTrue();
    }

    @Test
    void roomThatComesBackWhileNobodyWaitsIsSeen() {
        List<Runnable> tasks = new ArrayList<>();
        AdmissionController gate =
                new AdmissionController((priority, isLarge) -> room, Schedulers.fromExecutor(tasks::add));
        gate.markOpen("t", true);
        room = false;
        gate.checkBlocked(Priority.NORMAL);
        gate.checkBlocked(Priority.CRITICAL);
        assertThat(gate.isClear("t", Priority.NORMAL)).isFalse();
        gate.resume();
        assertThat(gate.isClear("t", Priority.CRITICAL)).isFalse();
        room = true;
        gate.resume();
        assertThat(gate.isClear("t", Priority.NORMAL)).isTrue();
        assertThat(gate.isClear("t", Priority.CRITICAL)).isTrue();
        assertThat(tasks).isEmpty();
    }

    @Test
    void onceTheNodeIsToldToStopEveryCallIsAnsweredByIt() {
        ByHand node = new ByHand();
        assertThat(node.isOverAtOnce(Bytes.utf8("before"))).isTrue();
        node.submissions.ending();
        CompletableFuture<Void> late = node.publish(Bytes.utf8("late")).toFuture();
        assertThat(late).isNotDone();
        node.run();
        assertThat(late).isCompleted();
        assertThat(node.published()).containsExactly("before", "late");
    }

    @Test
    void whatIsHandedOverWhileTheNodeIsToldToStopIsPublishedOnceAndNotOverBefore() {
        ByHand node = new ByHand();
        node.afterTask.set(node.submissions::ending);
        CompletableFuture<Void> late = node.publish(Bytes.utf8("late")).toFuture();
        assertThat(late).isNotDone();
        node.run();
        assertThat(late).isCompleted();
        assertThat(node.published()).containsExactly("late");

        ByHand quick = new ByHand();
        quick.afterTask.set(() -> {
            quick.afterTask.set(() -> {});
            quick.run();
            quick.submissions.ending();
        });
        assertThat(quick.isOverAtOnce(Bytes.utf8("quick")))
                .as("published meanwhile")
                .isTrue();
        assertThat(quick.published()).containsExactly("quick");
    }

    @Test
    void whatIsHandedOverBehindTheStopIsTakenBackAndItsCallFails() {
        ByHand node = new ByHand();
        node.afterTask.set(() -> {
            node.afterTask.set(() -> {});
            node.submissions.close();
            node.run();
        });
        StepVerifier.create(node.publish(PAYLOAD)).verifyErrorMessage("The node has stopped");
        assertThat(node.taken).isEmpty();
    }

    @Test
    void onceAPipelineHasFailedEveryCallIsAnsweredByTheNode() {
        ByHand node = new ByHand();
        node.pipeline.dispose();
        assertThat(node.isOverAtOnce(PAYLOAD)).as("nobody knows yet").isTrue();
        node.run();
        CompletableFuture<Void> next = node.publish(PAYLOAD).toFuture();
        node.run();
        assertThat(next).isCompletedExceptionally();
    }

    @Test
    void aPlaceIsGivenBackWhateverTheNodesThreadThrows() {
        ByHand node = new ByHand(Demand.MIN_WINDOW);
        node.afterTask.set(() -> {
            node.tasks.clear();
            throw new IllegalArgumentException("a hook of the scheduler");
        });
        for (int i = 0; i < 65; i++) {
            StepVerifier.create(node.publish(PAYLOAD)).verifyError();
        }
        node.afterTask.set(() -> {});
        assertThat(node.isOverAtOnce(PAYLOAD)).isTrue();
    }

    @Test
    void everyCallThatIsOverWhileANodeStopsWasPublished() throws InterruptedException {
        for (int round = 0; round < 30; round++) {
            CommandQueue core = new CommandQueue();
            AtomicInteger published = new AtomicInteger();
            core.flux()
                    .subscribe(input -> published.addAndGet(
                            ((Input.Publish) input).payloads().size()));
            Scheduler node = Schedulers.newSingle("node");
            Scheduler answers = Schedulers.newSingle("answers");
            Ingress real = new Ingress(1000, 1 << 20, core, NodeSettings.defaults(), on(answers));
            CountDownLatch open = new CountDownLatch(1);
            node.schedule(() -> {
                real.open(new AdmissionController((priority, isLarge) -> true, node));
                open.countDown();
            });
            open.await();
            AtomicInteger over = new AtomicInteger();
            CountDownLatch failed = new CountDownLatch(1);
            Thread caller = new Thread(() -> {
                Mono<Void> call = Mono.defer(() -> real.publish("t", Priority.NORMAL, PAYLOAD, false));
                while (call.then(Mono.fromRunnable(over::incrementAndGet))
                        .thenReturn(true)
                        .onErrorReturn(false)
                        .block()) {}
                failed.countDown();
            });
            caller.start();
            while (over.get() < 10 * round) {
                Thread.onSpinWait();
            }
            real.ending();
            node.schedule(real::close);
            assertThat(failed.await(30, TimeUnit.SECONDS)).isTrue();
            CountDownLatch last = new CountDownLatch(1);
            node.schedule(last::countDown);
            last.await();
            assertThat(over.get()).isEqualTo(published.get());
            node.dispose();
            answers.dispose();
        }
    }

    @Test
    void aCallToANodeThatHasFailedFails() {
        ByHand node = new ByHand();
        node.submissions.close();
        StepVerifier.create(node.publish(PAYLOAD)).verifyErrorMessage("The node has stopped");
        node.run();
        assertThat(node.taken).isEmpty();
    }

    @Test
    void aCallToANodeWhoseThreadIsGoneFails() {
        ByHand node = new ByHand();
        node.gone.set(true);
        StepVerifier.create(node.publish(PAYLOAD)).verifyErrorMessage("The node has stopped");
    }
}
