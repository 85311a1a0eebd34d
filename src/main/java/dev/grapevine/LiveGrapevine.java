package dev.grapevine;

import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.NodeState;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.runtime.node.Node;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.topic.Order;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The door in front of a node. */
final class LiveGrapevine implements Grapevine {

    private final Node node;

    LiveGrapevine(Node node) {
        this.node = node;
    }

    @Override
    public String cluster() {
        return node.cluster();
    }

    @Override
    public Mono<Grapevine> start() {
        return bind().then(Mono.defer(this::join)).thenReturn(this);
    }

    @Override
    public Mono<Void> ready() {
        return node.ready();
    }

    @Override
    public Filling currentFilling() {
        return node.currentFilling();
    }

    @Override
    public Mono<Void> bind() {
        return node.bind();
    }

    @Override
    public Mono<Void> join() {
        return node.join();
    }

    @Override
    public Mono<Void> leave() {
        return node.leave();
    }

    @Override
    public Mono<Void> stop() {
        return node.stop();
    }

    @Override
    @Deprecated
    public NodeState state() {
        return node.state();
    }

    @Override
    public Member self() {
        return node.self();
    }

    @Override
    public Mono<Void> updateMetadata(Map<String, String> metadata) {
        return node.updateMetadata(metadata);
    }

    @Override
    public List<Member> members() {
        return node.members();
    }

    @Override
    public Flux<List<Member>> views() {
        return node.views();
    }

    @Override
    public Flux<JoinState> joinState() {
        return node.joinState();
    }

    @Override
    public Flux<NodeHealth> health() {
        return node.health();
    }

    @Override
    public Flux<Tuning> tuning() {
        return node.tuning();
    }

    @Override
    public Flux<Comparison> comparisons() {
        return node.comparisons();
    }

    @Override
    public Optional<TlsStatus> currentTls() {
        return node.currentTls();
    }

    @Override
    public List<Comparison> latestComparisons() {
        return node.latestComparisons();
    }

    @Override
    public Flux<Quorum> quorum() {
        return node.quorum();
    }

    @Override
    public Quorum currentQuorum() {
        return node.currentQuorum();
    }

    @Override
    public NodeHealth currentHealth() {
        return node.currentHealth();
    }

    @Override
    @Deprecated
    public Optional<JoinState> currentJoinState() {
        return node.currentJoinState();
    }

    @Override
    public Flux<MembershipEvent> membership() {
        return node.membership();
    }

    @Override
    @Deprecated
    public <T> Topic<T> topic(String name, Codec<T> codec, Order order) {
        return node.topic(name, codec, order == Order.CAUSAL);
    }

    @Override
    public <V> ReplicatedMap<String, V> map(String name, Codec<V> values) {
        return map(name, Codecs.utf8(), values);
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values) {
        return map(name, keys, values, MapOptions.defaults());
    }

    @Override
    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        return node.data().map(name, keys, values, options);
    }

    @Override
    public <E> ReplicatedSet<E> set(String name, Codec<E> elements) {
        return node.data().set(name, elements);
    }

    @Override
    public ReplicatedFlag flag(String name) {
        return node.data().flag(name);
    }

    @Override
    public ReplicatedCounter counter(String name) {
        return node.data().counter(name);
    }

    @Override
    public <K> KeyedCounters<K> counters(String name, Codec<K> keys, Duration timeToLive) {
        return node.data().counters(name, keys, timeToLive);
    }

    @Override
    public <V> ReplicatedRegister<V> register(String name, Codec<V> values) {
        return node.data().register(name, values);
    }

    @Override
    public <K, V> Presence<K, V> presence(String name, Codec<K> keys, Codec<V> values) {
        return node.data().presence(name, keys, values);
    }

    @Override
    public String toString() {
        return "Grapevine[" + node.cluster() + " " + node.state() + "]";
    }
}
