package dev.grapevine.spring.restart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.replicated.UnreadableEntryException;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.test.StepVerifier;

/** Behind a bean stands a node that can be exchanged: whatever the interface can do has to reach it. */
@NullMarked
class RestartableTest {

    private static final Map<Class<?>, Class<?>> WRAPPERS = Map.ofEntries(
            Map.entry(Grapevine.class, RestartableGrapevine.class),
            Map.entry(Topic.class, RestartableTopic.class),
            Map.entry(TopicPattern.class, RestartablePattern.class),
            Map.entry(RequestService.class, RestartableService.class),
            Map.entry(WorkQueue.class, RestartableQueue.class),
            Map.entry(QueueAdmin.class, RestartableQueueAdmin.class),
            Map.entry(RateLimiter.class, RestartableLimiter.class),
            Map.entry(BucketStore.class, RestartableBucketStore.class),
            Map.entry(Leases.class, RestartableLeases.class),
            Map.entry(ReplicatedMap.class, RestartableMap.class),
            Map.entry(AtomicMap.class, RestartableAtomicMap.class),
            Map.entry(ReplicatedSet.class, RestartableType.OfSet.class),
            Map.entry(ReplicatedFlag.class, RestartableType.OfFlag.class),
            Map.entry(ReplicatedCounter.class, RestartableType.OfCounter.class),
            Map.entry(KeyedCounters.class, RestartableType.OfKeyedCounters.class),
            Map.entry(ReplicatedRegister.class, RestartableType.OfRegister.class),
            Map.entry(Presence.class, RestartableType.OfPresence.class));

    static Stream<Arguments> everyMethod() {
        return WRAPPERS.entrySet().stream()
                .flatMap(pair -> instanceMethods(pair.getKey()).map(method -> Arguments.of(method, pair.getValue())));
    }

    private static Stream<Method> instanceMethods(Class<?> type) {
        return Stream.of(type.getMethods()).filter(method -> !Modifier.isStatic(method.getModifiers()));
    }

    @Test
    void everyHandleInterfaceHasAWrapper() {
        List<Class<?>> handles = WRAPPERS.keySet().stream()
                .flatMap(RestartableTest::instanceMethods)
                .<Class<?>>map(Method::getReturnType)
                .filter(type -> type.isInterface() && type.getName().startsWith("dev.grapevine."))
                .filter(type -> !List.of(Codec.class, QueueStats.class, PreparedJob.class)
                        .contains(type)) // values, not handles
                .distinct()
                .toList();

        assertThat(handles).isNotEmpty().isSubsetOf(WRAPPERS.keySet());
    }

    @Test
    void aPatternKeepsItsOptionsOnTheNextNode() {
        Duration patience = Duration.ofSeconds(30);
        RestartableGrapevine bean = new RestartableGrapevine(
                () -> Grapevine.builder("restartable").bind("127.0.0.1:0").build(),
                GrapevineTracing.NONE,
                leases -> leases);
        TopicPattern<String> pattern = bean.matching("a.*", Codecs.utf8())
                .with(SubscriberOptions.defaults().withStart(Start.RETAINED));
        bean.start().then(bean.stop()).block(patience);
        bean.renew();
        try {
            bean.start().then(bean.topic("a.b", Codecs.utf8()).publish("x")).block(patience);

            StepVerifier.create(pattern.envelopes()
                            .messages()
                            .map(message ->
                                    message.topic() + "=" + message.value().value()))
                    .expectNext("a.b=x")
                    .thenCancel()
                    .verify(patience);
            assertThat(pattern.pattern()).isEqualTo("a.*");
        } finally {
            bean.stop().block(patience);
        }
    }

    @Test
    void aMapKeepsItsViewsOnTheNextNode() {
        Duration patience = Duration.ofSeconds(30);
        RestartableGrapevine bean = new RestartableGrapevine(
                () -> Grapevine.builder("restartable").bind("127.0.0.1:0").build(),
                GrapevineTracing.NONE,
                leases -> leases);
        Codec<Integer> numbers = new Codec<>() {
            @Override
            public String name() {
                return "unreadable";
            }

            @Override
            public Bytes encode(Integer value) {
                return Bytes.EMPTY;
            }

            @Override
            public Integer decode(Bytes bytes) {
                throw new IllegalArgumentException("expected by the test");
            }
        };
        ReplicatedMap<String, Integer> map =
                bean.map("m", numbers).withLenientReads().withStrictReads().withReadYourWrites();
        bean.start().then(bean.stop()).block(patience);
        bean.renew();
        try {
            assertThat(bean.start().then(map.putIfAbsent("k", 1)).block(patience))
                    .isTrue();

            assertThatThrownBy(() -> map.get("k")).isInstanceOf(UnreadableEntryException.class);
            assertThat(map.withLenientReads().get("k")).isNull();
        } finally {
            bean.stop().block(patience);
        }
    }

    @ParameterizedTest
    @MethodSource("everyMethod")
    void everyMethodIsHandedToTheNode(Method method, Class<?> bean) throws NoSuchMethodException {
        assertThat(bean.getMethod(method.getName(), method.getParameterTypes())
                        .getDeclaringClass()
                        .isInterface())
                .as(method.toString())
                .isFalse();
    }
}
