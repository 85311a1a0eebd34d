package dev.grapevine.runtime.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.grapevine.internal.Durations;
import dev.grapevine.lease.LeaseException;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.lease.Claim.State;
import dev.grapevine.runtime.lease.Rivals.Entry;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/**
 * Acquires, renews and releases one name for this member's requests, in their order. Confined to the event loop.
 *
 * <p>A member confirms its claim and then reads, so of two claimants at least one sees the other and withdraws. Tickets
 * only decide who claims next; exclusion does not depend on them.
 */
final class LeaseContender {

    private static final Logger log = LoggerFactory.getLogger(LeaseContender.class);

    /** How long a request may take, after its wait, to learn whether the lease is held. */
    static final long DECISION_NANOS = SECONDS.toNanos(5);

    /** How long the first two tickets each get to claim a free lease. It doubles with collisions, for slow networks. */
    private static final long TURN_NANOS = MILLISECONDS.toNanos(200);

    private static final long RETRY_NANOS = MILLISECONDS.toNanos(200);

    /** Changes are reported on delivery threads, which subscribers may block. */
    private static final long POLL_NANOS = SECONDS.toNanos(1);

    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(1);

    private final LeaseRuntime runtime;
    private final LeaseNode node;
    private final ClaimTable table;
    private final LeaseName id;
    private final String prefix;
    private final String key;
    private final Set<LeaseRequest> queue = new LinkedHashSet<>();

    /** The queued requests whose wait is over. They are refused as soon as the lease is known to be held. */
    private final Set<LeaseRequest> overdue = new LinkedHashSet<>();

    private final Disposable.Swap timer = Disposables.swap();

    private LeaseOptions options;
    private volatile @Nullable LeaseRequest holder;
    private @Nullable Throwable failure;
    private boolean isBusy;
    private long heldToken;
    private long ticket;
    private int collisions;

    /** Since when the lease has been free with {@link #freeToken} as its highest token; that is -1 while it is not. */
    private long freeSince;

    private long freeToken = -1;

    LeaseContender(LeaseRuntime runtime, LeaseNode node, ClaimTable table, LeaseRequest first) {
        this.runtime = runtime;
        this.node = node;
        this.table = table;
        this.id = first.id;
        this.options = first.options;
        this.prefix = id.prefix();
        this.key = ClaimTable.key(prefix, node.self().origin());
        Claim own = table.get(key);
        this.heldToken = own == null ? 0 : own.token();
    }

    void add(LeaseRequest request) {
        queue.add(request);
        Duration wait = request.wait;
        if (wait != null && wait.isZero()) {
            endWait(request);
            return;
        }
        if (wait != null) {
            request.timer.update(runtime.after(Durations.toNanos(wait, Long.MAX_VALUE / 4), () -> endWait(request)));
        }
        advance();
    }

    private void endWait(LeaseRequest request) {
        overdue.add(request);
        request.timer.update(runtime.after(DECISION_NANOS, () -> {
            refuse(List.of(request), unavailable());
            advance();
        }));
        advance();
    }

    void remove(LeaseRequest request) {
        request.timer.dispose();
        if (request.equals(holder)) {
            release(request);
        } else {
            queue.remove(request);
            overdue.remove(request);
            request.markReleased();
            advance();
        }
    }

    /** Cancels the work and refuses the queue. */
    void abort(String reason) {
        refuse(List.copyOf(queue), new LeaseUnavailableException("Cannot acquire the " + id + ": " + reason, null));
        if (holder != null) {
            holder.lose(reason);
        }
    }

    /** Takes the next step. Called after every event. */
    void advance() {
        if (holder != null) {
            if (table.rivals(prefix, key).supersede(heldToken)) {
                holder.lose("another member has acquired it with a higher token");
            } else if (!overdue.isEmpty() && holder.isHeld()) {
                refuse(List.copyOf(overdue), held("this member"));
            }
        } else if (!isBusy) {
            timer.update(Disposables.disposed());
            if (queue.isEmpty()) {
                retire();
            } else {
                options = queue.iterator().next().options;
                compete(table.rivals(prefix, key), node.now());
            }
        }
    }

