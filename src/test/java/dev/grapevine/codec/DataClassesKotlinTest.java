package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs with Jackson's Kotlin module. The classes are in {@code kotlin/DataClasses.kt} in the resources. The shared mapper
 * lacks the module, and so stands for a member of the last release.
 */
@NullMarked
class DataClassesKotlinTest {

    private static final ClassLoader FIXTURES = new URLClassLoader(
            new URL[] {DataClassesKotlinTest.class.getResource("/kotlin/data-classes.jar")},
            DataClassesKotlinTest.class.getClassLoader());

    private static final JsonMapper WITH_MODULE =
            JsonMapper.builder().findAndAddModules().build();

    static List<?> examples() throws ReflectiveOperationException {
        return (List<?>) FIXTURES.loadClass("fixture.DataClassesKt")
                .getMethod("getExamples")
                .invoke(null);
    }

    @SuppressWarnings("unchecked")
    private static Codec<Object> codec(JsonMapper mapper, Object value) {
        return JsonCodec.of(mapper, (Class<Object>) value.getClass());
    }

    @ParameterizedTest
    @MethodSource("examples")
    void aDataClassIsReadUnderTheNamesOfEitherMapper(Object value) {
        for (JsonMapper reader : List.of(JsonMapper.shared(), WITH_MODULE)) {
            for (JsonMapper writer : List.of(JsonMapper.shared(), WITH_MODULE)) {
                assertThat(codec(reader, value).decode(codec(writer, value).encode(value)))
                        .isEqualTo(value);
                assertThat(codec(reader, value).decode(Bytes.wrap(writer.writeValueAsBytes(value))))
                        .isEqualTo(value);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("examples")
    void keysKeepTheirBytesAndValuesTheirNames(Object value) {
        for (JsonMapper mapper : List.of(JsonMapper.shared(), WITH_MODULE)) {
            Codec<Object> codec = codec(mapper, value);

            assertThat(codec.forKeys().encode(value).utf8()).isEqualTo(mapper.writeValueAsString(value));
            assertThat(mapper.readTree(codec.encode(value).utf8())).isEqualTo(mapper.valueToTree(value));
        }
    }

    @Test
    void anAddedPrimitiveIsZeroAndAValueClassIsListedAsAKey() throws ReflectiveOperationException {
        Object user = JsonCodec.of(FIXTURES.loadClass("fixture.UserId")).decode(Bytes.utf8("\"u\""));

        for (JsonMapper mapper : List.of(JsonMapper.shared(), WITH_MODULE)) {
            Codec<Object> keys = codec(mapper, user).forKeys();

            assertThat(keys.decode(keys.encode(user))).isEqualTo(user);
            assertThat(codec(mapper, examples().get(0)).decode(Bytes.utf8("{\"id\":\"o1\"}")))
                    .hasToString("Order(id=o1, count=0)");
        }
    }

    @Test
    void aRegexComesBackAlthoughItsPatternIsNotWritten() throws ReflectiveOperationException {
        Object filter = FIXTURES.loadClass("fixture.DataClassesKt")
                .getMethod("getFilter")
                .invoke(null);
        Codec<Object> codec = codec(JsonMapper.shared(), filter);

        assertThat(codec.decode(codec.encode(filter))).hasToString("Filter(regex=a+)");
    }

    @Test
    void anUpdateDoesNotKeepTheOtherNameOfAProperty() throws ReflectiveOperationException {
        Codec<Object> accounts = codec(WITH_MODULE, examples().get(2));
        Object unblocked = accounts.decode(Bytes.utf8("{\"name\":\"ann\",\"isBlocked\":false}"));

        assertThat(accounts.encodeUpdate(Bytes.utf8("{\"name\":\"ann\",\"blocked\":true,\"x\":1}"), unblocked)
                        .utf8())
                .isEqualTo("{\"name\":\"ann\",\"x\":1,\"isBlocked\":false}");
    }
}
