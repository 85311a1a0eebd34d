package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.test.util.TestPropertyValues.Type;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configuration as people write it: it works, or the start fails and says what to write. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Tag("real-time")
class AsWrittenTest {

    private static final Map<String, Object> LOOPBACK = Map.of("grapevine.bind", "127.0.0.1:0");

    /** As environment variables come, which is how most of this gets into a container. */
    private static ConfigurableApplicationContext run(String... variables) {
        return run(App.class, variables);
    }

    private static ConfigurableApplicationContext run(Class<?> application, String... variables) {
        return new SpringApplicationBuilder(application)
                .web(WebApplicationType.NONE)
                .properties(LOOPBACK)
                .initializers(context ->
                        TestPropertyValues.of(variables).applyTo(context.getEnvironment(), Type.SYSTEM_ENVIRONMENT))
                .run();
    }

    private static void assertFails(CapturedOutput output, String told, String... variables) {
        try (ConfigurableApplicationContext started = run(variables)) {
            throw new AssertionError("Started: " + started);
        } catch (RuntimeException expected) {
            assertThat(output).contains("APPLICATION FAILED TO START").contains(told);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"orders\"", "' orders '", "orders "})
    void spacesAndQuotesAreNotPartOfTheClustersName(String name) {
        try (ConfigurableApplicationContext context = run("GRAPEVINE_CLUSTER=" + name)) {
            assertThat(context.getBean(Grapevine.class).cluster()).isEqualTo("orders");
        }
        try (ConfigurableApplicationContext context = run("SPRING_APPLICATION_NAME=" + name)) {
            assertThat(context.getBean(Grapevine.class).cluster()).isEqualTo("orders");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"24MiB", "24 MiB", "24Mi", "24m", "24mb", "'24576 KiB'", "24MB"})
    void sizesAndDurationsMayBeWrittenAsInTheManual(String size) {
        try (ConfigurableApplicationContext context = run(
                "GRAPEVINE_CLUSTER=orders",
                "GRAPEVINE_NAME=5 m",
                "GRAPEVINE_TOPICS_RETAINED=" + size,
                "GRAPEVINE_STATE_BUDGET=" + size,
                "GRAPEVINE_DRAIN_TIMEOUT=3 s",
                "GRAPEVINE_MAPS_READYTIMEOUT=3 min")) {
            GrapevineProperties properties = context.getBean(GrapevineProperties.class);
            Grapevine node = context.getBean(Grapevine.class);

            assertThat(properties.topics().retained().toBytes()).isEqualTo(24 << 20);
            assertThat(properties.maps().readyTimeout()).hasMinutes(3);
            assertThat(node.self().name()).isEqualTo("5 m");
        }
    }

    /** In YAML, that is a path which is not indented. Starting without storage would lose the data. */
    @Test
    void anEmptyStorageGroupFailsTheStart(CapturedOutput output) {
        assertFails(output, "grapevine.storage", "GRAPEVINE_CLUSTER=orders", "GRAPEVINE_STORAGE=");
    }

    @Test
    void aTrailingCommaAndQuotesAroundTheSeedsDoNoHarm() {
        try (ConfigurableApplicationContext first = run("GRAPEVINE_CLUSTER=orders")) {
            Grapevine one = first.getBean(Grapevine.class);
            try (ConfigurableApplicationContext second = run(
                    "GRAPEVINE_CLUSTER=orders",
                    "GRAPEVINE_SEEDS=\"" + one.self().address() + ",\"")) {
                for (Grapevine node : List.of(one, second.getBean(Grapevine.class))) {
                    node.views().takeUntil(members -> members.size() == 2).blockLast(RealNodeTest.SOON);
                }
            }
        }
    }

    @Test
    @Tag("full")
    void valuesOfEveryTypeMayBeQuoted() {
        try (ConfigurableApplicationContext context = run(
                "GRAPEVINE_CLUSTER=orders",
                "GRAPEVINE_ENABLED='true'",
                "GRAPEVINE_BIND='127.0.0.1:0'",
                "GRAPEVINE_ZONE='a'",
                "GRAPEVINE_EXPECTED_MEMBERS='3'",
                "GRAPEVINE_MAX_PEERS='40'",
                "GRAPEVINE_STATE_BUDGET='8MB'",
                "GRAPEVINE_DRAIN_TIMEOUT='1s'",
                "GRAPEVINE_SHUTDOWN_TIMEOUT='10s'")) {
            Grapevine node = context.getBean(Grapevine.class);
            assertThat(node.self().zone()).isEqualTo("a");
            assertThat(node.currentQuorum().expected()).isEqualTo(3);
        }
    }