    private void retire() {
        ticket = 0;
        if (isWaiting()) {
            write(State.RELEASED);
        } else {
            runtime.retire(prefix);
        }
    }

    private void compete(Rivals rivals, Time now) {
        Entry blocker = rivals.blocker(now.nanos());
        // After a failure, a claim would only block the members that can reach each other.
        if (failure != null || (blocker != null && blocker.isHeld() && !overdue.isEmpty())) {
            List<LeaseRequest> asking = List.copyOf(overdue);
            call(table.read(options.rule()), readAt -> {
                failure = null;
                refuseIfHeld(asking, table.rivals(prefix, key).blocker(readAt));
                advance();
            });
            return;
        }
        freeToken = blocker == null ? freeToken : -1;
        long delay = blocker == null ? untilOwnTurn(rivals, now.nanos()) : blocker.remaining(now.nanos());
        if (delay <= 0) {
            claim(rivals, now);
        } else if (isWaiting()) {
            timer.update(runtime.after(Math.min(delay, POLL_NANOS), this::advance));
        } else {
            ticket = ticket == 0 ? rivals.nextTicket() : ticket;
            write(State.WAITING);
        }
    }

    private boolean isWaiting() {
        Claim own = table.get(key);
        return own != null && own.state() == State.WAITING && failure == null;
    }

    private long untilOwnTurn(Rivals rivals, long now) {
        if (freeToken != rivals.highestToken()) {
            freeToken = rivals.highestToken();
            freeSince = now;
        }
        List<Entry> earlier = rivals.waitingBefore(ticket, key);
        long delay = ((Math.min(earlier.size(), 2) * TURN_NANOS) << Math.min(collisions, 3)) - (now - freeSince);
        if (delay <= 0) {
            earlier.forEach(table::passOver);
        }
        return delay;
    }

    /** The wall clock keeps the tokens rising when all members restart without storage. */
    private void claim(Rivals rivals, Time now) {
        long highest = Math.max(Math.max(rivals.highestToken(), table.floor()), heldToken);
        long token = Math.max(highest + 1, MILLISECONDS.toMicros(now.wallMillis()));
        List<LeaseRequest> asking = List.copyOf(overdue);
        Claim claim = table.claim(State.CLAIMED, token, ticket, options);
        Mono<Long> claimed =
                table.put(key, claim, options.rule(), LeaseOptions.CALL_TIMEOUT).then(table.read(options.rule()));
        call(claimed, readAt -> decide(token, now, readAt, asking));
    }

    private void decide(long token, Time claimedAt, long readAt, List<LeaseRequest> asking) {
        Rivals rivals = table.rivals(prefix, key);
        Entry blocker = rivals.blocker(readAt); // a claim that expired after the read began may have been renewed
        if (runtime.isOrphaned(options.rule())) {
            abort("this member has left the cluster, and no other remains");
        }
        LeaseRequest next = queue.isEmpty() ? null : queue.iterator().next();
        boolean hasWon = blocker == null
                && token > Math.max(rivals.highestToken(), table.floor())
                && LeaseRequest.remaining(options, claimedAt, node.now()) > options.renewalInterval();
        if (hasWon && next != null && next.options.equals(options)) {
            grant(next, token, claimedAt);
            return;
        }
        refuseIfHeld(asking, blocker);
        collisions++;
        freeToken = -1;
        ticket = ticket == 0 ? rivals.nextTicket() : ticket;
        write(queue.isEmpty() ? State.RELEASED : State.WAITING);
    }

    private void grant(LeaseRequest request, long token, Time claimedAt) {
        queue.remove(request);
        overdue.remove(request);
        holder = request;
        heldToken = token;
        ticket = 0;
        collisions = 0;
        freeToken = -1;
        runtime.call(table.put(key, table.claim(State.HELD, token, 0, options)), none -> {}, request::renewalFailed);
        request.grant(token, claimedAt);
        checkDeadline(request);
        scheduleRenewal(request, claimedAt);
        advance();
    }

    private void checkDeadline(LeaseRequest request) {
        long remaining = request.remaining();
        if (remaining > 0) {
            request.timer.update(runtime.after(remaining, () -> checkDeadline(request)));
        }
    }

