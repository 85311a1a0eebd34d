package dev.grapevine.runtime.node;

import dev.grapevine.membership.Origin;
import dev.grapevine.storage.StorageException;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.retry.Retry;

/**
 * Confirms that some member's disk has this member's jobs. If its own has failed, it publishes a request, which follows
 * the jobs on each link. The others repeat the request once their logs have all that they have received.
 */
final class DiskConfirmer {

    private static final int REQUESTS = 1;
    private static final int ANSWERS = 2;

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final NodeComponents node;
    private final Origin self;
    private final Scheduler eventLoop;
    private final MemberCounts requests;
    private final MemberCounts answers;

    private long lastRequest;

    /** The latest request, if its wait has ended and no member has answered it since. */
    private volatile @Nullable String unanswered;

    DiskConfirmer(NodeComponents node, Origin self, Scheduler eventLoop) {
        this.node = node;
        this.self = self;
        this.eventLoop = eventLoop;
        this.requests = new MemberCounts(REQUESTS, self, node);
        this.answers = new MemberCounts(ANSWERS, self, node);
    }

    /** Follows the requests and answers until the node stops. */
    Mono<Void> run() {
        if (node.storage().status().isEmpty()) {
            return Mono.empty();
        }
        return Mono.when(
                answers.sums()
                        .filter(given -> unanswered != null && given.containsKey(unanswered))
                        .doOnNext(given -> unanswered = null),
                requests.sums().skipWhile(Map::isEmpty).switchMap(open -> logged().doOnSuccess(
                                done -> answers.publish(open))));
    }

    /** Waits for as long as the disk fails. */
    private Mono<Void> logged() {
        return node.storage()
                .written(TIMEOUT, eventLoop)
                .then(Mono.defer(
                        () -> Mono.justOrEmpty(node.storage().logFailure()).<Void>flatMap(Mono::error)))
                .subscribeOn(eventLoop)
                .retryWhen(Retry.from(failures -> failures.concatMap(failure -> Mono.delay(RETRY, eventLoop))));
    }

    /** Completes unless the local log has failed and no other member stores the writes so far. One call at a time. */
    Mono<Void> confirm() {
        Throwable failure = node.storage().logFailure();
        if (failure == null) {
            return Mono.empty();
        }
        String request = self + "/" + ++lastRequest;
        boolean isAlone = node.views().members().members().stream()
                .allMatch(member -> member.origin().equals(self));
        return Mono.delay(Duration.ZERO, eventLoop) // leaves the current step
                .doOnNext(due -> requests.publish(Map.of(request, 1L)))
                .thenMany(answers.sums().take(isAlone ? Duration.ZERO : TIMEOUT, eventLoop))
                .filter(given -> given.containsKey(request))
                .hasElements()
                .flatMap(isAnswered -> {
                    unanswered = isAnswered ? null : request;
                    return isAnswered
                            ? Mono.empty()
                            : Mono.error(notStored(
                                    "The change of jobs may take effect, but no member's disk has it. ", failure));
                });
    }

    /** Fails while no disk is known to work, so that a caller who repeats a job does not add copies of it. Thread-safe. */
    void check() {
        Throwable failure = unanswered == null ? null : node.storage().logFailure();
        if (failure != null) {
            throw notStored("The job was not enqueued, because no member's disk can take it. ", failure);
        }
    }

    private static StorageException notStored(String message, Throwable failure) {
        return new StorageException(message + failure.getMessage(), failure);
    }
}
