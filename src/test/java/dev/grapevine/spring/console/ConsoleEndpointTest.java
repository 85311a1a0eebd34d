package dev.grapevine.spring.console;

import static dev.grapevine.spring.console.ConsoleClient.PREFIX;
import static dev.grapevine.spring.console.ConsoleClient.READ_ONLY;
import static dev.grapevine.spring.console.ConsoleClient.UNRESTRICTED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.WorkQueue;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;

@NullMarked
@Tag("ci")
@Tag("real-time")
class ConsoleEndpointTest {

    private static final String JOBS = "/jobs?name=mails&state=delayed";
    private static final String JOB = "{\"name\":\"mails\",\"id\":\"reminder\"}";

    WebApplicationType type() {
        return WebApplicationType.REACTIVE;
    }

    private ConsoleClient run(String... properties) {
        return new ConsoleClient(type(), properties);
    }

    private static WorkQueue<String> enqueue(ConsoleClient console) {
        WorkQueue<String> queue = console.node.queue("mails", Codecs.utf8());
        queue.enqueue("private text", JobOptions.defaults().withId("reminder").withDelay(Duration.ofHours(1)))
                .block(Await.PATIENCE);
        return queue;
    }

    private static String basic(String user) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":secret").getBytes(UTF_8));
    }

    @Test
    void openingAllEndpointsDoesNotEnableTheConsole() {
        try (ConsoleClient console = run("management.endpoints.access.default=unrestricted")) {
            assertThat(console.get("").statusCode()).isEqualTo(404);
            assertThat(console.get("/status").statusCode()).isEqualTo(404);
            assertThat(console.context.getBeanNamesForType(IncidentRecorder.class))
                    .isEmpty();
        }
    }

    @Test
    void readOnlyAccessShowsJobsWithoutPayloadsAndChangesNothing() {
        try (ConsoleClient console = run(
                UNRESTRICTED,
                "management.endpoints.access.max-permitted=read-only",
                "spring.jackson.property-naming-strategy=SNAKE_CASE",
                "management.endpoints.jackson.isolated-json-mapper=false")) {
            WorkQueue<String> queue = enqueue(console);
            console.node
                    .map("carts", Codecs.utf8())
                    .put("private key", "private value")
                    .block(Await.PATIENCE);

            assertThat(console.json("/status").required("canAct").asBoolean()).isFalse();
            assertThat(console.get("/status").body()).contains("carts").doesNotContain("private");
            assertThat(console.get(JOBS).body()).contains("reminder").doesNotContain("private");
            assertThat(console.post("cancel-job", JOB)).startsWith("405");
            assertThat(queue.stats().delayed()).isOne();
        }
    }

    @Test
    void actionsPassCsrfProtectionOnAManagementPortWithAPrefix() {
        try (ConsoleClient console = run(
                UNRESTRICTED,
                "secured=true",
                "management.server.port=0",
                "management.server.address=127.0.0.1",
                "management.server.base-path=/ops",
                "management.endpoints.web.path-mapping.grapevineconsole=admin/cluster",
                PREFIX + "show-values=when-authorized",
                PREFIX + "roles=ADMIN")) {
            console.path = "/ops/actuator/admin/cluster";
            WorkQueue<String> queue = enqueue(console);
            String[] ann = {"Authorization", basic("ann")};

            assertThat(console.get("/status").statusCode()).isEqualTo(401);
            HttpResponse<String> page = console.get("", ann);
            assertThat(page.body()).contains("src=\"./cluster/assets/fallback.js\"");
            assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
                    .matches("default-src 'none'; script-src 'self' 'sha256-[^']+'; style-src 'self' 'sha256-[^']+';.*")
                    .doesNotContain("unsafe");
            assertThat(console.get("/assets/console.js", ann)
                            .headers()
                            .firstValue("Content-Type")
                            .orElseThrow())
                    .startsWith("text/javascript");
            assertThat(console.get(JOBS, "Authorization", basic("bob")).body())
                    .contains("reminder")
                    .doesNotContain("private text");
            assertThat(console.get(JOBS, ann).body()).contains("private text");
            assertThat(console.post("cancel-job", JOB, ann)).matches("(?s)40[13].*");
            assertThat(queue.stats().delayed()).isOne();

            String[] token = console.get("?csrf", ann)
                    .headers()
                    .firstValue("Grapevine-Csrf")
                    .orElseThrow()
                    .split(" ", -1);
            List<String> log = LogLines.withInfo(ConsoleEndpoint.class.getName(), () -> assertThat(
                            console.post("cancel-job", JOB, ann[0], ann[1], token[0], token[1]))
                    .isEqualTo("200 {\"changed\":1}"));

            assertThat(log)
                    .singleElement()
                    .asString()
                    .contains("User 'ann' requested cancel-job on 'mails', job reminder");
            assertThat(queue.stats().delayed()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"cors=true", "management.endpoints.web.cors.allowed-origins=*"})
    void anotherSiteCannotActEvenIfTheApplicationGrantsCors(String cors) {
        try (ConsoleClient console = run(UNRESTRICTED, cors, "management.endpoints.web.cors.allowed-methods=*")) {
            WorkQueue<String> queue = enqueue(console);
            String withQuery = "cancel-job?name=mails&id=reminder";

            assertThat(console.post(withQuery, "")).startsWith("415");
            assertThat(console.post(withQuery, JOB, "Content-Type", "text/plain"))
                    .startsWith("415");
            assertThat(console.post(withQuery, "a=b", "Content-Type", "application/x-www-form-urlencoded"))
                    .startsWith("415");
            assertThat(console.get("/" + withQuery).statusCode()).isEqualTo(400);
            assertThat(console.post(
                            "cancel-job",
                            JOB,
                            "Origin",
                            "http://shop.exam",
                            "Cookie",
                            "grapevine-origin=http://shop.example"))
                    .startsWith("403");
            assertThat(console.post("cancel-job", JOB, "Sec-Fetch-Site", "same-site"))
                    .startsWith("403");
            assertThat(queue.stats().delayed()).isOne();

            assertThat(console.post(
                            "cancel-job",
                            JOB,
                            "Origin",
                            "http://shop.example",
                            "Cookie",
                            "a=b; grapevine-origin=http://shop.example"))
                    .isEqualTo("200 {\"changed\":1}");
        }
    }

    @Test
    void theConsoleAtTheRootOfTheManagementPortLeavesTheApplicationsPortAlone() {
        try (ConsoleClient console = run(
                READ_ONLY,
                "management.server.port=0",
                "management.server.address=127.0.0.1",
                "management.endpoints.web.base-path=/",
                "management.endpoints.web.exposure.include=grapevineconsole",
                "management.endpoints.web.path-mapping.grapevineconsole=/")) {
            console.path = "";

            assertThat(console.get("/", "Accept", "text/html").body()).contains("src=\"././assets/fallback.js\"");
            assertThat(console.get("/assets/console.js").headers().map()).containsKey("content-security-policy");
            console.portProperty = "local.server.port";
            assertThat(console.get("/assets/console.js").headers().map()).doesNotContainKey("content-security-policy");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "own-json=true",
                "only-json=true",
                "own-json=true management.server.port=0 management.server.address=127.0.0.1"
            })
    void theApplicationsOwnJsonConverterDoesNotChangeTheAnswers(String properties) {
        try (ConsoleClient console = run((UNRESTRICTED + " " + properties).split(" ", -1))) {
            assertThat(console.get("").body()).startsWith("<!doctype html>");
            assertThat(console.json("/status").required("cluster").asString()).isEqualTo("shop");
            assertThat(console.get("/status")
                            .headers()
                            .firstValue("Content-Type")
                            .orElseThrow())
                    .startsWith("application/json");
            assertThat(console.post("cancel-job", JOB)).isEqualTo("200 {\"changed\":0}");
            assertThat(console.post("explode", "{}")).startsWith("400 {");
        }
    }

    @Test
    void anActionWithAKeyRunsOnceWhicheverInstancesReceiveIt() {
        try (ConsoleClient one = run(UNRESTRICTED);
                ConsoleClient other =
                        run(UNRESTRICTED, "grapevine.seeds=" + one.node.self().address())) {
            WorkQueue<String> queue = enqueue(one);
            String request = JOB.replace("}", ",\"key\":\"" + ActionArbiter.originOf(one.node.self()) + "/1\"}");
            Await.until("the initial sync", () -> other.node.initialSync().isReady());

            assertThat(other.post("cancel-job", request)).isEqualTo("200 {\"changed\":1}");
            enqueue(one);

            assertThat(one.post("cancel-job", request)).isEqualTo("200 {\"repeated\":true}");
            assertThat(other.post("cancel-job", request)).isEqualTo("200 {\"repeated\":true}");
            assertThat(other.post("cancel-job", request.replace("/1", "0/1")))
                    .as("a key of another epoch")
                    .startsWith("503")
                    .contains("\"retryable\":true");
            assertThat(queue.stats().delayed()).isOne();
        }
    }

    @Test
    void withoutAMajorityChangesAreRefusedAndTheLocksAreUnknown() {
        try (ConsoleClient console = run(
                UNRESTRICTED,
                "grapevine.expected-members=2",
                "grapevine.maps.ready-grace-period=0s",
                "management.endpoint.grapevinestores.access=unrestricted")) {
            WorkQueue<String> queue = enqueue(console);
            console.node.map("mails", Codecs.utf8()).put("key", "value").block(Await.PATIENCE);

            for (String action :
                    "cancel-job run-job retry-job drop-job retry-dead-jobs drop-dead-jobs drop-store".split(" ", -1)) {
                assertThat(console.post(action, JOB))
                        .startsWith("503")
                        .contains("Nothing was changed, because there is no majority", "\"retryable\":true");
            }
            assertThat(console.get("/locks").body()).contains("The locks are unknown");
            assertThat(console.post("retire-members", "{}")).startsWith("200");
            console.path = "/actuator/grapevinestores";
            assertThat(console.delete("?name=mails")).startsWith("503").contains("there is no majority");

            assertThat(queue.stats().delayed()).isOne();
            assertThat(console.node.map("mails", Codecs.utf8()).get("key")).isEqualTo("value");
        }
    }

    @Test
    void aJobIsOverdueAfterFifteenMinutesOfWaitingButNotOfRunning() {
        try (ConsoleClient console = run(READ_ONLY, "grapevine.drain-timeout=0s")) {
            WorkQueue<String> queue = console.node.queue("reports", Codecs.utf8());
            queue.work(1, job -> Mono.never()).block(Await.PATIENCE);
            queue.enqueue("long").block(Await.PATIENCE);
            Await.until(
                    "the start",
                    () -> console.json("/jobs?name=reports&state=running")
                                            .required("total")
                                            .asInt()
                                    == 1
                            && queue.stats().running() == 1);
            Instant started = Instant.now();
            assertThat(problemsAt(console, started.plus(Duration.ofMinutes(90))))
                    .isEmpty();

            queue.enqueue("behind").block(Await.PATIENCE);
            Await.until("the second job", () -> queue.stats().waiting() == 2);

            assertThat(problemsAt(console, started.plusMillis(900_900))).isEmpty();
            assertThat(problemsAt(console, started.plus(Duration.ofMinutes(16))))
                    .containsExactly("overdue");
        }
    }

    private static List<String> problemsAt(ConsoleClient console, Instant now) {
        StatusReader reader = new StatusReader(console.context.getBean(InstanceReporter.class), () -> now);
        return reader.read(false, "", null).troubled().items().stream()
                .flatMap(queue -> queue.problems().stream())
                .toList();
    }

    @Test
    void badRequestsAreRefusedWithTheirCause() {
        try (ConsoleClient console = run(UNRESTRICTED)) {
            assertThat(console.post("cancel-job", JOB)).isEqualTo("200 {\"changed\":0}");
            assertThat(console.post("drop-job", "{\"name\":\"mails\"}"))
                    .startsWith("400")
                    .contains("'id' is missing");
            assertThat(console.post("run-task", "{\"name\":\"other\"}"))
                    .startsWith("400")
                    .contains("'other' is unknown");
            assertThat(console.post("explode", "{}")).startsWith("400");
            assertThat(console.get("/jobs?name=mails&state=lost").body()).contains("state must be");
            assertThat(console.get(JOBS + "&limit=501").body()).contains("limit must be 1 to 500");
            assertThat(console.json(JOBS + "&offset=2147483647").required("items"))
                    .isEmpty();
            assertThat(console.get("/assets/missing.js").statusCode()).isEqualTo(404);
            assertThat(console.get("/assets/..%2Fclient.js").statusCode()).isIn(400, 404);
        }
    }

    @Test
    void anInstanceShowsTheLocksAndTheTaskErrorOfAPeerWithoutAWebServer() {
        try (ConsoleClient console =
                        run(READ_ONLY, "grapevine.name=web", "management.endpoint.health.show-details=always");
                ConsoleClient worker = new ConsoleClient(
                        WebApplicationType.NONE,
                        READ_ONLY,
                        "grapevine.name=worker",
                        "spring.application.version=2.0",
                        "grapevine.seeds=" + console.node.self().address())) {
            Leases leases = worker.context.getBean(Leases.class);
            Disposable term = leases.lead("importer", lease -> Mono.never()).subscribe();
            leases.runNow("billing").blockLast(Await.PATIENCE);

            Await.until("the lock", () -> console.json("/locks")
                    .at("/items/0/holder")
                    .asString("")
                    .equals("worker"));
            Await.until(
                    "the report",
                    () -> console.json("/status")
                                    .at("/members/1/report/tasks/0/last/failures")
                                    .asInt(0)
                            == 1);
            JsonNode report = console.json("/status").at("/members/1/report");
            assertThat(console.json("/status").at("/members/1/origin")).isEqualTo(report.required("origin"));
            assertThat(report.required("version").asString()).isEqualTo("2.0");
            assertThat(report.at("/tasks/0/last/error").asString()).contains("no such table");
            console.path = "/actuator/health";
            assertThat(console.json("").at("/components/grapevine").toString())
                    .contains("\"failingTasks\":[\"billing\"]", "\"UP\"");
            assertThat(console.context
                            .getBean(MeterRegistry.class)
                            .get("grapevine.schedule.failures")
                            .gauge()
                            .value())
                    .isOne();
            term.dispose();
        }
    }
}