    private void scheduleRenewal(LeaseRequest request, Time confirmedAt) {
        long delay = options.renewalInterval() - (node.now().nanos() - confirmedAt.nanos());
        renewAfter(request, delay);
    }

    private void renewAfter(LeaseRequest request, long delay) {
        if (request.isHeld()) {
            timer.update(runtime.after(delay, () -> renew(request)));
        }
    }

    private void renew(LeaseRequest request) {
        Time start = node.now();
        long remaining = request.remaining();
        if (remaining <= 0) {
            return;
        }
        // Shorter than the lease, so that its loss can name the members that did not confirm.
        Duration timeout = Duration.ofNanos(Math.min(remaining, options.validity() / 2));
        runtime.call(
                table.put(key, table.claim(State.HELD, heldToken, 0, options), options.rule(), timeout),
                none -> {
                    request.renewed(start);
                    scheduleRenewal(request, start);
                },
                error -> {
                    request.renewalFailed(error);
                    renewAfter(request, Math.min(RETRY_NANOS, options.renewalInterval() / 4));
                });
    }

    /** Confirmed, so that a later {@code tryRun} on any member finds the lease free. A loss is reported without that wait. */
    private void release(LeaseRequest request) {
        holder = null;
        isBusy = true;
        timer.update(Disposables.disposed());
        ticket = queue.isEmpty() ? 0 : table.rivals(prefix, key).nextTicket();
        Claim claim = table.claim(queue.isEmpty() ? State.RELEASED : State.WAITING, heldToken, ticket, options);
        Consumer<@Nullable Object> released = result -> {
            isBusy = false;
            request.markReleased();
            advance();
        };
        boolean isLost = request.loss() != null;
        runtime.call(
                isLost ? table.put(key, claim) : table.put(key, claim, options.rule(), RELEASE_TIMEOUT),
                released,
                released);
    }

    private void write(State state) {
        call(table.put(key, table.claim(state, heldToken, ticket, options)).thenReturn(state), same -> advance());
    }

    private <T> void call(Mono<T> operation, Consumer<T> next) {
        isBusy = true;
        runtime.call(
                operation,
                result -> {
                    isBusy = false;
                    next.accept(Objects.requireNonNull(result));
                },
                this::failed);
    }

    private void failed(Throwable error) {
        boolean isFirst = failure == null;
        failure = error;
        ticket = 0;
        if (isFirst && queue.stream().anyMatch(request -> request.wait == null) && !runtime.isClosed()) {
            log.warn(
                    "{}: cannot compete for the {}, and keeps trying: {}",
                    node.logName(),
                    id,
                    Failures.describe(error, options.rule()));
        }
        refuse(List.copyOf(overdue), unavailable());
        Claim own = table.get(key);
        Mono<Void> withdrawn = own == null || own.state() == State.RELEASED
                ? Mono.empty()
                : table.put(key, table.claim(State.RELEASED, heldToken, 0, options));
        Consumer<@Nullable Object> retry =
                result -> timer.update(runtime.after(queue.isEmpty() ? 0 : RETRY_NANOS, () -> {
                    isBusy = false;
                    advance();
                }));
        runtime.call(withdrawn, retry, retry);
    }

    private void refuseIfHeld(List<LeaseRequest> asking, @Nullable Entry blocker) {
        if (blocker != null && blocker.isHeld() && !asking.isEmpty()) {
            refuse(asking, held(runtime.describeOwner(prefix, blocker)));
        }
    }

    private void refuse(List<LeaseRequest> requests, LeaseException reason) {
        for (LeaseRequest request : requests) {
            overdue.remove(request);
            if (queue.remove(request)) {
                request.refuse(reason);
            }
        }
    }

    private LeaseHeldException held(String member) {
        return new LeaseHeldException("The " + id + " is held by " + member);
    }

    private LeaseUnavailableException unavailable() {
        String reason = failure != null
                ? Failures.describe(failure, options.rule())
                : "an attempt to acquire or release it has not ended in time. Its member may be slow or have crashed";
        return new LeaseUnavailableException("Cannot tell whether the " + id + " is free: " + reason, failure);
    }

    /** May be called on any thread. */
    boolean holds() {
        LeaseRequest current = holder;
        return current != null && current.isHeld();
    }
}