    @Test
    void aNegativeLastCopyTimeoutIsRefused(CapturedOutput output) {
        assertFails(
                output,
                "grapevine.jobs.last-copy-timeout",
                "GRAPEVINE_JOBS_LAST_COPY_TIMEOUT=-1s",
                "GRAPEVINE_CLUSTER=orders");
    }

    @Test
    void aMissingUnitIsReportedBeforeTheFailureThatItCauses(CapturedOutput output) {
        assertFails(output, "Write 5s or 5ms.", "GRAPEVINE_MEMBERSHIP_PROBE_INTERVAL=5", "GRAPEVINE_CLUSTER=orders");
    }

    @Test
    void aPropertyThatDoesNotExistIsNamedInTheLog(CapturedOutput output) {
        run("GRAPEVINE_CLUSTER=orders", "GRAPEVINE_CLUSTR=orders", "GRAPEVINE_BIND_PORT=7947")
                .close();
        assertThat(output)
                .contains("unknown property 'grapevine.clustr'")
                .contains("unknown property 'grapevine.bind.port'");
    }

    @Test
    void unknownPropertiesAreReportedInEveryGroup(CapturedOutput output) {
        List<String> unknown = List.of(
                "grapevine.expected.members",
                "grapevine.leases-rule",
                "grapevine.max.peers",
                "grapevine.streams.retension",
                "grapevine.streams",
                "grapevine.caches.names",
                "grapevine.tracing.enabled.topics",
                "grapevine.workers.enabled.mails",
                "grapevine.state.budget.max",
                "grapevine.backup.path.daily",
                "grapevine.topics.backlogs");
        new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties(LOOPBACK)
                .properties("grapevine.cluster=orders")
                .run(unknown.stream().map(name -> "--" + name + "=1").toArray(String[]::new))
                .close();
        assertThat(unknown).allSatisfy(name -> assertThat(output).contains("unknown property '" + name + "'"));
    }

    @Test
    void noPropertyOfBrowserStreamsIsReportedAsUnknown(CapturedOutput output) {
        Stream<String> variables = Stream.of(GrapevineStreamsProperties.class.getRecordComponents())
                .map(component -> "GRAPEVINE_STREAMS_"
                        + component.getName().replaceAll("[A-Z]", "_$0").toUpperCase(Locale.ROOT) + "="
                        + (component.getName().equals("heartbeat") ? 1_000 : 100_000));
        run(Stream.concat(Stream.of("GRAPEVINE_CLUSTER=orders"), variables).toArray(String[]::new))
                .close();
        assertThat(output).doesNotContain("unknown property 'grapevine.streams");
    }

