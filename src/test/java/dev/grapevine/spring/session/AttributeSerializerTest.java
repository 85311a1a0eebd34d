package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.fail;

import dev.grapevine.bytes.Bytes;
import jakarta.servlet.http.HttpServletRequest;
import java.io.File;
import java.io.IOException;
import java.io.Serializable;
import java.io.StringReader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.security.KeyPairGenerator;
import java.security.Principal;
import java.text.SimpleDateFormat;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.crypto.spec.SecretKeySpec;
import javax.naming.CompositeName;
import javax.naming.NamingException;
import javax.security.auth.x500.X500Principal;
import javax.xml.datatype.DatatypeFactory;
import javax.xml.namespace.QName;
import kotlin.Pair;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.ClassFileVersion;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.security.authentication.InternalAuthenticationServiceException;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.web.servlet.FlashMap;
import reactor.util.function.Tuples;
import tools.jackson.databind.json.JsonMapper;

@NullMarked
class AttributeSerializerTest {

    private record Cart(List<String> items) implements Serializable {}

    private record Handler() implements InvocationHandler, Serializable {
        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) {
            return "";
        }
    }

    private record Link(List<?> next) implements Serializable {}

    private record Tripwire() implements Serializable {
        Object readResolve() {
            return fail("was read");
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

    static Stream<Object> ordinaryValues() throws Exception {
        return Stream.of(
                new File("a"),
                new SimpleDateFormat("yyyy", Locale.UK),
                Calendar.getInstance(Locale.forLanguageTag("th-TH")),
                KeyPairGenerator.getInstance("EC").generateKeyPair().getPublic(),
                new SecretKeySpec(new byte[16], "AES"),
                new X500Principal("CN=ann"),
                new QName("a"),
                DatatypeFactory.newInstance().newDuration(5),
                long.class,
                InetSocketAddress.createUnresolved("orders", 80),
                Tuples.of(1, "a"),
                LoggerFactory.getLogger("cart"),
                new Pair<>(1, "a"),
                JsonMapper.shared().readTree("{\"a\":[1,null]}"));
    }

    @ParameterizedTest
    @MethodSource("ordinaryValues")
    void ordinaryValuesNeedNoSetting(Object value) {
        assertThat(copy(value)).isEqualTo(value);
    }

    @Test
    void lambdasAndProxiesOfAllowedClassesAreAllowed() {
        Class<?>[] interfaces = {Principal.class, HttpServletRequest.class};
        Object proxy = Proxy.newProxyInstance(getClass().getClassLoader(), interfaces, new Handler());
        Set<String> sorted =
                new TreeSet<>(Comparator.comparing((Function<String, Integer> & Serializable) String::length));
        sorted.addAll(List.of("apple", "fig"));

        assertThat(((Principal) copy(proxy)).getName()).isEmpty();
        assertThat(copy(sorted)).hasToString("[fig, apple]");
    }

    @Test
    void aRefusalNamesEveryMissingClassInALineThatAllowsThem() throws IOException {
        AttributeSerializer codec = new AttributeSerializer(List.of("com.example.**"), List.of(), null);
        List<Object> value = List.of(new CompositeName[] {new CompositeName()}, new Cart(List.of()), new Handler());
        String line = "grapevine.sessions.allowed-classes=com.example.**,"
                + "dev.grapevine.spring.session.AttributeSerializerTest$Cart,"
                + "dev.grapevine.spring.session.AttributeSerializerTest$Handler,javax.naming.CompositeName";

        assertThatIllegalArgumentException()
                .isThrownBy(() -> codec.encode(value))
                .withMessageEndingWith(line);

        Properties pasted = new Properties();
        pasted.load(new StringReader(line));
        List<String> patterns = new Binder(new MapConfigurationPropertySource(pasted))
                .bindOrCreate("grapevine.sessions", GrapevineSessionProperties.class)
                .allowedClasses();
        AttributeSerializer configured = new AttributeSerializer(patterns, List.of(), null);
        assertThat((List<?>) configured.decode(configured.encode(value))).hasSize(3);
    }

    @Test
    void aRefusalNamesAtMostAHundredClasses() {
        List<Class<?>> types = IntStream.range(100, 201)
                .<Class<?>>mapToObj(number -> new ByteBuddy(ClassFileVersion.JAVA_V17)
                        .subclass(Object.class)
                        .name("other.Type" + number)
                        .make()
                        .load(null)
                        .getLoaded())
                .toList();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> copy(types))
                .withMessageContaining("100 of the 101")
                .withMessageEndingWith("other.Type199");
    }

    @Test
    void aReaderRefusesWhatOnlyTheWriterAllowsWithoutRunningIt() {
        Bytes stored = new AttributeSerializer(List.of("*"), List.of(), null).encode(List.of(new Tripwire()));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> new AttributeSerializer(List.of(), List.of(), null).decode(stored))
                .withMessageEndingWith("grapevine.sessions.allowed-classes=" + Tripwire.class.getName());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "com.sun.org.apache.xalan.internal.xsltc.trax.TemplatesImpl",
                "com.sun.rowset.JdbcRowSetImpl",
                "java.rmi.server.RemoteObjectInvocationHandler",
                "java.security.SignedObject",
                "javax.management.openmbean.TabularDataSupport",
                "javax.naming.Reference",
                "org.springframework.transaction.jta.JtaTransactionObject",
                "sun.reflect.annotation.AnnotationInvocationHandler",
                "tools.jackson.databind.node.POJONode"
            })
    void classesThatActWhenTheyAreReadAreRefused(String name) throws ClassNotFoundException {
        Class<?> type = Class.forName(name, false, getClass().getClassLoader());

        assertThatIllegalArgumentException().isThrownBy(() -> copy(type)).withMessageContaining(name);
    }

    @Test
    void theExceptionOfAFailedLoginIsWrittenWhateverItHolds() {
        NamingException failure = new NamingException();
        failure.setRemainingName(new CompositeName());

        assertThat(new AttributeSerializer(List.of(), List.of(), null)
                        .encode(failure)
                        .length())
                .isPositive();
    }

    @Test
    void patternsAllowAndDenyClasses() {
        assertThat(copy(new CompositeName(), "javax.naming.*")).isEqualTo(new CompositeName());
        assertThat(copy(new CompositeName(), "*")).isEqualTo(new CompositeName());
        assertThat(copy(JtaTransactionObject.class, "*")).isEqualTo(JtaTransactionObject.class);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> copy(new Cart(List.of()), "!dev.grapevine.**", "*"))
                .withMessageContaining("Cart is excluded");
    }

    @Test
    void aChainOf120ObjectsWithFourLevelsALinkIsAllowed() {
        Link chain = new Link(List.of());
        for (int length = 1; length < 120; length++) {
            chain = new Link(Collections.unmodifiableList(new ArrayList<>(List.of(new AtomicReference<>(chain)))));
        }

        assertThat(copy(chain)).isInstanceOf(Link.class);
    }

    @Test
    void aForgedLengthAndDeepNestingAreRefused() {
        AttributeSerializer codec = new AttributeSerializer(List.of("*"), List.of(), null);
        byte[] empty = codec.encode(new long[0]).toArray();
        ByteBuffer.wrap(empty).putInt(empty.length - Integer.BYTES, Integer.MAX_VALUE - 8);

        assertThat(List.of(Bytes.wrap(empty), codec.encode(nested(510))))
                .allSatisfy(bytes -> assertThatIllegalArgumentException()
                        .isThrownBy(() -> codec.decode(bytes))
                        .withMessageContaining("nested over 500 deep, or its length is corrupt"));
    }

    @Test
    void aValueThatOverflowsTheStackIsRefused() {
        List<Object> cycle = new ArrayList<>();
        Set<Object> hashed = new HashSet<>(Set.of(cycle));
        cycle.add(cycle); // reading the set hashes it

        for (Object value : List.of(nested(100_000), hashed)) {
            assertThatIllegalArgumentException().isThrownBy(() -> copy(value)).withMessageContaining("nested too deep");
        }
    }

    private static Object nested(int depth) {
        Object value = "";
        for (int level = 0; level < depth; level++) {
            value = new AtomicReference<>(value);
        }
        return value;
    }
}
