package dev.grapevine.runtime.node;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.lease.LeaseNode;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Presents a node's components to its leases. */
public record LeaseNodeAdapter(NodeComponents node, DataTypeFactory dataTypes, Supplier<Mono<Void>> readiness)
        implements LeaseNode {

    @Override
    public <V> ReplicatedMap<String, V> map(String name, Codec<V> values, MapOptions<V> options) {
        return dataTypes.map(name, Codecs.utf8(), values, options);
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
    public Time now() {
        return node.config().environment().now();
    }

    @Override
    public String logName() {
        return node.log().node();
    }
}
