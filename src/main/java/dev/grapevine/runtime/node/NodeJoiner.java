package dev.grapevine.runtime.node;

import dev.grapevine.membership.Member;
import dev.grapevine.observe.NodeState;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.lease.LeaseRuntime;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Joins and leaves the cluster, and updates the local member's metadata, by sending commands to the core. */
public final class JoinLeaveCoordinator {

    private final NodeComponents node;
    private final NodeStatus status;
    private final LocalMember self;
    private final LeaseRuntime leases;

    public JoinLeaveCoordinator(NodeComponents node, LeaseRuntime leases) {
        this.leases = leases;
        this.node = node;
        this.status = node.status();
        this.self = node.self();
    }

    public Mono<Void> join() {
        return status.onEventLoop(bound -> joinNow());
    }

    private Mono<Void> joinNow() {
        if (status.isStopRequested()) {
            return Mono.error(StoppedErrors.create());
        }
        switch (status.state()) {
            case BOUND -> {
                if (!node.commands()
                        .accept(new Input.Join(
                                List.of(), node.hasSeeds(), node.config().expectedMembers()))) {
                    return Mono.error(StoppedErrors.create());
                }
                status.becomeJoined();
                node.handshake().setOpen(true);
                return Mono.empty();
            }
            case JOINED -> {
                return Mono.empty();
            }
            default -> {
                return Mono.error(
                        new IllegalStateException("Cannot join: the node has left its cluster. Build a new node"));
            }
        }
    }

    public Mono<Void> leave() {
        return Mono.defer(() -> status.bound() == null ? Mono.<Void>empty() : status.onEventLoop(bound -> leaveNow()))
                .onErrorComplete(error -> status.state() == NodeState.STOPPED);
    }

    /** Announces the leave; completes when it is confirmed or has timed out. Runs on the event loop. */
    Mono<Void> leaveNow() {
        if (status.state() == NodeState.JOINED) {
            status.becomeLeft();
            leases.leave();
            node.commands().accept(new Input.Leave()); // if the loop has ended, the Mono below has completed
        }
        return status.state() == NodeState.LEFT ? node.views().left() : Mono.empty();
    }

    /**
     * Refuses further writes, which no peer would receive, and hands over those made since the leave. Always completes,
     * because the core either answers or ends. Runs on the event loop during stop.
     */
    Mono<Void> handOver() {
        if (status.state() != NodeState.LEFT) {
            return Mono.empty();
        }
        node.ingress().endWrites();
        Mono<Long> begin = Mono.fromRunnable(() -> node.commands().accept(new Input.HandOver()));
        return Flux.merge(node.views().handedOver().take(1), begin) // subscribe first: the answer may be synchronous
                .doOnNext(left -> node.log().leftBehind(left, node.storage().isStoring()))
                .then();
    }

    /** Refuses further messages and repeats the final digest, without which peers would report a gap. On the event loop. */
    void endPublishing() {
        node.ingress().endPublishing();
        if (status.state() == NodeState.LEFT) {
            node.commands().accept(new Input.EndPublishing());
        }
    }

    public Mono<Void> updateMetadata(Map<String, String> metadata) {
        Member.checkMetadata(metadata);
        TreeMap<String, String> copy = new TreeMap<>(metadata);
        return Mono.defer(() -> status.beforeBound(() -> self.initialMetadata(copy))
                ? Mono.empty()
                : status.onEventLoop(bound -> updateMetadataNow(copy)));
    }

    private Mono<Void> updateMetadataNow(Map<String, String> metadata) {
        if (status.state() == NodeState.LEFT || status.isStopRequested()) {
            return Mono.error(new IllegalStateException("Cannot update the metadata: the node has left its cluster"));
        }
        node.handshake().updateSelf(self.updateMetadata(metadata));
        node.commands().accept(new Input.UpdateMetadata(metadata));
        return Mono.empty();
    }
}
