package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
class ScheduledMethodsTest {

    private final Deque<ConfigurableApplicationContext> contexts = new ArrayDeque<>();

    @AfterEach
    void close() {
        contexts.forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void twoInstancesRunEachPlannedTimeOnceAndTheSecondTakesOver() {
        ConfigurableApplicationContext first = start(application(Tasks.class));
        ConfigurableApplicationContext second = start(application(Tasks.class)
                .properties("grapevine.seeds="
                        + first.getBean(Grapevine.class).self().address()));
        Tasks old = first.getBean(Tasks.class);
        Tasks renewed = second.getBean(Tasks.class);
        int before = old.reactive.size();
        Await.until("runs of both", () -> old.reactive.size() + renewed.reactive.size() > before + 2);

        first.close();
        int handedOver = renewed.blocking.size();
        Await.until("runs of the second", () -> renewed.blocking.size() > handedOver + 2);

        assertThat(renewed.blocking).isSorted().doesNotHaveDuplicates().noneMatch(old.blocking::contains);
        assertThat(renewed.reactive).noneMatch(old.reactive::contains);
    }

    @Test
    void tasksRunAgainAfterTheContextRestarts() {
        ConfigurableApplicationContext context = start(application(Tasks.class));
        Tasks tasks = context.getBean(Tasks.class);

        context.stop();
        tasks.blocking.clear();
        context.start();

        Await.until("a run", () -> !tasks.blocking.isEmpty());
    }

    @Test
    @Tag("ci")
    void aPausedContextRunsNoTaskUntilItIsRestarted() {
        ConfigurableApplicationContext context = start(application(Tasks.class));
        List<Instant> runs = context.getBean(Tasks.class).blocking;
        Await.until("a run", () -> !runs.isEmpty());

        context.pause();
        Instant paused = Instant.now();
        List<Instant> control = start(application(Tasks.class)).getBean(Tasks.class).blocking;
        Await.until("runs of another context", () -> control.size() > 2);
        assertThat(runs).allMatch(paused::isAfter);
        context.restart();

        Await.until("a later run", () -> runs.stream().anyMatch(paused::isBefore));
    }

    @Test
    void eachRunIsWithinAnObservation() {
        Observed task = start(application(Observed.class)).getBean(Observed.class);

        Await.until("a run", () -> !task.names.isEmpty());

        assertThat(task.names).containsOnly("task observed");
    }

    @Test
    @Tag("ci")
    void metersAndTheEndpointShowTheLastAndNextRun(CapturedOutput log) {
        ConfigurableApplicationContext context = start(application(Tasks.class, Failing.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        "server.address=127.0.0.1", "server.port=0", "management.endpoints.web.exposure.include=*"));
        MeterRegistry meters = context.getBean(MeterRegistry.class);

        Await.until(
                "a failed and a successful run",
                () -> runs(meters, "failing", "failed") > 0 && runs(meters, "blocking", "succeeded") > 0);

        double last = time(meters, "last", "blocking");
        assertThat(time(meters, "next", "blocking")).isGreaterThan(last).isLessThan(last + 60_000);
        assertThat(time(meters, "last", "yearly")).isNaN();
        String port = context.getEnvironment().getProperty("local.server.port");
        String json = WebClient.create()
                .get()
                .uri(URI.create("http://127.0.0.1:" + port + "/actuator/grapevine"))
                .retrieve()
                .bodyToMono(String.class)
                .block(Await.PATIENCE);
        assertThat(json)
                .containsPattern("\"name\":\"blocking\",\"last\":\\{\"planned\":\"20")
                .containsPattern("\"name\":\"yearly\",(\"last\":null,)?\"next\":\"20..-12-31T15:00:00Z\"")
                .doesNotContain("\"off\"");
        assertThat(log).contains("the scheduled task 'failing' failed in its run for", "No printer");
    }

    private static double runs(MeterRegistry meters, String task, String outcome) {
        return meters.get("grapevine.schedule.runs")
                .tags("task", task, "outcome", outcome)
                .functionCounter()
                .count();
    }

    private static double time(MeterRegistry meters, String which, String task) {
        return meters.get("grapevine.schedule." + which)
                .tag("task", task)
                .timeGauge()
                .value(TimeUnit.MILLISECONDS);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a=b                          | a=b                         | true
            grapevine.expected-members=3 | grapevine.leases.rule=ALL   | false
            a=b                          | grapevine.leases.rule="all" | false
            grapevine.expected-members=3 | grapevine.seeds=local:      | true
            grapevine.expected-members=3 | grapevine.seeds="local:"    | true
            """)
    @Tag("ci")
    void aLoneInstanceLocksUnderAMajorityUnlessTheRuleIsSet(String one, String other, boolean isMajority) {
        ConfigurableApplicationContext context =
                start(application().properties(one, other, "grapevine.maps.ready-grace-period=0s"));
        Leases leases = context.getBean(Leases.class);

        assertThat(leases.rule()).isEqualTo(isMajority ? Replicas.majority() : Replicas.all());
        assertThat(leases.tryRun("a", lease -> Mono.empty()).block(Await.PATIENCE))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cron=0 4 * * *                  | must consist of 6 fields
            cron=0 0 0 30 2 *               | never matches
            zone=Berlin                     | Unknown time-zone ID: Berlin
            rate=5s                         | set exactly one of cron, fixedRate and fixedDelay
            delay=5s                        | set exactly one of cron, fixedRate and fixedDelay
            cron=                           | set exactly one of cron, fixedRate and fixedDelay
            task=                           | must be 1 to 1024 characters
            repeats=-1                      | maxRepeats must be a number from 0
            lateness=3600                   | maxLateness needs a unit
            lateness=10ms                   | maxLateness must be at least 1 s
            task=other                      | the name 'other' is already used by
            """)
    @Tag("full")
    void anInvalidAttributeFailsTheStartAndNamesTheMethod(String property, String message) {
        assertThatThrownBy(() -> start(application(Configurable.class).properties(property)))
                .hasMessageContainingAll("@GrapevineScheduled method", "Configurable.configured", message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            10ms | A fixed delay must be at least 100 ms
            soon | 'soon' is not a valid duration
            """)
    @Tag("full")
    void anInvalidDelayFailsTheStartAndNamesTheMethod(String delay, String message) {
        assertThatThrownBy(() -> start(application(Configurable.class).properties("cron=-", "delay=" + delay)))
                .hasMessageContainingAll("Configurable.configured", message);
    }

    @Test
    @Tag("ci")
    void aFixedDelayCountsFromTheEndOfTheMethod(CapturedOutput output) {
        ConfigurableApplicationContext context = start(application(Delayed.class));
        List<Long> times = context.getBean(Delayed.class).startsAndEnds;

        Await.until("two runs", () -> times.size() > 2);

        assertThat(times.get(2) - times.get(1)).isGreaterThanOrEqualTo(200);
        assertThat(output).contains("'delayed': fixedDelay=200 has no unit");
        assertThat(context.getBean(Leases.class).lastRun("off")).isEmpty();
    }

    @Test
    @Tag("ci")
    void attributesAreUnquotedAndARateWithoutAUnitIsReported(CapturedOutput output) {
        start(application(Configurable.class)
                .properties(
                        "cron='-'", "rate='3600'", "repeats='1'", "lateness='2h'", "grapevine.tracing.enabled='no'"));

        assertThat(output)
                .contains("'a': fixedRate=3600 has no unit, so it means 3600 milliseconds. Write 3600s or 3600ms.");
    }

    @Test
    @Tag("ci")
    void aMethodThatCouldRunWithoutItsLeaseFailsTheStart() {
        assertThatThrownBy(() -> start(application(Detached.class))).hasMessageContaining("Remove @Async");
        assertThatThrownBy(() -> start(application(Doubled.class))).hasMessageContaining("also has @Scheduled");
        assertThatThrownBy(() -> start(application(WithParameter.class))).hasMessageContaining("its parameters");
    }

    private static SpringApplicationBuilder application(Class<?>... beans) {
        return new SpringApplicationBuilder(Application.class)
                .sources(beans)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=reports", "grapevine.bind=127.0.0.1:0");
    }

    private ConfigurableApplicationContext start(SpringApplicationBuilder application) {
        ConfigurableApplicationContext context = application.run();
        contexts.push(context);
        return context;
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    static class Tasks {
        final List<Instant> blocking = new CopyOnWriteArrayList<>();
        final List<Instant> reactive = new CopyOnWriteArrayList<>();

        @GrapevineScheduled(name = "blocking", cron = "-", fixedRate = "200ms")
        void blocking(Instant planned) {
            blocking.add(Mono.just(planned).delayElement(Duration.ofMillis(1)).block());
        }

        @GrapevineScheduled(name = "reactive", cron = "* * * * * *")
        Mono<Boolean> reactive(Lease lease, Instant planned) {
            return Mono.fromSupplier(() -> lease.isValid() && reactive.add(planned));
        }

        @GrapevineScheduled(name = "yearly", cron = "@yearly", zone = "Asia/Tokyo")
        void yearly() {}

        @GrapevineScheduled(name = "off", cron = "${absent:-}")
        void off() {}
    }

    static class Observed {
        final List<String> names = new CopyOnWriteArrayList<>();
        private final ObservationRegistry registry;

        Observed(ObservationRegistry registry) {
            this.registry = registry;
        }

        @GrapevineScheduled(name = "observed", fixedRate = "200ms")
        void run() {
            Observation current = registry.getCurrentObservation();
            names.add(current == null ? "none" : current.getContext().getContextualName());
        }
    }

    static class Delayed {
        final List<Long> startsAndEnds = new CopyOnWriteArrayList<>();

        @GrapevineScheduled(name = "delayed", fixedDelay = "${delay:200}")
        Mono<Long> run() {
            startsAndEnds.add(System.currentTimeMillis());
            return Mono.delay(Duration.ofMillis(250)).doOnNext(tick -> startsAndEnds.add(System.currentTimeMillis()));
        }

        @GrapevineScheduled(name = "off", fixedDelay = "-")
        void off() {}
    }

    static class Failing {
        @GrapevineScheduled(name = "failing", fixedRate = "PT0.2S")
        void print() {
            throw new IllegalStateException("No printer");
        }
    }

    static class Configurable {
        @GrapevineScheduled(
                name = "${task:a}",
                cron = "${cron:@daily}",
                zone = "${zone:UTC}",
                fixedRate = "${rate:}",
                fixedDelay = "${delay:}",
                maxRepeats = "${repeats:0}",
                maxLateness = "${lateness:}")
        void configured() {}

        @GrapevineScheduled(name = "other", cron = "@daily")
        void other() {}
    }

    static class Detached {
        @Async
        @GrapevineScheduled(name = "a", cron = "@daily")
        void run() {}
    }

    static class Doubled {
        @Scheduled(cron = "@daily")
        @GrapevineScheduled(name = "a", cron = "@daily")
        void run() {}
    }

    static class WithParameter {
        @GrapevineScheduled(name = "a", cron = "@daily")
        void run(String unknown) {}
    }
}
