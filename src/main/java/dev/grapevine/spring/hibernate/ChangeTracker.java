package dev.grapevine.spring.hibernate;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.call.LocalHandlers;
import dev.grapevine.runtime.call.PeerConfirmer;
import dev.grapevine.spring.hibernate.SlotTable.Lock;
import dev.grapevine.spring.support.Waiter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

/**
 * Invalidates Hibernate's cache on all instances when a transaction on this instance changes the database.
 *
 * <p><b>Design.</b> Cached values never cross the network. Each instance hashes its cache keys to the slots of a {@link
 * SlotTable}, and serves a value only if its slot is unlocked and has not changed since the value was loaded. A
 * transaction takes two steps. Before the database commits, {@link #lock} sends its slots to the peers and waits for
 * them to confirm. Afterwards, {@link #commit} marks the slots as changed, publishes them as evictions of a {@link
 * SharedCache}, and unlocks them. The second step normally does not wait, since a peer that still has the lock reads
 * from the database.
 *
 * <p><b>Invariants.</b> These keep every instance from serving the old value once the database has committed:
 *
 * <ul>
 *   <li>The first step continues without a peer only if that peer holds no {@link ReadLease} from this instance. The
 *       peer must renew its lease before it uses its cache again. {@link CacheLease} answers the renewal with this
 *       instance's locks and its latest eviction, so the peer learns of the change from one or the other.
 *   <li>A slot is locked before the wait begins, and its eviction is published before it is unlocked. An answer to a
 *       renewal therefore cannot miss both.
 * </ul>
 *
 * <p>If a change was not locked before its commit, or its lock has expired, the second step locks it and waits. Other
 * instances can then serve the old value until that step returns. The guarantee also lapses if nothing waits, which is
 * the case with {@code grapevine.eviction-wait=0} and after the node has stopped, which in Spring follows the close of the
 * session factories.
 *
 * <p><b>Threads.</b> This class is thread-safe and has no mutex of its own. {@code SlotTable}, {@link WriterTable} and
 * {@link PeerConfirmer} each synchronize their state. Both steps run on the transaction's thread. Each wait blocks that
 * thread for at most twice the eviction wait, and holds no mutex. The scheduler sends an unlock that no later lock
 * message has carried. Evictions from peers arrive on the threads of {@link SharedCaches}.
 */
final class ChangeTracker {

    private static final Logger LOG = LoggerFactory.getLogger(ChangeTracker.class);

    /** Keeps the shared cache's log of evictions small. */
    private static final int SLOTS_PER_EVICTION = 16;

    /** Under load, the next commit's locks carry a release within this time, and it needs no message of its own. */
    private static final Duration RELEASE_DELAY = Duration.ofMillis(2);

    static final Context UNTIL_STOP = Context.of(LocalHandlers.NEEDED_UNTIL_STOP, true);

    final SlotTable slots;
    final WriterTable writers;
    final RequestService<LeaseMessage, LeaseMessage> service;
    final PeerConfirmer<LeaseMessage> confirmer;
    final Duration leaseLength;

    /** Commits then do not wait, as with 0, and this instance does not read from its cache. */
    final boolean hasNegativeWait;

    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final AtomicBoolean isReleasePlanned = new AtomicBoolean();
    private final AtomicBoolean owesRelease = new AtomicBoolean();
    private final Grapevine node;
    private final Duration wait;
    private final Scheduler scheduler;
    private final SharedCache<byte[]> shared;

    ChangeTracker(Grapevine node, SharedCaches caches, Duration wait, Duration replicaLag, Scheduler scheduler) {
        this.node = node;
        this.hasNegativeWait = wait.isNegative();
        this.wait = hasNegativeWait ? Duration.ZERO : wait;
        this.scheduler = scheduler;
        this.leaseLength = this.wait.isZero() ? ReadLease.LENGTH : wait;
        this.slots = new SlotTable(replicaLag, scheduler.now(TimeUnit.NANOSECONDS));
        this.writers = new WriterTable(slots);
        this.service = node.service("grapevine.hibernate.leases", LeaseMessage.CODEC, LeaseMessage.CODEC);
        this.confirmer =
                new PeerConfirmer<>(service, this::locksOnly, node::self, node::maxLinks, leaseLength, scheduler);
        this.shared = caches.registerTracked(
                "grapevine.hibernate", Codecs.byteArray(), this::received, () -> slots.clear(nanos()));
    }

    long nanos() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    long wallMillis() {
        return scheduler.now(TimeUnit.MILLISECONDS);
    }

