package dev.grapevine.runtime.node;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.NodeState;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.limit.BucketNode;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Connects the buckets of rate limits to a node. */
@NullMarked
public record BucketNodeAdapter(NodeComponents node, Mono<Void> synced) implements BucketNode {

    @Override
    public MemberId id() {
        return node.config().id();
    }

    @Override
    public long now() {
        return node.config().environment().nanos().getAsLong();
    }

    @Override
    public <Q> RequestService<Q, byte[]> service(String name, Codec<Q> requests) {
        return node.calls().service(name, requests, Codecs.byteArray(), GrapevineTracing.NONE);
    }

    @Override
    public boolean expectsPeers() {
        boolean isJoining = node.status().state() == NodeState.BOUND
                || node.views()
                        .joinState()
                        .find()
                        .filter(JoinState.JOINING::equals)
                        .isPresent();
        return isJoining || node.views().members().members().size() > 1;
    }

    @Override
    public Mono<Void> delay(Duration duration) {
        return node.status()
                .onEventLoop(bound -> Mono.delay(duration, bound.scheduler()).then());
    }

    @Override
    public Scheduler threads() {
        return node.calls().threads();
    }
}
