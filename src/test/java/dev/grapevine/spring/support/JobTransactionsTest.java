package dev.grapevine.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.NotConfirmedException;
import io.r2dbc.spi.ConnectionFactories;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** Which calls reach a queue, and when, under Spring's transaction managers. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
class JobTransactionsTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private final List<String> calls = Collections.synchronizedList(new ArrayList<>());
    private final StubDatabase database = new StubDatabase();
    private final R2dbcTransactionManager r2dbc =
            new R2dbcTransactionManager(ConnectionFactories.get("r2dbc:h2:mem:///jobs"));
    private final WorkQueue<String> queue = recordingQueue();
    private JobTransactions transactions = new JobTransactions(() -> GrapevineTracing.NONE, SOON);
    private Function<String, Mono<?>> confirmation = job -> Mono.empty();

    @Test
    void aBlockingTransactionEmitsIdsImmediatelyAndEnqueuesInOrderAfterTheCommit() {
        blocking(PROPAGATION_REQUIRED, () -> {
            assertThat(enqueue("a").block()).isEqualTo("a");
            Flux<String> elsewhere = Flux.just("b", "c").publishOn(Schedulers.parallel());
            assertThat(enqueueAll(elsewhere).collectList().block(SOON)).containsExactly("b", "c");
            assertThat(calls).isEmpty();
        });

        assertThat(calls).containsExactly("a", "b", "c");
    }

    @Test
    void aRollbackDiscardsJobsAndCancellations() {
        rolledBack(PROPAGATION_REQUIRED, () -> Mono.when(enqueue("a"), enqueueAll(Flux.just("b")), cancel("c"))
                .block());

        assertThat(calls).isEmpty();
    }

    @Test
    void aBlockingTransactionReturnsOnceItsJobsAreAccepted() {
        confirmation = job -> Mono.delay(Duration.ofMillis(50)).doOnNext(tick -> calls.add("accepted"));

        blocking(PROPAGATION_REQUIRED, () -> enqueue("a").block());

        assertThat(calls).containsExactly("a", "accepted");
    }

    @Test
    void aBlockingTransactionWarnsAndReturnsAfterTheTimeout(CapturedOutput log) {
        transactions = new JobTransactions(() -> GrapevineTracing.NONE, Duration.ofMillis(1));
        Sinks.Empty<Void> accepted = Sinks.empty();
        confirmation = job -> accepted.asMono();

        blocking(PROPAGATION_REQUIRED, () -> enqueue("a").block());

        assertThat(log).contains("returns before its jobs are accepted");
        assertThat(accepted.currentSubscriberCount()).isOne();
    }

    @Test
    void aTransactionOnANonBlockingThreadDoesNotWait() {
        confirmation = job -> Mono.never();

        Mono.fromRunnable(
                        () -> blocking(PROPAGATION_REQUIRED, () -> enqueue("a").subscribe()))
                .subscribeOn(Schedulers.parallel())
                .block(SOON.dividedBy(2));

        assertThat(calls).containsExactly("a");
    }

    @Test
    void aRefusedJobRollsTheTransactionBack() {
        assertThatThrownBy(() -> blocking(
                        PROPAGATION_REQUIRED,
                        () -> enqueue("a").then(enqueue("refused")).block()))
                .isInstanceOf(BacklogFullException.class);

        assertThat(calls).isEmpty();
    }

    @Test
    void aTransactionHoldsAtMost64MiBOfJobs() {
        Flux<String> tooMany = Flux.range(1, 65).map(String::valueOf);

        assertThatThrownBy(() ->
                        blocking(PROPAGATION_REQUIRED, () -> enqueueAll(tooMany).blockLast()))
                .isInstanceOf(BacklogFullException.class)
                .hasMessageContaining("'65' in queue 'mails': its transaction already holds 64 jobs");
        assertThat(calls).isEmpty();
    }

    @Test
    void anInnerTransactionOrNoneIsIndependentOfTheSuspendedOne() {
        rolledBack(PROPAGATION_REQUIRED, () -> {
            enqueue("outer").block();
            blocking(PROPAGATION_REQUIRES_NEW, () -> enqueue("inner").block());
            blocking(PROPAGATION_NOT_SUPPORTED, () -> enqueue("outside").block());
            enqueue("resumed").block();
        });

        assertThat(calls).containsExactly("inner", "outside");
    }

    @Test
    void aRollbackToASavepointDiscardsOnlyTheJobsAfterIt() {
        blocking(PROPAGATION_REQUIRED, () -> {
            rolledBack(PROPAGATION_NESTED, () -> enqueueAll(Flux.range(0, 64).map(String::valueOf))
                    .blockLast());
            enqueue("a").block();
            blocking(PROPAGATION_NESTED, () -> enqueue("b").block());
            rolledBack(
                    PROPAGATION_NESTED,
                    () -> blocking(PROPAGATION_NESTED, () -> enqueue("released").block()));
            enqueue("c").block();
        });

        assertThat(calls).containsExactly("a", "b", "c");
    }

    @Test
    void aJobThatItsTransactionCancelsIsNeverEnqueued() {
        blocking(PROPAGATION_REQUIRED, () -> Flux.concat(
                        enqueue("a"), enqueue("b"), enqueue("c"), cancel("a"), cancel("c"), enqueue("c"))
                .blockLast());

        assertThat(calls).containsExactly("b", "cancel a", "cancel c", "c");
    }

    @Test
    void aCancellationThatIsRolledBackOrInAnotherQueueKeepsTheJob() {
        blocking(PROPAGATION_REQUIRED, () -> {
            enqueue("a").block();
            rolledBack(PROPAGATION_NESTED, () -> cancel("a").block());
            transactions.change("cancel", "other", "a", Mono.just(false)).block();
        });

        assertThat(calls).containsExactly("a");
    }

    @Test
    void aDeadLetterThatATransactionRetriesAndCancelsIsDropped() {
        blocking(PROPAGATION_REQUIRED, () -> Flux.concat(
                        transactions.retry(queue, "a"), transactions.retry(queue, "b"), cancel("a"))
                .blockLast());

        assertThat(calls).containsExactly("drop a", "retry b", "cancel a");
    }

    @Test
    void jobsOfAfterCommitCallbacksFollowThoseOfTheTransaction() {
        blocking(PROPAGATION_REQUIRED, () -> {
            enqueueInCallbacks();
            enqueue("a").block();
        });

        assertThat(calls).containsExactly("a", "after commit", "after completion");
    }

    @Test
    void anAfterCommitCallbackCanEnqueueTheFirstJob() {
        blocking(PROPAGATION_REQUIRED, this::enqueueInCallbacks);

        assertThat(calls).containsExactly("after commit", "after completion");
    }

    private void enqueueInCallbacks() {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                enqueue("after commit").block();
            }

            @Override
            public void afterCompletion(int status) {
                enqueue("after completion").block();
            }
        });
    }

    @Test
    void anUnknownOutcomeEnqueuesNothingAndLogsTheJobs(CapturedOutput log) {
        database.losesCommit = true;

        assertThatThrownBy(
                        () -> blocking(PROPAGATION_REQUIRED, () -> enqueue("a").block()))
                .isInstanceOf(TransactionSystemException.class);

        assertThat(calls).isEmpty();
        assertThat(log).containsPattern("ERROR.*unknown.*: enqueue 'a' in queue 'mails'");
    }

    @Test
    void aFailureAfterTheCommitIsLoggedAndSparesTheOtherJobs(CapturedOutput log) {
        confirmation = job -> switch (job) {
            case "a" -> Mono.error(new IllegalStateException("The node has stopped"));
            case "b" -> Mono.error(new NotConfirmedException("No answer", List.of(), 2));
            default -> Mono.empty();
        };

        blocking(
                PROPAGATION_REQUIRED, () -> enqueueAll(Flux.just("a", "b", "c")).blockLast());

        assertThat(calls).containsExactly("a", "b", "c");
        assertThat(log)
                .containsPattern("(?m)ERROR.*failed: enqueue 'a' in queue 'mails'$")
                .containsPattern("(?m)WARN.*confirmed: enqueue 'b' in queue 'mails'$")
                .contains("The node has stopped");
    }

    @Test
    void aSourceThatOutlastsItsTransactionFollowsTheOutcome() {
        Sinks.Many<String> late = Sinks.many().multicast().directBestEffort();
        List<CompletableFuture<List<String>>> results = new ArrayList<>();
        Runnable subscribe =
                () -> results.add(enqueueAll(late.asFlux()).collectList().toFuture());
        blocking(PROPAGATION_REQUIRED, subscribe);
        rolledBack(PROPAGATION_REQUIRED, subscribe);

        late.tryEmitNext("a").orThrow();
        late.tryEmitComplete().orThrow();

        assertThat(calls).containsExactly("a");
        assertThat(results.get(0)).isCompletedWithValue(List.of("a"));
        assertThatThrownBy(results.get(1)::join).hasMessageContaining("has ended without a commit");
    }

    @Test
    void aReactiveTransactionCompletesOnceItsCallsAreAcceptedInOrder() {
        Sinks.Empty<Void> cancelled = Sinks.empty();
        Sinks.Empty<Void> accepted = Sinks.empty();
        confirmation = call -> (call.equals("cancel a") ? cancelled : accepted).asMono();
        Mono<Void> work = cancel("a")
                .then(enqueueAll(Flux.just("a", "b")).then())
                .doOnSuccess(done -> assertThat(calls).isEmpty());

        CompletableFuture<Void> done = reactive(PROPAGATION_REQUIRED, work).toFuture();

        assertThat(calls).containsExactly("cancel a");
        cancelled.tryEmitEmpty().orThrow();
        assertThat(calls).containsExactly("cancel a", "a", "b");
        assertThat(done).isNotDone();
        accepted.tryEmitEmpty().orThrow();
        assertThat(done).isCompleted();
    }

    @Test
    void aCancelledReactiveTransactionEnqueuesNothing() {
        StepVerifier.create(reactive(PROPAGATION_REQUIRED, enqueue("a").then(Mono.never())))
                .thenCancel()
                .verify(SOON);

        assertThat(calls).isEmpty();
    }

    @Test
    void anInnerReactiveTransactionIsIndependentOfTheSuspendedOne() {
        Mono<?> work = enqueue("outer")
                .then(reactive(PROPAGATION_REQUIRES_NEW, enqueue("inner")))
                .then(enqueue("resumed"));

        failing(PROPAGATION_REQUIRED, work).block(SOON);

        assertThat(calls).containsExactly("inner");
    }

    @Test
    void aRollbackToAnR2dbcSavepointDiscardsOnlyTheJobsAfterIt() {
        new TransactionTracker().postProcessAfterInitialization(r2dbc, "transactions");
        Flux<Object> work = Flux.concat(
                enqueue("a"),
                failing(PROPAGATION_NESTED, enqueue("rolled back")),
                enqueue("b"),
                reactive(PROPAGATION_NESTED, enqueue("c")),
                failing(PROPAGATION_NESTED, Mono.empty()),
                failing(PROPAGATION_NESTED, reactive(PROPAGATION_NESTED, enqueue("released"))),
                enqueue("d"));

        reactive(PROPAGATION_REQUIRED, work).block(SOON);

        assertThat(calls).containsExactly("a", "b", "c", "d");
    }

    @Test
    void aFailingReactiveAfterCommitCallbackLosesNoJob() {
        var callback = new org.springframework.transaction.reactive.TransactionSynchronization() {
            @Override
            public Mono<Void> afterCommit() {
                return enqueue("after commit").then(Mono.error(new IllegalStateException("No audit log")));
            }
        };
        Mono<?> work =
                org.springframework.transaction.reactive.TransactionSynchronizationManager.forCurrentTransaction()
                        .doOnNext(transaction -> transaction.registerSynchronization(callback))
                        .then(enqueue("a"));

        StepVerifier.create(reactive(PROPAGATION_REQUIRED, work)).expectError().verify(SOON);

        assertThat(calls).containsExactly("a", "after commit");
    }

    private Mono<Void> changeEverything(String name) {
        return Mono.deferContextual(context -> {
            TransactionBuffer buffer = Objects.requireNonNull(Transactions.current(context));
            buffer.addEvent(() -> calls.add("event " + name));
            buffer.addEviction(end -> calls.add("eviction " + name + " " + end), Mono.empty());
            return enqueue("job " + name).then();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRollbackToASavepointAppliesToEventsAndEvictionsLikeToJobs(boolean isReactive) {
        if (isReactive) {
            new TransactionTracker().postProcessAfterInitialization(r2dbc, "transactions");
            Mono<Void> work = changeEverything("a")
                    .then(failing(PROPAGATION_NESTED, changeEverything("b")))
                    .then(reactive(PROPAGATION_NESTED, changeEverything("c")));
            reactive(PROPAGATION_REQUIRED, work).block(SOON);
        } else {
            blocking(PROPAGATION_REQUIRED, () -> {
                changeEverything("a").block();
                rolledBack(PROPAGATION_NESTED, () -> changeEverything("b").block());
                blocking(PROPAGATION_NESTED, () -> changeEverything("c").block());
            });
        }

        assertThat(calls)
                .containsExactly(
                        "eviction b ROLLED_BACK",
                        "eviction a COMMITTED",
                        "eviction b ROLLED_BACK",
                        "eviction c COMMITTED",
                        "event a",
                        "event c",
                        "job a",
                        "job c");
        assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
    }

    @Test
    void jobsThatFollowACancelledNestedTransactionSurviveItsSlowRollback() {
        Sinks.Empty<Void> rolledBack = Sinks.empty();
        var slow = new R2dbcTransactionManager(Objects.requireNonNull(r2dbc.getConnectionFactory())) {
            @Override
            protected Mono<Void> doRollback(
                    org.springframework.transaction.reactive.TransactionSynchronizationManager manager,
                    GenericReactiveTransaction status) {
                return super.doRollback(manager, status).then(rolledBack.asMono());
            }
        };
        new TransactionTracker().postProcessAfterInitialization(slow, "transactions");
        Sinks.Empty<Void> timeout = Sinks.empty();
        Mono<?> nested = TransactionalOperator.create(slow, new DefaultTransactionDefinition(PROPAGATION_NESTED))
                .transactional(enqueue("cancelled")
                        .then(Mono.fromRunnable(timeout::tryEmitEmpty))
                        .then(Mono.never()));
        Mono<?> work = nested.then()
                .timeout(timeout.asMono(), Mono.empty())
                .then(enqueue("later"))
                .doOnSuccess(id -> rolledBack.tryEmitEmpty());

        TransactionalOperator.create(slow).transactional(work).block(SOON);

        assertThat(calls).containsExactly("later");
    }

    @Test
    void aTransactionAwaitsTheConfirmationOfItsEvictionsOnce() {
        Sinks.Empty<Void> confirmed = Sinks.empty();
        Mono<Void> wait = confirmed.asMono().doOnSubscribe(subscription -> calls.add("wait"));
        Flux<Object> work = Flux.range(1, 2)
                .flatMap(key -> Mono.deferContextual(context -> {
                    Objects.requireNonNull(Transactions.current(context))
                            .addEviction(end -> calls.add("evict " + key), wait);
                    return Mono.empty();
                }));

        CompletableFuture<Void> done = reactive(PROPAGATION_REQUIRED, work).toFuture();

        assertThat(calls).containsExactly("evict 1", "evict 2", "wait");
        assertThat(done).isNotDone();
        confirmed.tryEmitEmpty().orThrow();
        assertThat(done).isCompleted();
    }

    @Test
    void aFailingEvictionSparesTheEventsAndJobs(CapturedOutput log) {
        blocking(PROPAGATION_REQUIRED, () -> {
            Objects.requireNonNull(Transactions.current(null))
                    .addEviction(end -> Integer.parseInt("no cache"), Mono.empty());
            changeEverything("a").block();
        });

        assertThat(calls).containsExactly("eviction a COMMITTED", "event a", "job a");
        assertThat(log).containsPattern("ERROR.*failed after its transaction");
    }

    @Test
    void aMissingPrivateFieldOfSpringIsLoggedAsAnError(CapturedOutput log) {
        R2dbcSavepoints.rolledBack(
                new GenericReactiveTransaction("nested", new Object(), true, false, true, false, false, null));

        assertThat(log).containsPattern("ERROR.*lacks the field 'savepointName'.*does not withdraw jobs and events");
    }

    private void blocking(int propagation, Runnable work) {
        new TransactionTemplate(database, new DefaultTransactionDefinition(propagation))
                .executeWithoutResult(status -> work.run());
    }

    private void rolledBack(int propagation, Runnable work) {
        new TransactionTemplate(database, new DefaultTransactionDefinition(propagation))
                .executeWithoutResult(status -> {
                    work.run();
                    status.setRollbackOnly();
                });
    }

    private Mono<Void> reactive(int propagation, Publisher<?> work) {
        return TransactionalOperator.create(r2dbc, new DefaultTransactionDefinition(propagation))
                .transactional(Mono.when(work));
    }

    private Mono<Void> failing(int propagation, Mono<?> work) {
        return reactive(propagation, work.then(Mono.error(new ArithmeticException())))
                .onErrorComplete(ArithmeticException.class);
    }

    private Mono<String> enqueue(String job) {
        return transactions.enqueue(queue, job, JobOptions.defaults());
    }

    private Flux<String> enqueueAll(Flux<String> jobs) {
        return transactions.enqueueAll(queue, jobs, job -> JobOptions.defaults());
    }

    private Mono<Boolean> cancel(String id) {
        return transactions.change("cancel", "mails", id, call("cancel " + id).thenReturn(false));
    }

    private Mono<String> call(String call) {
        return Mono.defer(() -> {
            calls.add(call);
            return confirmation.apply(call).thenReturn(call);
        });
    }

    private record Prepared(String id, long bytes, Mono<String> enqueue) implements PreparedJob {}

    /** A queue in which a job takes 1 MiB, and its id is its value. */
    @SuppressWarnings("unchecked")
    private WorkQueue<String> recordingQueue() {
        InvocationHandler handler = (proxy, method, arguments) -> switch (method.getName()) {
            case "name" -> "mails";
            case "enqueue" -> call((String) arguments[0]);
            case "enqueueAll" -> Flux.from((Publisher<String>) arguments[0]).concatMap(this::call);
            case "prepare" -> Mono.fromSupplier(() -> prepare((String) arguments[0]));
            case "retry", "drop" -> call(method.getName() + " " + arguments[0]).thenReturn(true);
            default -> throw new UnsupportedOperationException(method.getName());
        };
        return (WorkQueue<String>)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {WorkQueue.class}, handler);
    }

    private PreparedJob prepare(String job) {
        if (job.equals("refused")) {
            throw new BacklogFullException("The queue is full");
        }
        return new Prepared(job, 1 << 20, call(job));
    }
}
