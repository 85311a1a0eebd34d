package dev.grapevine.runtime.node;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.link.SeedCoverage;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Mono;

/** Joins the cluster, and updates the local member's metadata, by sending commands to the core. */
public final class NodeJoiner {

    private final NodeComponents node;
    private final NodeStatus status;
    private final LocalMember self;
    private volatile boolean isJoinDue;

    public NodeJoiner(NodeComponents node) {
        this.node = node;
        this.status = node.status();
        this.self = node.self();
        node.ingress().onEarlyJoin(this::joinEarly);
        if (mayHaveCluster()) {
            node.ingress().expectInitialSync();
        }
    }

    private void joinEarly() {
        if (isJoinDue || status.isLeaving()) {
            return;
        }
        holdWrites();
        try {
            Objects.requireNonNull(status.bound()).scheduler().schedule(this::enter);
        } catch (RejectedExecutionException hasStopped) {
            throw StoppedErrors.create();
        }
    }

    /** Makes removals and updates wait for the initial sync, once the join no longer depends on their callers. */
    public void holdWrites() {
        isJoinDue = true;
        if (mayHaveCluster()) {
            node.ingress().beginInitialSync();
        }
    }

    /** See {@code Grapevine.retireAbsentMembers}. */
    public Mono<Integer> retireAbsentMembers() {
        AtomicInteger retired = new AtomicInteger();
        Mono<Void> command = Mono.create(sink -> {
            Input input = new Input.RetireAbsent(count -> {
                retired.set(count);
                sink.success();
            });
            if (!node.commands().accept(input)) {
                sink.error(StoppedErrors.create());
            }
        });
        return status.onEventLoop(bound -> command).then(Mono.fromSupplier(retired::get));
    }

    /** See {@code GrapevineBuilder.retireAbsentMembers}. */
    public Mono<Void> retireAbsentMembersWhenReady(Mono<Void> ready) {
        QuorumView quorum = node.views().quorum();
        quorum.track();
        return status.joined()
                .then(ready)
                .then(Mono.defer(() -> quorum.current().isMajority() ? Mono.just(0) : retireAbsentMembers()))
                .onErrorComplete(IllegalStateException.class) // it has stopped
                .doOnNext(retired -> node.log().retiredAtStart(retired))
                .then();
    }

    public Mono<Void> join() {
        return status.onEventLoop(bound -> joinNow());
    }

    /** Returns false if the core has stopped. */
    private boolean enter() {
        if (status.lifecycle().enter(Phase.JOINED)) {
            holdWrites();
            int expected = node.config().expectedMembers();
            if (!node.commands().accept(new Input.Join(List.of(), node.hasSeeds(), expected, possiblePeers()))) {
                return false;
            }
            status.beginSearch();
            node.handshake().setOpen(true);
        }
        return true;
    }

    private boolean mayHaveCluster() {
        return node.hasSeeds() || node.config().expectedMembers() > 1;
    }

    private int possiblePeers() {
        boolean findsAll = node.config().seedRegistry() != null
                || (Objects.requireNonNull(status.bound()).transport() instanceof SeedCoverage coverage
                        && coverage.areSeedsExhaustive());
        int expected = Math.max(0, node.config().expectedMembers() - 1);
        return findsAll ? 0 : node.hasSeeds() ? Integer.MAX_VALUE : expected;
    }

    private Mono<Void> joinNow() {
        if (!enter()) {
            return Mono.error(StoppedErrors.create());
        }
        return status.isLeaving()
                ? Mono.error(new IllegalStateException(
                        "Cannot join: the node has left its cluster or is stopped. Build a new node"))
                : Mono.empty();
    }

    public Mono<Void> updateMetadata(Map<String, String> metadata) {
        Member.checkMetadata(metadata);
        TreeMap<String, String> copy = new TreeMap<>(metadata);
        return Mono.defer(() -> status.beforeBound(() -> self.initialMetadata(copy))
                ? Mono.empty()
                : status.onEventLoop(bound -> updateMetadataNow(copy)));
    }

    private Mono<Void> updateMetadataNow(Map<String, String> metadata) {
        if (status.isLeaving()) {
            return Mono.error(new IllegalStateException("Cannot update the metadata: the node has left its cluster"));
        }
        node.handshake().updateSelf(self.updateMetadata(metadata));
        node.commands().accept(new Input.UpdateMetadata(metadata));
        return Mono.empty();
    }
}
