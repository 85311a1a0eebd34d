package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.membership.MembershipSettings;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsWithersTest {

    @ParameterizedTest
    @ValueSource(classes = {AntiEntropySettings.class, DisseminationSettings.class, MembershipSettings.class})
    void eachWitherChangesExactlyItsComponent(Class<?> settings) throws ReflectiveOperationException {
        RecordComponent[] components = settings.getRecordComponents();
        Class<?>[] types = Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        // Unlike the defaults, these all differ, so that swapped components show.
        Object[] values = IntStream.range(0, types.length)
                .mapToObj(i -> value(types[i], 100 + 2 * i))
                .toArray();
        Object original = settings.getConstructor(types).newInstance(values);

        for (int i = 0; i < components.length; i++) {
            String name = components[i].getName();
            String wither = "with" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
            Object[] expected = values.clone();
            expected[i] = value(types[i], 101 + 2 * i);

            assertThat(settings.getMethod(wither, types[i]).invoke(original, expected[i]))
                    .as(wither)
                    .isEqualTo(settings.getConstructor(types).newInstance(expected));
        }
    }

    private static Object value(Class<?> type, int number) {
        if (type == boolean.class) {
            return number % 2 == 0;
        }
        return type == Duration.class ? Duration.ofSeconds(number) : number;
    }
}
