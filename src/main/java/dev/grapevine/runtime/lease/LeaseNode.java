package dev.grapevine.runtime.lease;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.leases.ClaimKey;
import dev.grapevine.protocol.leases.ContentionDelay;
import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.writes.WriteTrees;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.store.HostNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * What leases use of their node, which need not be bound yet.
 *
 * @param ready completes when the node is ready, and fails if it stops first
 * @param threads runs user code, which may block
 * @param signals runs tasks on as few of those threads as they need
 */
public record LeaseNode(
        HostNode host,
        MapFactory maps,
        Mono<Void> ready,
        Scheduler threads,
        Executor signals,
        Supplier<Member> localMember,
        Supplier<@Nullable Scheduler> boundLoop,
        BooleanSupplier isPartialView,
        Supplier<String> logPrefix) {

    /** Opens maps as {@code Grapevine.map} does. */
    public interface MapFactory {
        <V> ReplicatedMap<String, V> map(String name, Codec<String> keys, Codec<V> values, MapOptions<V> options);
    }

    <V> ReplicatedMap<String, V> map(String name, Codec<V> values, MapOptions<V> options) {
        return maps.map(name, Codecs.utf8(), values, options).withLenientReads();
    }

    SortedTree<Siblings> claims() {
        return host.stores().of(LeaseCore.STORE).entries();
    }

    /** Returns how long this member lets others claim a lease first in partial-view mode, and null in a full mesh. */
    @Nullable Duration contentionDelay() {
        if (!isPartialView.getAsBoolean()) {
            return null;
        }
        NodeSettings settings = host.settings();
        return Duration.ofNanos(ContentionDelay.of(
                ClaimKey.ownerOf(self().origin()),
                members().size(),
                WriteTrees.areUsed(settings.rumors(), settings.tuning().bytesPerSecond())));
    }

    Member self() {
        return localMember.get();
    }

    List<Member> members() {
        return host.membership().members();
    }

    /** Returns null before the bind. */
    @Nullable Scheduler eventLoop() {
        return boundLoop.get();
    }

    Time now() {
        return host.environment().now();
    }

    String logName() {
        return logPrefix.get();
    }
}
