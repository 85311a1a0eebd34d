package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.InitialSyncs;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** A node that goes through its states at once, or as the test says, and tells what it was asked for. */
final class FakeGrapevine extends StubGrapevine {

    final List<Member> members = new ArrayList<>(List.of(member(1, "self")));
    final List<Comparison> comparisons = new ArrayList<>();
    final List<LinkStatus> links = new ArrayList<>();
    final List<QueueStats> queues = new ArrayList<>();
    Consumer<String> journal = call -> {};
    Mono<Void> onBind = Mono.empty();
    Mono<Void> onLeave = Mono.empty();
    Mono<Void> onReady = Mono.empty();
    volatile InitialSync sync = InitialSyncs.COMPLETE;
    volatile NodeHealth health = NodeHealth.GOOD;
    volatile @Nullable TlsStatus tls;
    volatile @Nullable StorageStatus storage;
    private final Sinks.Many<JoinState> join = Sinks.many().replay().latest();
    private volatile JoinState state = JoinState.NEW;

    static Member member(long id, String name) {
        return new Member(
                new Origin(new MemberId(0, id), 7), name, new Address("10.0.0." + id, 7946), "z1", Map.of("k", "v"));
    }

    FakeGrapevine in(JoinState state) {
        this.state = state;
        if (state != JoinState.NEW && state != JoinState.BOUND && state != JoinState.STOPPED) {
            join.emitNext(state, Sinks.EmitFailureHandler.FAIL_FAST);
        }
        return this;
    }

    @Override
    public List<LinkStatus> links() {
        return links;
    }

    @Override
    public String cluster() {
        return "fake";
    }

    @Override
    public Mono<Grapevine> start() {
        return bind().then(join()).thenReturn(this);
    }

    @Override
    public Mono<Void> ready() {
        return onReady;
    }

    @Override
    public Optional<StorageStatus> currentStorage() {
        return Optional.ofNullable(storage);
    }

    @Override
    public Optional<TlsStatus> currentTls() {
        return Optional.ofNullable(tls);
    }

    /** The links of a member whose certificate ends in ten days: one with TLS to the second member, and two without. */
    static TlsStatus tls() {
        return new TlsStatus(
                Tls.Mode.OPTIONAL,
                Set.of("fake"),
                Instant.EPOCH,
                10,
                2,
                Map.of(member(2, "other").id(), Set.of("fake", "other.fake")),
                Map.of(Distrust.EXPIRED, 3L));
    }

    @Override
    public List<QueueStats> queueStats() {
        return queues;
    }

    @Override
    public List<Comparison> latestComparisons() {
        return comparisons;
    }

    @Override
    public InitialSync initialSync() {
        return sync;
    }

    @Override
    public Mono<Void> bind() {
        return step("bind", JoinState.BOUND, onBind);
    }

    @Override
    public Mono<Void> join() {
        return step("join", JoinState.JOINED, Mono.empty()).doOnSuccess(done -> in(JoinState.ALONE));
    }

    @Override
    public Mono<Void> leave() {
        return step("leave", JoinState.LEFT, onLeave);
    }

    @Override
    public Mono<Void> stop() {
        return step("stop", JoinState.STOPPED, Mono.empty())
                .doOnSuccess(done -> join.emitComplete(Sinks.EmitFailureHandler.FAIL_FAST));
    }

    private Mono<Void> step(String call, JoinState next, Mono<Void> work) {
        return Mono.fromRunnable(() -> journal.accept(call)).then(work).doOnSuccess(done -> state = next);
    }

    @Override
    public JoinState currentState() {
        return state;
    }

    @Override
    public Member self() {
        if (state == JoinState.NEW) {
            throw new IllegalStateException("Not bound");
        }
        return members.get(0);
    }

    @Override
    public Mono<Void> updateMetadata(Map<String, String> metadata) {
        return Mono.error(new UnsupportedOperationException());
    }

    @Override
    public List<Member> members() {
        return List.copyOf(members);
    }

    @Override
    public Flux<List<Member>> views() {
        return Flux.never();
    }

    @Override
    public Flux<JoinState> joinState() {
        return join.asFlux();
    }

    @Override
    public Flux<NodeHealth> health() {
        return Flux.defer(() -> Flux.just(health).concatWith(Flux.never()));
    }

    @Override
    public Flux<Tuning> tuning() {
        return Flux.empty();
    }

    @Override
    public NodeHealth currentHealth() {
        return health;
    }

    @Override
    public Flux<MembershipEvent> membership() {
        return Flux.never();
    }
}
