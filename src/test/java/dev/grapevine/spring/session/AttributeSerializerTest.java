package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.bytes.Bytes;
import java.io.File;
import java.io.Serializable;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.security.authentication.InternalAuthenticationServiceException;
import org.springframework.web.servlet.FlashMap;

@NullMarked
class AttributeSerializerTest {

    private record Cart(List<String> items) implements Serializable {}

    private record Handler() implements InvocationHandler, Serializable {
        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) {
            return "";
        }
    }

    private static Object copy(Object value, String... patterns) {
        AttributeSerializer codec = new AttributeSerializer(List.of(patterns), List.of("dev.grapevine.spring"), null);
        return codec.decode(codec.encode(value));
    }

    @Test
    void valuesOfTheJdkOfSpringAndOfTheApplicationAreAllowed() {
        Calendar calendar = Calendar.getInstance(TimeZone.getTimeZone("Europe/Paris"), Locale.FRANCE);
        List<Object> values = List.of(
                new Cart(List.of("apple")),
                new CopyOnWriteArrayList<>(List.of(new FlashMap())),
                new ConcurrentHashMap<>(Map.of(TimeUnit.DAYS, Set.of(new BigDecimal("1.5")))),
                ZonedDateTime.parse("2026-01-01T00:00+01:00[Europe/Paris]"),
                calendar,
                Locale.GERMANY,
                URI.create("/cart"));

        assertThat(copy(values)).isEqualTo(values);
        assertThat((Throwable) copy(new InternalAuthenticationServiceException("down", new ConnectException())))
                .hasCauseInstanceOf(ConnectException.class);
    }

    @Test
    void otherClassesAreRefusedByNameAlsoInsideAllowedOnes() {
        Object proxy =
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Comparable.class}, new Handler());
        Map.of("java.io.File", new File[] {new File("a")}, "Proxy", proxy)
                .forEach((name, value) -> assertThatIllegalArgumentException()
                        .isThrownBy(() -> copy(List.of(value)))
                        .withMessageContainingAll(name, "grapevine.sessions.allowed-classes"));
    }

    @Test
    void patternsAllowAndDenyClasses() {
        assertThat(copy(new File("a"), "java.io.File")).isEqualTo(new File("a"));
        assertThatIllegalArgumentException().isThrownBy(() -> copy(new Cart(List.of()), "!dev.grapevine.**"));
    }

    @Test
    void aForgedLengthAndDeepNestingAreRefused() {
        AttributeSerializer codec = new AttributeSerializer(List.of(), List.of(), null);
        byte[] empty = codec.encode(new long[0]).toArray();
        ByteBuffer.wrap(empty).putInt(empty.length - Integer.BYTES, Integer.MAX_VALUE - 8);
        List<Object> nested = new ArrayList<>();
        for (int depth = 0; depth < 210; depth++) {
            nested = new ArrayList<>(List.of(nested));
        }

        assertThat(List.of(Bytes.wrap(empty), codec.encode(nested)))
                .allSatisfy(bytes -> assertThatIllegalArgumentException()
                        .isThrownBy(() -> codec.decode(bytes))
                        .withMessageContaining("nested over 200 deep, or its length is corrupt"));
    }
}