    @Test
    void whatOthersReadIsNoMistake(CapturedOutput output) {
        run(
                        "GRAPEVINE_CLUSTER=orders",
                        "GRAPEVINE_METADATA_STAGE=live",
                        "GRAPEVINE_MEMBERSHIP_PROBEINTERVAL=1s",
                        "GRAPEVINE_MEMBERSHIP_PROBE_TIMEOUT=300ms",
                        "GRAPEVINE_EXPECTED_MEMBERS=1",
                        "GRAPEVINE_CACHES_0=prices",
                        "GRAPEVINE_MAX_PEERS=40",
                        "GRAPEVINE_HTTP_EXCLUDED_PATHS_0=/live",
                        "GRAPEVINE_SERVICE_HOST=10.0.0.1",
                        "GRAPEVINE_PORT=tcp://10.0.0.1:7946",
                        "GRAPEVINE_PORT_7946_TCP=tcp://10.0.0.1:7946")
                .close();
        assertThat(output.toString().lines())
                .filteredOn(line -> line.contains("Ignoring unknown property"))
                .allMatch(line -> line.contains("systemProperties")); // the build sets one for other tests
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "no", "0", "FALSE", "\"false\""})
    void thereAreManyWordsForNo(String no) {
        try (ConfigurableApplicationContext context = run("GRAPEVINE_ENABLED=" + no)) {
            assertThat(context.getBeansOfType(Grapevine.class)).isEmpty();
            assertThat(context.getBeansOfType(GrapevineLifecycle.class)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "yes", "1", "True"})
    void andForYes(String yes) {
        try (ConfigurableApplicationContext context = run("GRAPEVINE_ENABLED=" + yes, "GRAPEVINE_CLUSTER=orders")) {
            assertThat(context.getBeansOfType(Grapevine.class)).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"perhaps", ""})
    void aWordThatIsNeitherFailsTheStart(String word, CapturedOutput output) {
        assertFails(output, "grapevine.enabled", "GRAPEVINE_ENABLED=" + word, "GRAPEVINE_CLUSTER=orders");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    GRAPEVINE_SEEDS=7946              | Write localhost:7946.
                    GRAPEVINE_SEEDS=:7947             | Write localhost:7947.
                    GRAPEVINE_BIND=7946               | Write 0.0.0.0:7946.
                    GRAPEVINE_ADVERTISE=0.0.0.0       | Leave it unset
                    GRAPEVINE_ADVERTISE=[::]:7946     | Leave it unset
                    GRAPEVINE_SEEDS=::1:7946          | Write [::1]:7946, or [::1:7946]
                    GRAPEVINE_SEEDS=1:2:3:4:5:6:7:8:7946 | Write [1:2:3:4:5:6:7:8]:7946
                    GRAPEVINE_SEED=orders-0:7946      | Write 'grapevine.seeds=orders-0:7946'.
                    GRAPEVINE_PORT=7947               | Write 'grapevine.bind=0.0.0.0:7947'.
                    GRAPEVINE_CACHE=prices,stock      | Write 'grapevine.caches=prices,stock'.
                    GRAPEVINE_CLUSTER_NAME=shop       | Write 'grapevine.cluster=shop'.
                    GRAPEVINE_SEEDS=a:1,${PEERS}      | The placeholder could not be resolved.
                    GRAPEVINE_SEEDS=service:orders    | ReactiveDiscoveryClient
                    GRAPEVINE_LINKS_MAXFRAME=4        | add a unit: 4KB or 4MB.
                    GRAPEVINE_LINKS_WEIGHTS_BULK=65   | 'grapevine.links.weights'
                    GRAPEVINE_GOSSIP_BYTESPERSECOND=4 | add a unit: 4KB or 4MB.
                    """)
    void whatCanBeMeantInTwoWaysFailsTheStartAndTellsWhatToWrite(String variable, String told, CapturedOutput output) {
        assertFails(output, told, variable, "GRAPEVINE_CLUSTER=orders");
    }

    @Test
    void servicesWithoutAValueForTheClustersNameDoNotMeet(CapturedOutput output) {
        assertFails(output, "The placeholder could not be resolved.", "GRAPEVINE_CLUSTER=${CLUSTER}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    GRAPEVINE_TOPICS_MAXPAYLOAD=8     | add a unit: 8KB or 8MB.
                    GRAPEVINE_TOPICS_RETAINED=64      | add a unit: 64KB or 64MB.
                    GRAPEVINE_MAPS_MAXENTRY=512       | add a unit: 512KB or 512MB.
                    """)
    void aSizeOfAFewBytesIsTakenAsWrittenWithAWarning(String variable, String told, CapturedOutput output) {
        try (ConfigurableApplicationContext context = run(variable, "GRAPEVINE_CLUSTER=orders")) {
            assertThat(context.getBeansOfType(Grapevine.class)).hasSize(1);
        }
        assertThat(output).contains(told);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "::1",
                "[::1]:7946",
                "2001:db8::1234",
                "fd00:1:2:3:4:5:6:7946",
                "fe80::1%eth0",
                "10.0.0.1",
                "orders-0"
            })
    void addressesThatAreClearAreTaken(String address) {
        AddressValidator.checkSeeds(List.of(address));
    }

    @Test
    void kubernetesMayHaveAServiceNamedGrapevine() {
        try (ConfigurableApplicationContext context = run(
                "GRAPEVINE_CLUSTER=orders",
                "GRAPEVINE_SERVICE_HOST=10.0.0.1",
                "GRAPEVINE_SERVICE_PORT=7946",
                "GRAPEVINE_PORT=tcp://10.0.0.1:7946",
                "GRAPEVINE_PORT_7946_TCP=tcp://10.0.0.1:7946",
                "GRAPEVINE_PORT_7946_TCP_ADDR=10.0.0.1")) {
            assertThat(context.getBean(Grapevine.class).cluster()).isEqualTo("orders");
        }
    }

    @Test
    void aSeedInAListIsNamedToo(CapturedOutput output) {
        assertFails(
                output,
                "Write localhost:7946.",
                "GRAPEVINE_SEEDS_0=a:1",
                "GRAPEVINE_SEEDS_1=7946",
                "GRAPEVINE_CLUSTER=c");
    }

    @Test
    void whoMissesTheNodeIsToldThatItIsSwitchedOff(CapturedOutput output) {
        try (ConfigurableApplicationContext started = run(NeedsNode.class, "GRAPEVINE_ENABLED=off")) {
            throw new AssertionError("Started: " + started);
        } catch (RuntimeException expected) {
            assertThat(output)
                    .contains("Parameter 0 of method greeting in")
                    .contains("the node is disabled by 'grapevine.enabled=off'");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(GrapevineAutoConfiguration.class)
    static class App {}

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(GrapevineAutoConfiguration.class)
    static class NeedsNode {
        @Bean
        String greeting(Grapevine grapevine) {
            return grapevine.cluster();
        }
    }
}
