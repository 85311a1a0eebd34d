package dev.grapevine.runtime.node;

import dev.grapevine.codec.Codec;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.NodeState;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.topic.Topic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A node of the cluster: binds, joins, leaves and stops, and opens topics and maps. The public door in front of it is
 * {@code dev.grapevine.Grapevine}.
 */
public final class Node {

    private final NodeComponents parts;
    private final NodeStatus status;
    private final LocalMember self;
    private final JoinLeaveCoordinator participation;
    private final NodeShutdown end;
    private final NodeBinder binding;
    private final DataTypeFactory data;

    /**
     * A node that does nothing yet.
     *
     * @param config what it is built from
     */
    public Node(NodeConfig config) {
        this.parts = NodeComponents.of(config);
        this.status = new NodeStatus(config.environment().lifecycle());
        this.self = new LocalMember(config);
        this.participation = new JoinLeaveCoordinator(parts, status, self);
        this.end = new NodeShutdown(parts, status, participation);
        this.binding = new NodeBinder(parts, status, self, end::failed);
        this.data = new DataTypeFactory(parts, status, self);
    }

    /**
     * The cluster's name.
     *
     * @return the name
     */
    public String cluster() {
        return parts.config().cluster();
    }

    /**
     * Where the node stands.
     *
     * @return the state
     */
    public NodeState state() {
        return status.state();
    }

    /**
     * Holds the port and starts the pipeline.
     *
     * @return completes when the port is held
     */
    public Mono<Void> bind() {
        return binding.bind();
    }

    /**
     * Announces the node and seeks the seeds.
     *
     * @return completes when the node takes part
     */
    public Mono<Void> join() {
        return participation.join();
    }

    /**
     * Waits until the node holds what its peers hold.
     *
     * @return see {@code Grapevine.ready()}
     */
    public Mono<Void> ready() {
        return parts.views()
                .filling(parts.config().environment().lifecycle())
                .filter(Filling::isReady)
                .next()
                .switchIfEmpty(Mono.error(StoppedErrors::create))
                .then();
    }

    /**
     * How far the node has been filled with what its peers hold.
     *
     * @return the latest progress
     */
    public Filling currentFilling() {
        return parts.views().currentFilling();
    }

    /**
     * Announces that the node goes.
     *
     * @return completes when that is confirmed, or waiting for it has ended
     */
    public Mono<Void> leave() {
        return participation.leave();
    }

    /**
     * Leaves if need be and gives everything back.
     *
     * @return completes when that is done
     */
    public Mono<Void> stop() {
        return end.stop();
    }

    /**
     * This member.
     *
     * @return this member
     * @throws IllegalStateException before it is bound
     */
    public Member self() {
        return self.member();
    }

    /**
     * Gives this member other labels.
     *
     * @param labels the labels
     * @return completes when this member has them
     * @throws IllegalArgumentException if a limit is exceeded
     */
    public Mono<Void> updateMetadata(Map<String, String> labels) {
        return participation.updateMetadata(labels);
    }

    /**
     * The members in the view.
     *
     * @return an immutable list in the order of the origins
     */
    public List<Member> members() {
        return parts.views().members().members();
    }

    /**
     * Whether others were found.
     *
     * @return the state now and each change
     */
    public Flux<JoinState> joinState() {
        return parts.views().joinStates(delivery());
    }

    /**
     * How healthy this node is.
     *
     * @return the health now and each change
     */
    public Flux<NodeHealth> health() {
        return parts.views().health(delivery());
    }

    /**
     * The pace of gossip and why.
     *
     * @return the latest decision and each change
     */
    public Flux<Tuning> tuning() {
        return parts.views().tuning(delivery());
    }

    /**
     * What comparing maps with peers shows.
     *
     * @return each comparison from now on
     */
    public Flux<Comparison> comparisons() {
        return parts.views().comparisons().all(delivery());
    }

    /**
     * What comparing maps with peers has shown.
     *
     * @return the latest of each map and present peer
     */
    public List<Comparison> latestComparisons() {
        Set<Origin> present =
                parts.views().members().members().stream().map(Member::origin).collect(Collectors.toSet());
        return parts.views().comparisons().latest(present::contains);
    }

    /**
     * How the links are secured.
     *
     * @return the latest; empty without TLS
     */
    public Optional<TlsStatus> currentTls() {
        return parts.views().currentTls();
    }

    /**
     * Whether a majority of the expected members is present.
     *
     * @return how that stands and each change
     */
    public Flux<Quorum> quorum() {
        return parts.views().quorum().changes(delivery());
    }

    /**
     * Whether a majority of the expected members is present now.
     *
     * @return the latest
     */
    public Quorum currentQuorum() {
        return parts.views().quorum().current();
    }

    /**
     * How healthy this node is now.
     *
     * @return the latest health
     */
    public NodeHealth currentHealth() {
        return parts.views().currentHealth();
    }

    /**
     * Whether others were found, now.
     *
     * @return the state; empty before the node is bound
     */
    public Optional<JoinState> currentJoinState() {
        return parts.views().currentJoinState();
    }

    /**
     * The view as a whole, whenever it changes.
     *
     * @return see {@code Grapevine.views()}
     */
    public Flux<List<Member>> views() {
        return parts.views().members().views(delivery());
    }

    /**
     * The view and its changes.
     *
     * @return see {@code Grapevine.membership()}
     */
    public Flux<MembershipEvent> membership() {
        return parts.views().members().events(delivery());
    }

    /**
     * Opens a topic.
     *
     * @param name its name
     * @param codec how values become bytes
     * @param isCausal whether its messages come in causal order
     * @param <T> type of the values
     * @return see {@code Grapevine.topic}
     */
    public <T> Topic<T> topic(String name, Codec<T> codec, boolean isCausal) {
        return parts.catalogue().topic(name, codec, isCausal);
    }

    /**
     * The replicated data of this node.
     *
     * @return what opens it
     */
    public DataTypeFactory data() {
        return data;
    }

    private Scheduler delivery() {
        return parts.config().environment().delivery();
    }
}
