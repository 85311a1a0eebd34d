package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.PresenceIndex;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.runtime.storage.NodeStorage;
import dev.grapevine.runtime.store.HostNode;
import dev.grapevine.runtime.store.StoreView;
import dev.grapevine.storage.StorageException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/**
 * Refuses jobs while too few disks work, and confirms that some disk has the jobs of a member that syncs in the
 * background. If that member's own has failed, it finds the members that hold them, and publishes a request. Each member
 * repeats it with its own name once its log has all that it has received.
 */
final class DiskConfirmer {

    private static final Bytes REQUESTS = Bytes.wrap(new byte[] {1});
    private static final Bytes ANSWERS = Bytes.wrap(new byte[] {2});

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final HostNode node;
    private final NodeStorage storage;
    private final Origin self;
    private final Scheduler eventLoop;
    private final StoreView workers;
    private final PresenceIndex<String> requests;
    private final PresenceIndex<String> answers;

    /** The confirmations to repeat, one at a time. */
    private final Sinks.Many<Mono<Void>> failed = Sinks.many().unicast().onBackpressureBuffer();

    private long lastRequest;

    /** The latest request, until any member has answered it. */
    private @Nullable String awaited;

    /** Whether the wait for that answer has ended. */
    private volatile boolean isRefusing;

    /** Whether a confirmation has failed for lack of disks, and so have its repetitions. */
    private volatile boolean lacksDisks;

    DiskConfirmer(HostNode node, NodeStorage storage, Origin self, Scheduler eventLoop) {
        this.node = node;
        this.storage = storage;
        this.self = self;
        this.eventLoop = eventLoop;
        this.workers = node.stores().of(JobFormat.WORKERS);
        this.requests = new PresenceIndex<>(JobFormat.WORKERS, REQUESTS, self, Bytes::utf8);
        this.answers = new PresenceIndex<>(JobFormat.WORKERS, ANSWERS, self, Bytes::utf8);
    }

    /** Follows the failures, requests and answers until the node stops. */
    Mono<Void> run() {
        Flux<Void> repetitions = failed.asFlux().concatMap(this::repeat);
        if (storage.status().isEmpty()) {
            return repetitions.then();
        }
        return Mono.when(
                repetitions,
                sums(answers).doOnNext(this::answered),
                sums(requests).skipWhile(Map::isEmpty).switchMap(open -> logged().doOnSuccess(
                                done -> answers.publish(signed(open), node.commands()::accept))));
    }

    private Flux<Map<String, Long>> sums(PresenceIndex<String> index) {
        return workers.versions(Schedulers.immediate()).map(index::sums).distinctUntilChanged();
    }

    private Map<String, Long> signed(Map<String, Long> open) {
        return open.keySet().stream()
                .collect(Collectors.toMap(request -> request + self, request -> 1L, Long::sum, TreeMap::new));
    }

    private void answered(Map<String, Long> given) {
        String request = awaited;
        if (request != null && given.keySet().stream().anyMatch(answer -> answer.startsWith(request))) {
            awaited = null;
            isRefusing = false;
        }
    }

    /** Waits for as long as the disk fails. */
    private Mono<Void> logged() {
        return storage.written(TIMEOUT, eventLoop)
                .then(Mono.defer(() -> Mono.justOrEmpty(storage.logFailure()).<Void>flatMap(Mono::error)))
                .subscribeOn(eventLoop)
                .retryWhen(Retry.from(failures -> failures.concatMap(failure -> Mono.delay(RETRY, eventLoop))));
    }

    /** Completes unless the local log has failed and no other member stores the writes so far. One call at a time. */
    Mono<Void> confirm() {
        Throwable failure = storage.logFailure();
        if (failure == null) {
            return Mono.empty();
        }
        String request = self + "/" + ++lastRequest + "/";
        return holders().flatMap(holders -> Mono.delay(Duration.ZERO, eventLoop) // leaves the current step
                .doOnNext(due -> {
                    awaited = request;
                    requests.publish(Map.of(request, 1L), node.commands()::accept);
                })
                .thenMany(sums(answers).take(holders.isEmpty() ? Duration.ZERO : TIMEOUT, eventLoop))
                .any(given -> holders.stream().anyMatch(holder -> given.containsKey(request + holder.origin())))
                .flatMap(isStored -> {
                    isRefusing = !isStored && awaited != null;
                    return isStored
                            ? Mono.empty()
                            : Mono.error(notStored(
                                    "The change of jobs may take effect, but no member's disk has it. ", failure));
                }));
    }

    /** Emits the other members that have this member's jobs. A request can overtake a write that was lost on its link. */
    private Mono<List<Member>> holders() {
        List<Member> others = node.membership().members().stream()
                .filter(member -> !member.origin().equals(self))
                .toList();
        return node.confirmations()
                .await(JobFormat.STORE, present -> present + (node.isLeaving() ? 1 : 0), TIMEOUT, What.APPLIED)
                .thenReturn(others)
                .onErrorResume(NotConfirmedException.class, late -> Mono.just(late.confirmed()));
    }

    /** Has {@link #check} fail from a confirmation's lack of disks until a repetition of it ends otherwise. */
    Mono<Void> refusingAfterFailure(Mono<Void> confirmation) {
        return confirmation.doOnError(StorageException.class, failure -> {
            if (!lacksDisks) {
                lacksDisks = true;
                failed.emitNext(confirmation, Sinks.EmitFailureHandler.FAIL_FAST);
            }
        });
    }

    private Mono<Void> repeat(Mono<Void> confirmation) {
        return Mono.delay(RETRY, eventLoop)
                .then(confirmation)
                .retryWhen(Retry.indefinitely().filter(StorageException.class::isInstance))
                .onErrorComplete()
                .doOnSuccess(ended -> lacksDisks = false);
    }

    /** Fails while no sufficient disk is known to work, so that a caller who repeats a job does not add copies of it. Thread-safe. */
    void check() {
        if (lacksDisks) {
            Throwable own = storage.logFailure();
            throw new StorageException(
                    "The job was not enqueued, because too few disks work. "
                            + (own == null ? "See the members' logs" : own.getMessage()),
                    own);
        }
        boolean needsOwnDisk = storage.requiresSync();
        Throwable failure = isRefusing || needsOwnDisk ? storage.logFailure() : null;
        if (failure != null) {
            String reason = needsOwnDisk ? "this member's disk has failed. " : "no member's disk can take it. ";
            throw notStored("The job was not enqueued, because " + reason, failure);
        }
    }

    private static StorageException notStored(String message, Throwable failure) {
        return new StorageException(message + failure.getMessage(), failure);
    }
}