    long now() {
        return slots.timestamp(nanos());
    }

    private LeaseMessage locksOnly() {
        return new LeaseMessage(0, slots.ownLocks(nanos()), List.of(), "", List.of());
    }

    /** Locks slots, and returns when no instance serves them. */
    Lock lock(Collection<Integer> changed) {
        Lock lock = slots.lock(changed, nanos());
        await(sendLocks());
        return lock;
    }

    Mono<Void> sendLocks() {
        return Mono.defer(() -> {
                    owesRelease.set(false);
                    return wait.isZero() ? Mono.empty() : confirmer.confirm(wait, writers::hasLeft);
                })
                .contextWrite(UNTIL_STOP);
    }

    /** Announces changes that may have been committed. It waits only if the lock does not cover them. */
    void commit(@Nullable Lock lock, Collection<Integer> changed, List<CacheEntry> written) {
        publish(changed, written);
        if (lock == null || !unlock(lock) || !lock.slots().containsAll(changed)) {
            unlock(lock(changed));
        }
    }

    private boolean unlock(Lock lock) {
        boolean wasHeld = slots.unlock(lock);
        owesRelease.set(true);
        if (!isReleasePlanned.getAndSet(true)) {
            Mono.delay(RELEASE_DELAY, scheduler)
                    .doOnNext(due -> isReleasePlanned.set(false))
                    .filter(due -> owesRelease.get())
                    .flatMap(due -> sendLocks())
                    .onErrorComplete(RejectedExecutionException.class) // the application has stopped
                    .subscribe();
        }
        return wasHeld;
    }

    /** Calls {@link SlotTable#stamp} on all instances, without waiting for the others. */
    void publish(Collection<Integer> changed, List<CacheEntry> written) {
        slots.stamp(changed, written, nanos());
        List<Integer> all = List.copyOf(changed);
        for (int from = 0; from < all.size(); from += SLOTS_PER_EVICTION) {
            List<Integer> part = all.subList(from, Math.min(all.size(), from + SLOTS_PER_EVICTION));
            ByteBuffer out = ByteBuffer.allocate(Integer.BYTES * part.size());
            part.forEach(out::putInt);
            shared.evictElsewhere(out.array());
        }
    }

    /** Also waits on an interrupted thread and a detached node, since tasks and destroy methods commit during a shutdown. */
    private void await(Mono<Void> confirmation) {
        if (node.currentState() == JoinState.STOPPED) {
            if (!hasWarned.getAndSet(true)) {
                LOG.warn("A transaction has changed cached data after Grapevine was stopped. Other instances may read"
                        + " the old state until its time to live ends. Stop the node only by closing the application");
            }
        } else if (!wait.isZero()) {
            boolean isInterrupted = Thread.interrupted();
            Waiter.awaitAtMost(confirmation, wait.multipliedBy(2));
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Announces a change whose transaction Hibernate does not see, such as one in JDBC. */
    void publishAndAwait(List<Integer> changed) {
        if (joinSpringTransaction(changed)) {
            publish(changed, List.of());
        } else {
            commit(null, changed, List.of());
        }
    }

    /** Adds changes to the transaction that Spring manages on this thread, and returns whether there is one. */
    boolean joinSpringTransaction(List<Integer> changed) {
        if (!TransactionSynchronizationManager.isSynchronizationActive()) {
            return false;
        }
        for (TransactionSynchronization registered : TransactionSynchronizationManager.getSynchronizations()) {
            if (registered instanceof SpringCommit commit && commit.tracker == this) {
                commit.changed.addAll(changed);
                return true;
            }
        }
        TransactionSynchronizationManager.registerSynchronization(
                new SpringCommit(this, new TreeSet<>(changed), new AtomicReference<>()));
        return true;
    }

    private record SpringCommit(ChangeTracker tracker, SortedSet<Integer> changed, AtomicReference<@Nullable Lock> lock)
            implements TransactionSynchronization {
        @Override
        public void beforeCommit(boolean readOnly) {
            lock.set(tracker.lock(changed));
        }

        @Override
        public void afterCompletion(int status) {
            tracker.commit(lock.get(), changed, List.of());
        }
    }

    private void received(byte[] key) {
        ByteBuffer in = ByteBuffer.wrap(key);
        slots.stamp(
                Stream.generate(in::getInt).limit(key.length / Integer.BYTES).toList(), List.of(), nanos());
    }

    void close() {
        shared.close();
    }
}
