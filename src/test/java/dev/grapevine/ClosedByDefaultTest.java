package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.grapevine.discovery.JdbcSeedRegistry;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.tls.Tls;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import java.lang.reflect.Proxy;
import java.net.BindException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Which address a node would listen on, and which settings fail its start. No socket is opened. */
@NullMarked
@Tag("real-time")
class ClosedByDefaultTest {

    private static final String SECRET = "HUxLxTw1mJ0Rk2c8b7Zq0V9yq3u5nS4dE6fG1hI2jK8=";

    /** Returns the error of a start on a transport that fails each bind with "bind" and the address. */
    private static String start(UnaryOperator<GrapevineBuilder> settings) {
        Transport transport = (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(),
                new Class<?>[] {Transport.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "limits" -> LinkLimits.defaults();
                    case "scheduler" -> Schedulers.single();
                    case "bind" -> Mono.error(new BindException("bind " + arguments[0]));
                    default -> Mono.empty();
                });
        Grapevine node =
                settings.apply(Grapevine.builder("orders")).transport(transport).build();
        return String.valueOf(node.start()
                .map(started -> "started")
                .onErrorResume(error -> node.stop().thenReturn(String.valueOf(error.getMessage())))
                .block(Duration.ofSeconds(30)));
    }

    private static Arguments row(String expected, String name, UnaryOperator<GrapevineBuilder> settings) {
        return arguments(named(name, settings), expected);
    }

    static Stream<Arguments> confined() {
        return Stream.of(
                row("127.0.0.1:7946", "nothing", builder -> builder),
                row("127.0.0.1:7946", "one expected member", builder -> builder.expectedMembers(1)),
                row("127.0.0.1:7946", "loopback seeds", builder -> builder.seeds("LocalHost:7947", "127.0.0.2")
                        .expectedMembers(3)),
                row("[::1]:7946", "IPv6 seeds", builder -> builder.seeds("[0:0:0:0:0:0:0:1]:7947")),
                row("127.0.0.2:7946", "an advertised address", builder -> builder.advertise("127.0.0.2")),
                row("127.0.0.1:0", "local:", builder -> builder.seeds("local:")
                        .bind("0.0.0.0")
                        .expectedMembers(3)),
                row("localhost:7000", "a first node", builder -> builder.bind("localhost:7000")
                        .expectedMembers(3)),
                row("[::1]:7000", "a provider", builder -> builder.bind("[::1]:7000")
                        .seedProvider(SeedProvider.of(List.of("[::1]:7001")))));
    }

    static Stream<Arguments> exposed() {
        return Stream.of(
                row("its seed orders:7946", "a name", builder -> builder.seeds("127.0.0.1", "orders")),
                row("its seed 192.0.2.1:7946", "an address", builder -> builder.seeds("192.0.2.1")),
                row("its seed 127.0.0.1.example:7946", "a lookalike", builder -> builder.seeds("127.0.0.1.example")),
                row("its seed [2001:db8::1]:7946", "IPv6", builder -> builder.seeds("2001:db8::1")),
                row("its seed srv:localhost", "SRV", builder -> builder.seeds("srv:localhost")),
                row("it listens on 0.0.0.0:7946", "a wildcard", builder -> builder.bind("0.0.0.0")),
                row("it advertises 192.0.2.1", "NAT", builder -> builder.advertise("192.0.2.1")),
                row("it looks up its seeds", "a provider", builder -> builder.seedProvider(Mono::never)),
                row(
                        "it looks up its seeds",
                        "a registry",
                        builder -> builder.seedRegistry(new JdbcSeedRegistry(new JdbcDataSource()))),
                row("it expects 2 members", "a first node", builder -> builder.expectedMembers(2)));
    }

    @ParameterizedTest
    @MethodSource("confined")
    void withoutCredentialsANodeListensOnLoopback(UnaryOperator<GrapevineBuilder> settings, String address) {
        assertThat(start(settings)).isEqualTo("bind " + address);
    }

    @ParameterizedTest
    @MethodSource("exposed")
    void settingsForOtherHostsNeedCredentialsOrATrustedNetwork(UnaryOperator<GrapevineBuilder> settings, String cause) {
        assertThat(start(settings)).startsWith("This node needs a secret, because " + cause);
        assertThat(start(builder -> settings.apply(builder).secret(SECRET))).isEqualTo("bind 0.0.0.0:7946");
        assertThat(start(builder -> settings.apply(builder).trustedNetwork(true)))
                .isEqualTo("bind 0.0.0.0:7946");
    }

    @Test
    void aLoopbackBindDoesNotExcuseAnotherSeedOrAdvertisedAddress() {
        assertThat(start(builder -> builder.bind("127.0.0.1").seeds("192.0.2.1")))
                .contains("needs a secret");
        assertThat(start(builder -> builder.bind("127.0.0.1").advertise("192.0.2.1")))
                .contains("needs a secret");
    }

    @Test
    void aNodeWithCertificatesKeepsTheWildcardDefault() {
        Path file = Path.of("tls.pem");

        assertThat(start(builder -> builder.tls(Tls.files(file, file, file)))).isEqualTo("bind 0.0.0.0:7946");
    }

    @Test
    void theFailureShowsTheRemediesAndLeavesTheStorageUntouched(@TempDir Path directory) {
        String missing = System.getProperty("no.such.property");

        assertThat(start(builder -> builder.seeds("orders").secret(missing, " ").storage(directory)))
                .contains("GRAPEVINE_SECRET", "grapevine.tls.bundle", "grapevine.trusted-network=true")
                .contains("openssl rand -base64 32", "grapevine.tls.mode=optional");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aSecretForAnotherClusterNameIsRefused() {
        GrapevineBuilder copied = Grapevine.builder("orders.prod").tls(Tls.secret("orders", SECRET));

        assertThatIllegalArgumentException().isThrownBy(copied::build).withMessageContaining("must be orders.prod");
    }

    @Test
    void aSecretBesideCertificatesIsRefused() {
        Path file = Path.of("tls.pem");
        GrapevineBuilder both = Grapevine.builder("orders").secret(SECRET).tls(Tls.files(file, file, file));

        assertThatIllegalArgumentException().isThrownBy(both::build).withMessageContaining("Remove one");
    }
}
