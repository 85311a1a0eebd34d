package dev.grapevine.runtime.node;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.runtime.call.JobStore;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.store.StoreView;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Keeps the enqueued jobs in a store of the node, which replicates, repairs, persists and hands it over like a map. */
final class ReplicatedJobStore implements JobStore {

    /** Long enough for a frozen peer to be declared dead. */
    private static final Duration COPY_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration AGREEMENT_TIMEOUT = Duration.ofSeconds(3);

    private final NodeComponents node;
    private final Scheduler eventLoop;
    private final StoreView view;

    private List<Member> members = List.of();
    private Set<Origin> origins = Set.of();

    ReplicatedJobStore(NodeComponents node, Scheduler eventLoop) {
        this.node = node;
        this.eventLoop = eventLoop;
        this.view = node.views().stores().of(JobFormat.STORE);
    }

    @Override
    public SortedTree<Siblings> entries() {
        return view.entries();
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the list is replaced when it changes
    public JobCore.Context context() {
        List<Member> current = node.views().members().members();
        if (current != members) {
            members = current;
            origins = current.stream().map(Member::origin).collect(Collectors.toCollection(LinkedHashSet::new));
        }
        QuorumView quorum = node.views().quorum();
        return new JobCore.Context(
                origins,
                node.views().members()::hasLeft,
                node.views().currentFilling().isReady(),
                node.status().isLeaving(),
                node.storage().isStoring(),
                node.config().expectedMembers() > 0 && !quorum.isMajority(origins.size(), origins.size()),
                quorum.absence().mayBeStale());
    }

    @Override
    public Flux<?> changes() {
        Scheduler inStep = Schedulers.immediate();
        NodeViews views = node.views();
        return Flux.merge(
                view.versions(inStep),
                views.members().views(inStep),
                views.filling(inStep),
                views.joinStates(inStep),
                views.quorum().absences(inStep));
    }

    @Override
    public void write(List<Input.Write> writes) {
        node.commands().accept(new Input.Writes(JobFormat.STORE, writes));
    }

    @Override
    public Mono<Void> copied() {
        return await(What.WRITTEN, 2, COPY_TIMEOUT);
    }

    @Override
    public Mono<Void> agreed() {
        return await(What.CONVERGED, Integer.MAX_VALUE, AGREEMENT_TIMEOUT);
    }

    private Mono<Void> await(What condition, int most, Duration timeout) {
        // A member that has left is not among the present ones, but still holds a copy.
        Mono<Void> replicated = node.views()
                .confirmations()
                .await(
                        JobFormat.STORE,
                        present -> Math.min(most, present + (node.status().isLeaving() ? 1 : 0)),
                        timeout,
                        condition);
        return Mono.whenDelayError(node.storage().written(timeout, eventLoop), replicated);
    }

    @Override
    public int maxEntryBytes() {
        return node.config().settings().antiEntropy().maxEntryBytes();
    }
}
