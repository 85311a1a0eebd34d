package dev.grapevine.runtime.node;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.leases.ClaimKey;
import dev.grapevine.protocol.leases.ContentionDelay;
import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.protocol.leases.LeaseEffect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.writes.WriteTrees;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.lease.LeaseNode;
import dev.grapevine.runtime.store.ConfirmationTracker;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Presents a node's components to its leases. */
public record LeaseNodeAdapter(
        NodeComponents node, DataTypeFactory dataTypes, Supplier<Mono<Void>> readiness, Executor signals)
        implements LeaseNode {

    public LeaseNodeAdapter(NodeComponents node, DataTypeFactory dataTypes, Supplier<Mono<Void>> readiness) {
        this(node, dataTypes, readiness, new TaskDispatcher(node.calls().threads(), Integer.MAX_VALUE));
    }

    @Override
    public SortedTree<Siblings> claims() {
        return node.views().stores().of(LeaseCore.STORE).entries();
    }

    @Override
    public Flux<?> claimChanges() {
        return node.views().stores().of(LeaseCore.STORE).versions(Schedulers.immediate());
    }

    @Override
    public void writeClaims(List<Input.Write> writes) {
        if (node.ingress().acceptsWrites()) {
            node.commands().accept(new Input.Writes(LeaseCore.STORE, writes));
        }
    }

    @Override
    public Mono<Void> confirmClaims(LeaseEffect.Confirm confirm) {
        ConfirmationTracker tracker = node.views().confirmations();
        Duration timeout = Duration.ofNanos(confirm.timeout());
        What what = confirm.reads() ? What.WRITTEN_THEN_READ : What.WRITTEN;
        return switch (confirm.quorum()) {
            case MAJORITY -> tracker.await(LeaseCore.STORE, Replicas.majority(), timeout, what);
            case ALL -> tracker.await(LeaseCore.STORE, Replicas.all(), timeout, what);
            case HALF -> tracker.await(LeaseCore.STORE, present -> (present + 1) / 2, timeout, what);
        };
    }

    @Override
    public <V> ReplicatedMap<String, V> map(String name, Codec<V> values, MapOptions<V> options) {
        return dataTypes.map(name, Codecs.utf8(), values, options);
    }

    @Override
    public void corked(Runnable steps) {
        Objects.requireNonNull(node.status().bound()).links().corked(steps);
    }

    @Override
    public boolean exceedsMaxLinks() {
        return members().size() - 1 > node.views().maxLinks();
    }

    @Override
    public @Nullable Duration contentionDelay() {
        if (!node.views().isPartial()) {
            return null;
        }
        NodeSettings settings = node.config().settings();
        return Duration.ofNanos(ContentionDelay.of(
                ClaimKey.ownerOf(self().origin()),
                members().size(),
                WriteTrees.areUsed(settings.rumors(), settings.tuning().bytesPerSecond())));
    }

    @Override
    public Member self() {
        return node.self().member();
    }

    @Override
    public List<Member> members() {
        return node.views().members().members();
    }

    @Override
    public Mono<Void> ready() {
        return readiness.get();
    }

    @Override
    public @Nullable Scheduler eventLoop() {
        BoundResources bound = node.status().bound();
        return bound == null ? null : bound.scheduler();
    }

    @Override
    public Scheduler threads() {
        return node.calls().threads();
    }

    @Override
    public Lifecycle lifecycle() {
        return node.status().lifecycle();
    }

    @Override
    public int expectedMembers() {
        return node.config().expectedMembers();
    }

    @Override
    public String explainNoMajority() {
        return node.views().quorum().explainNoMajority(members().size());
    }

    @Override
    public Time now() {
        return node.config().environment().now();
    }

    @Override
    public String logName() {
        return node.log().node();
    }
}
