package dev.grapevine.runtime.node;

import dev.grapevine.membership.Member;
import dev.grapevine.observe.NodeState;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A bound node's part in its cluster: it joins, says what it is called, and leaves. */
public final class JoinLeaveCoordinator {

    private final NodeComponents parts;
    private final NodeStatus status;
    private final LocalMember self;

    public JoinLeaveCoordinator(NodeComponents parts) {
        this.parts = parts;
        this.status = parts.status();
        this.self = parts.self();
    }

    public Mono<Void> join() {
        return status.onNodeThread(bound -> joinNow());
    }

    private Mono<Void> joinNow() {
        if (status.isStopRequested()) {
            return Mono.error(StoppedErrors.create());
        }
        switch (status.state()) {
            case BOUND -> {
                if (!parts.commands()
                        .accept(new Input.Join(
                                List.of(), parts.hasSeeds(), parts.config().expectedMembers()))) {
                    return Mono.error(StoppedErrors.create());
                }
                status.becomeJoined();
                parts.handshake().setOpen(true);
                return Mono.empty();
            }
            case JOINED -> {
                return Mono.empty();
            }
            default -> {
                return Mono.error(new IllegalStateException("The node has left its cluster"));
            }
        }
    }

    public Mono<Void> leave() {
        return Mono.defer(() -> status.bound() == null ? Mono.<Void>empty() : status.onNodeThread(bound -> leaveNow()))
                .onErrorComplete(error -> status.state() == NodeState.STOPPED);
    }

    /** On the node's thread: announces that it goes; completes when that is confirmed or waiting for it has ended. */
    Mono<Void> leaveNow() {
        if (status.state() == NodeState.JOINED) {
            status.becomeLeft();
            parts.commands().accept(new Input.Leave()); // if the pipeline has ended, so has the wait below
        }
        return status.state() == NodeState.LEFT ? parts.views().left() : Mono.empty();
    }

    /**
     * On the node's thread, when the node has left and stops: hands over what was written since, and refuses further writes,
     * of which nobody would hear. Completes when that is over; the pipeline answers always, or ends.
     */
    Mono<Void> handOver() {
        if (status.state() != NodeState.LEFT) {
            return Mono.empty();
        }
        parts.ingress().endWrites();
        Mono<Long> begin = Mono.fromRunnable(() -> parts.commands().accept(new Input.HandOver()));
        return Flux.merge(parts.views().handedOver().take(1), begin) // in this order: the answer may come at once
                .doOnNext(parts.log()::leftBehind)
                .then();
    }

    /** Refuses further messages and repeats the final digest, without which peers would report a gap. On the event loop. */
    void endPublishing() {
        parts.ingress().endPublishing();
        if (status.state() == NodeState.LEFT) {
            parts.commands().accept(new Input.EndPublishing());
        }
    }

    public Mono<Void> updateMetadata(Map<String, String> labels) {
        Member.checkMetadata(labels);
        TreeMap<String, String> copy = new TreeMap<>(labels);
        return Mono.defer(() -> status.beforeBound(() -> self.firstLabels(copy))
                ? Mono.empty()
                : status.onNodeThread(bound -> relabel(copy)));
    }

    private Mono<Void> relabel(Map<String, String> labels) {
        if (status.state() == NodeState.LEFT || status.isStopRequested()) {
            return Mono.error(new IllegalStateException("The node has left its cluster"));
        }
        parts.handshake().describe(self.relabel(labels));
        parts.commands().accept(new Input.UpdateMetadata(labels));
        return Mono.empty();
    }
}
