package dev.grapevine.runtime.node;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.call.LocalHandlers;
import dev.grapevine.runtime.limit.BucketNode;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.Context;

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
    public long wallMillis() {
        return node.config().environment().wallMillis().getAsLong();
    }

    @Override
    public int maxPayloadBytes() {
        return node.config().settings().dissemination().maxPayloadBytes();
    }

    @Override
    public <Q> RequestService<Q, byte[]> service(String name, Codec<Q> requests, boolean usesEventLoop) {
        if (usesEventLoop) {
            node.calls().handlers().runOnEventLoop(name);
        }
        return node.calls().service(name, requests, Codecs.byteArray(), GrapevineTracing.NONE);
    }

    @Override
    public Mono<byte[]> admitAfterDrain(Mono<byte[]> request) {
        return node.status().lifecycle().hasReached(Phase.HANDING_OVER)
                ? request.contextWrite(Context.of(LocalHandlers.NEEDED_UNTIL_STOP, true))
                : request;
    }

    @Override
    public List<Member> members() {
        return node.views().members().members();
    }

    @Override
    public boolean expectsPeers() {
        boolean isJoining = node.status().phase() == Phase.BOUND
                || node.views()
                        .joinState()
                        .find()
                        .filter(JoinState.JOINING::equals)
                        .isPresent();
        return isJoining || members().size() > 1;
    }

    @Override
    public @Nullable Disposable schedule(Runnable task, long delayNanos) {
        BoundResources bound = node.status().bound();
        if (bound == null || node.status().lifecycle().hasReached(Phase.STOPPED)) {
            return null;
        }
        try {
            return delayNanos == 0
                    ? bound.scheduler().schedule(task)
                    : bound.scheduler().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException stopped) {
            return null;
        }
    }

    @Override
    public Scheduler threads() {
        return node.calls().threads();
    }
}
