package dev.grapevine.spring.restart;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.topic.Topic;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Behind a bean stands a node that can be exchanged: whatever the interface can do has to reach it. */
class RestartableTest {

    static Stream<Arguments> everyMethod() {
        return Stream.of(
                        Arguments.of(Grapevine.class, RestartableGrapevine.class),
                        Arguments.of(Topic.class, RestartableTopic.class),
                        Arguments.of(ReplicatedMap.class, RestartableMap.class),
                        Arguments.of(ReplicatedSet.class, RestartableType.OfSet.class),
                        Arguments.of(ReplicatedFlag.class, RestartableType.OfFlag.class),
                        Arguments.of(ReplicatedCounter.class, RestartableType.OfCounter.class),
                        Arguments.of(ReplicatedRegister.class, RestartableType.OfRegister.class),
                        Arguments.of(Presence.class, RestartableType.OfPresence.class))
                .flatMap(pair -> Stream.of(((Class<?>) pair.get()[0]).getMethods())
                        .filter(method -> !Modifier.isStatic(method.getModifiers()))
                        .map(method -> Arguments.of(method, pair.get()[1])));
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
