package dev.grapevine.runtime.node;

import static dev.grapevine.runtime.node.NodeFixture.SELF;
import static dev.grapevine.runtime.node.NodeFixture.member;
import static dev.grapevine.runtime.node.NodeFixture.step;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Pace;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.step.TopicPace;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.runtime.store.StoreView;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class NodeLoopTest {

    private static final Member PEER = member(2);
    private static final Time NOW = new Time(0, 0);
    private static final Pace PACE = Pace.of(3, Duration.ofMillis(200), 1400);

    /** A value for each component type of an input or effect that is not an enum or a plain record. */
    private static final Map<Class<?>, Object> SAMPLES = Map.ofEntries(
            Map.entry(int.class, 1),
            Map.entry(long.class, 1L),
            Map.entry(Long.class, 1L),
            Map.entry(boolean.class, false),
            Map.entry(String.class, "name"),
            Map.entry(List.class, List.of()),
            Map.entry(Set.class, Set.of()),
            Map.entry(Map.class, Map.of()),
            Map.entry(Bytes.class, Bytes.utf8("bytes")),
            Map.entry(Member.class, PEER),
            Map.entry(Origin.class, PEER.origin()),
            Map.entry(Address.class, PEER.address()),
            Map.entry(SortedTree.class, SortedTree.empty()),
            Map.entry(NodeHealth.class, NodeHealth.GOOD),
            Map.entry(
                    Tuning.class,
                    new Tuning(3, 0, Duration.ZERO, 0, PACE, PACE, TopicPace.of(PACE.interval(), PACE.interval()))),
            Map.entry(Frame.class, new Publications(SELF.origin(), "name", 1, List.of(Bytes.utf8("bytes")))),
            Map.entry(Input.class, new Input.Write("name", Bytes.EMPTY, null)),
            Map.entry(IntConsumer.class, (IntConsumer) count -> {}),
            Map.entry(IntUnaryOperator.class, IntUnaryOperator.identity()),
            Map.entry(Input.Update.Decision.class, (Input.Update.Decision) entries -> List.of()));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final NodeFixture fixture = new NodeFixture(time);
    private final NodeLoop loop = fixture.loop();

    static Stream<Class<?>> effects() {
        return leaves(Effect.class).filter(type -> !Effect.Internal.class.isAssignableFrom(type));
    }

    static Stream<Class<?>> inputs() {
        return leaves(Input.class);
    }

    @ParameterizedTest
    @MethodSource("effects")
    void everyEffectHasAHandler(Class<?> type) throws ReflectiveOperationException {
        StepVerifier.create(loop.applyEffects(Flux.just(step((Effect) sample(type)))))
                .verifyComplete();
    }

    @ParameterizedTest
    @MethodSource("inputs")
    void everyInputHasAHandler(Class<?> type) throws ReflectiveOperationException {
        NodeCore core = new NodeCore(SELF, NodeSettings.defaults(), new SplittableRandom(1), NOW);
        Input input = (Input) sample(type);

        assertThatCode(() -> core.step(input, NOW)).doesNotThrowAnyException();
    }

    @Test
    void anEffectWithoutAHandlerFailsTheLoop() {
        StepVerifier.create(loop.applyEffects(Flux.just(step(new Effect.LinkWanted(PEER)))))
                .verifyErrorMessage("No handler for effect LinkWanted");
    }

    @Test
    void theViewsAreUpdatedBeforeTheMessagesOfTheSameStepAreDelivered() {
        NodeViews views = fixture.node.views();
        Bytes key = Bytes.utf8("k");
        Sibling write = new Sibling(new Dot(PEER.origin(), 1), new HybridTimestamp(1, 0), Bytes.utf8("v"));
        views.stores().setEntriesSource(store -> SortedTree.<Siblings>empty().with(key, Siblings.of(List.of(write))));
        StoreView view = views.stores().of("s");
        List<Object> seen = new ArrayList<>();
        view.changes(Schedulers.immediate()).subscribe(change -> seen.add(change.value()));
        fixture.node
                .handles()
                .topic("t", Codecs.utf8(), false)
                .messages()
                .subscribe(message -> seen.addAll(
                        List.of(message.value(), view.get(key), views.members().members())));

        Step step = step(
                new Effect.Deliver("t", PEER.origin(), 1, List.of(Bytes.utf8("m1"))),
                new Effect.StoreChanged("s", key, write.value(), PEER.origin()),
                new Effect.MemberChanged(PEER, MemberStatus.ALIVE));
        StepVerifier.create(loop.applyEffects(Flux.just(step))).verifyComplete();

        assertThat(seen).containsExactly(write.value(), "m1", Siblings.of(List.of(write)), List.of(PEER));
    }

    @Test
    void aFatalErrorInAPipelineEndsTheLoop() {
        fixture.node.views().stores().setEntriesSource(store -> {
            throw new NoClassDefFoundError("on purpose");
        });
        Input write = new Input.Write("s", Bytes.utf8("k"), Bytes.utf8("v"));

        StepVerifier.create(loop.run(Flux.just(write)))
                .expectErrorSatisfies(error -> assertThat(error).hasRootCauseInstanceOf(NoClassDefFoundError.class))
                .verify(Duration.ofSeconds(10));
    }

    private static Stream<Class<?>> leaves(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(NodeLoopTest::leaves)
                : Stream.of(type);
    }

    private static Object sample(Class<?> type) throws ReflectiveOperationException {
        if (SAMPLES.containsKey(type)) {
            return SAMPLES.get(type);
        }
        if (type.isEnum()) {
            return type.getEnumConstants()[0];
        }
        Class<?>[] types = Stream.of(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        Object[] values = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            values[i] = sample(types[i]);
        }
        return type.getDeclaredConstructor(types).newInstance(values);
    }
}
