package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.PresenceIndex;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.stores.replica.VoterSet;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.storage.NodeStorage;
import dev.grapevine.runtime.store.ConfirmationTracker;
import dev.grapevine.runtime.store.HostNode;
import dev.grapevine.runtime.store.StoreView;
import dev.grapevine.runtime.support.LatestValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * The store of enqueued jobs, which the node replicates, repairs, persists and hands over like a map, and the waits for
 * its other replicas. Confined to the event loop, unless noted.
 */
public final class JobStore {

    /** An attempt that has been at its worker since a wall-clock time in milliseconds. */
    record LongRun(Member worker, int attempt, long since) {}

    /** Long enough for a frozen peer to be declared dead. */
    private static final Duration COPY_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration AGREEMENT_TIMEOUT = Duration.ofSeconds(3);

    /** After this time, an agreement on the order does without one member, even if no link has failed its pings yet. */
    private static final long PATIENCE_NANOS = 150_000_000L;

    /** How long the following agreements then do so from their start. */
    private static final long IMPATIENT_NANOS = 5_000_000_000L;

    /** The prefix of the counts of running jobs. {@link DiskConfirmer} uses the next two. */
    private static final Bytes RUNNING = Bytes.wrap(new byte[] {0});

    private static final Bytes LONG_RUNS = Bytes.wrap(new byte[] {3});
    private static final Pattern LONG_RUN = Pattern.compile("(\\d{1,19})/(\\d{1,9})");

    final HostNode node;
    final Origin self;
    final Scheduler eventLoop;
    final DiskConfirmer disks;

    private final NodeStorage storage;
    private final LatestValue<InitialSync> initialSync;
    private final LatestValue<JoinState> joinState;
    private final Supplier<OptionalInt> badLinks;
    private final StoreView view;
    private final StoreView workers;
    private final PresenceIndex<String> running;
    private final PresenceIndex<String> longRuns;

    private List<Member> members = List.of();
    private Set<Origin> origins = Set.of();
    private long impatientUntil;

    public JobStore(
            HostNode node,
            Origin self,
            Scheduler eventLoop,
            NodeStorage storage,
            LatestValue<InitialSync> initialSync,
            LatestValue<JoinState> joinState,
            Supplier<OptionalInt> badLinks) {
        this.node = node;
        this.self = self;
        this.storage = storage;
        this.initialSync = initialSync;
        this.joinState = joinState;
        this.badLinks = badLinks;
        this.eventLoop = eventLoop;
        this.impatientUntil = now();
        this.view = node.stores().of(JobFormat.STORE);
        this.disks = new DiskConfirmer(node, storage, self, eventLoop);
        this.workers = node.stores().of(JobFormat.WORKERS);
        this.running = new PresenceIndex<>(JobFormat.WORKERS, RUNNING, self, Bytes::utf8);
        this.longRuns = new PresenceIndex<>(JobFormat.WORKERS, LONG_RUNS, self, Bytes::utf8);
    }

    /** Thread-safe. */
    SortedTree<Siblings> entries() {
        return view.entries();
    }

    @SuppressWarnings("ReferenceEquality") // the list is replaced when it changes
    JobCore.Context context() {
        List<Member> current = node.membership().members();
        if (current != members) {
            members = current;
            origins = current.stream().map(Member::origin).collect(Collectors.toCollection(LinkedHashSet::new));
        }
        QuorumView quorum = node.quorum();
        return new JobCore.Context(
                origins,
                node.membership()::hasLeft,
                initialSync.get().isReady(),
                node.isLeaving(),
                storage.isStoring(),
                node.expectedMembers() > 1 && !quorum.isMajority(origins.size(), origins.size()),
                quorum.absence().mayBeStale());
    }

    /** Signals, possibly within a step, that the context may have changed. */
    Flux<?> contextChanges() {
        Scheduler inStep = Schedulers.immediate();
        return Flux.merge(
                node.membership().views(inStep),
                initialSync.changes(inStep),
                joinState.changes(inStep),
                node.quorum().absences(inStep));
    }

    /** Completes when a second member, if there is one, has all writes so far, and they are stored as the policy demands. */
    Mono<Void> copied() {
        Mono<Void> copied = disks.refusingAfterFailure(
                node.confirmations().await(JobFormat.STORE, upTo(2), COPY_TIMEOUT, What.WRITTEN));
        if (storage.syncsOnRequest()) {
            return copied;
        }
        // Under the sync policy ALWAYS, no copy makes up for a failed disk, so its error does not wait for one.
        return Mono.when(storage.written(COPY_TIMEOUT, eventLoop), copied).then(Mono.defer(disks::confirm));
    }

    /** Throws if keyed jobs cannot be ordered for lack of links. Thread-safe. */
    void checkLinks() {
        if (VoterSet.majorityOf(node.membership().members().size()) - 1
                > node.maxLinks().getAsInt()) {
            throw new IllegalStateException("Cannot order jobs with a key. " + ConfirmationTracker.TOO_MANY_LINKS);
        }
    }

    /** Publishes {@link JobCore#running} and {@link JobCore#longRuns}. Must not be called within a step. */
    void publishRunning(Map<String, Long> counts, Map<String, Long> starts) {
        running.publish(counts, node.commands()::accept);
        longRuns.publish(starts, node.commands()::accept);
    }

    /** Returns the long runs of the present members, by the job's serial. Thread-safe. */
    Map<Long, LongRun> longRuns() {
        Map<Origin, Member> present = new HashMap<>();
        node.membership().members().forEach(member -> present.put(member.origin(), member));
        Map<Long, LongRun> runs = new HashMap<>();
        for (PresenceIndex.Count run : longRuns.counts(workers.entries())) {
            Member worker = present.get(run.member());
            Matcher item = LONG_RUN.matcher(run.item());
            if (worker != null && item.matches()) {
                runs.put(
                        Long.parseUnsignedLong(item.group(1)),
                        new LongRun(worker, Integer.parseInt(item.group(2)), run.value()));
            }
        }
        return runs;
    }

    /** Emits how many jobs all workers run, by queue, and then each change. */
    Flux<Map<String, Long>> running() {
        return workers.versions(Schedulers.immediate()).map(running::sums).distinctUntilChanged();
    }

    /** Completes as described at {@link dev.grapevine.protocol.jobs.JobEffects#afterAgreement}, or fails after that time. */
    Mono<Void> agreed() {
        return await(What.CONVERGED, upTo(Integer.MAX_VALUE), AGREEMENT_TIMEOUT, AGREEMENT_TIMEOUT);
    }

    /** See {@link dev.grapevine.protocol.jobs.JobEffects#afterQuorum}. Emits whether a member may have been left out. */
    Mono<Boolean> agreedByQuorum() {
        if (badLinks.get().isEmpty() || node.isLeaving()) {
            return agreed().thenReturn(false);
        }

        AtomicBoolean isPartial = new AtomicBoolean();
        long start = now();
        IntUnaryOperator quorum = all -> {
            if (now() - start >= PATIENCE_NANOS) {
                impatientUntil = now() + IMPATIENT_NANOS;
            }
            int needed = Math.max(VoterSet.majorityOf(all), all - slowMembers());
            isPartial.compareAndSet(false, needed < all);
            return needed;
        };
        // On a bad link, the query for the peers' writes could overtake this member's own.
        Mono<Void> written =
                slowMembers() == 0 ? Mono.empty() : await(What.APPLIED, quorum, COPY_TIMEOUT, AGREEMENT_TIMEOUT);
        return written.then(await(What.CONVERGED, quorum, COPY_TIMEOUT, AGREEMENT_TIMEOUT))
                .onErrorComplete()
                // A member that was removed may be alive, and one that has left can still enqueue.
                .then(Mono.fromSupplier(() -> isPartial.get()
                        || node.quorum().absence().voters() > 0
                        || node.membership().hasDrainingPeer()));
    }

    private int slowMembers() {
        return Math.max(badLinks.get().orElse(0), impatientUntil - now() > 0 ? 1 : 0);
    }

    private long now() {
        return node.environment().nanos().getAsLong();
    }

    private IntUnaryOperator upTo(int most) {
        // A member that has left is not among the present ones, but still holds a copy.
        return present -> Math.min(most, present + (node.isLeaving() ? 1 : 0));
    }

    private Mono<Void> await(What condition, IntUnaryOperator needed, Duration timeout, Duration diskTimeout) {
        Mono<Void> replicated = node.confirmations().await(JobFormat.STORE, needed, timeout, condition);
        return Mono.whenDelayError(storage.written(diskTimeout, eventLoop), replicated);
    }

    /** Returns the limit for the key and value of an entry. Thread-safe. */
    int maxEntryBytes() {
        return node.settings().antiEntropy().maxEntryBytes();
    }
}
