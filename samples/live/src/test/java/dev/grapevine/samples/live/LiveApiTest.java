package dev.grapevine.samples.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.test.web.reactive.server.WebTestClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** One instance, over HTTP. Every body is read, because an unread one leaks its buffer. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {"grapevine.name=solo", "grapevine.seeds="})
class LiveApiTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    @LocalServerPort
    int port;

    private WebTestClient client;

    @BeforeEach
    void connect() {
        client = WebTestClient.bindToServer()
                .baseUrl("http://127.0.0.1:" + port)
                .responseTimeout(SOON)
                .build();
    }

    @Test
    void theStreamTellsWhoWeAreBeforeTheMembers() {
        StepVerifier.create(events().filter(event -> List.of("hello", "member").contains(event.event()))
                        .next())
                .assertNext(event -> {
                    assertThat(event.event()).isEqualTo("hello");
                    assertThat(parse(event.data())).containsEntry("cluster", "live");
                })
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void theMembersAreToldAsTheyAre() {
        StepVerifier.create(first("member"))
                .assertNext(member ->
                        assertThat(member).containsEntry("name", "solo").containsEntry("change", "JOINED"))
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void whatIsSaidComesOnTheStreamAndIsRememberedForTheNextPage() {
        client.post()
                .uri("/api/chat")
                .bodyValue(new LiveController.ChatRequest("Ann", "hello"))
                .exchange()
                .expectStatus()
                .isAccepted();

        for (int page = 0; page < 2; page++) {
            StepVerifier.create(first("chat"))
                    .assertNext(line -> assertThat(line)
                            .containsEntry("author", "Ann")
                            .containsEntry("text", "hello")
                            .containsEntry("instance", "solo"))
                    .expectComplete()
                    .verify(SOON);
        }
    }

    @Test
    void aFlagIsSetAndRemoved() {
        client.put()
                .uri("/api/flags/beta")
                .bodyValue(Map.of("enabled", true))
                .exchange()
                .expectStatus()
                .isNoContent();
        StepVerifier.create(first("flag"))
                .assertNext(shown -> {
                    assertThat(shown).containsEntry("key", "beta");
                    assertThat(shown.get("value"))
                            .asInstanceOf(InstanceOfAssertFactories.MAP)
                            .containsEntry("enabled", true)
                            .containsEntry("instance", "solo");
                })
                .expectComplete()
                .verify(SOON);

        StepVerifier.create(named("flag").take(2))
                .expectNextCount(1) // the current value, so the stream is open before the removal
                .then(() -> client.delete()
                        .uri("/api/flags/beta")
                        .exchange()
                        .expectStatus()
                        .isNoContent())
                .assertNext(shown -> {
                    assertThat(shown).containsEntry("key", "beta");
                    assertThat(shown.get("value")).isNull();
                })
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void theInstancePublishesItsOwnLoad() {
        StepVerifier.create(first("load"))
                .assertNext(shown -> assertThat(shown.get("reading"))
                        .asInstanceOf(InstanceOfAssertFactories.MAP)
                        .hasEntrySatisfying("heapUsed", used -> assertThat(((Number) used).longValue())
                                .isPositive())
                        .hasEntrySatisfying("process", load -> assertThat(((Number) load).doubleValue())
                                .isBetween(0.0, 1.0)))
                .expectComplete()
                .verify(SOON);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Upper", "-dash", "a b", "aaaaaaaaaabbbbbbbbbbccccccccccddddddddddx"})
    void aFlagWithABadNameIsRefused(String name) {
        client.put()
                .uri("/api/flags/{name}", name)
                .bodyValue(Map.of("enabled", true))
                .exchange()
                .expectStatus()
                .isEqualTo(HttpStatus.BAD_REQUEST)
                .expectBody();
    }

    @Test
    void emptyAndEndlessTalkIsRefused() {
        for (LiveController.ChatRequest said : List.of(
                new LiveController.ChatRequest("Ann", "  "),
                new LiveController.ChatRequest("Ann", "x".repeat(501)),
                new LiveController.ChatRequest(null, "hello"))) {
            client.post()
                    .uri("/api/chat")
                    .bodyValue(said)
                    .exchange()
                    .expectStatus()
                    .isBadRequest()
                    .expectBody();
        }
    }

    @Test
    void aSingleInstanceRunsItsOwnJobsTwoAtATime() {
        submit(3).expectStatus().isAccepted();

        await().atMost(SOON).untilAsserted(() -> replica()
                .jsonPath("$.attempts[*].done")
                .isEqualTo(List.of(false, true, true))
                .jsonPath("$.unfinished")
                .isEqualTo(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 101})
    void aNumberOfJobsOutOfRangeIsRefused(int count) {
        submit(count).expectStatus().isBadRequest().expectBody();
    }

    @Test
    void healthAndTheEndpointShowTheNode() {
        client.get()
                .uri("/actuator/health/readiness")
                .exchange()
                .expectStatus()
                .isOk()
                .expectBody()
                .jsonPath("$.components.grapevine.details.cluster")
                .isEqualTo("live");
        client.get()
                .uri("/actuator/grapevine")
                .exchange()
                .expectStatus()
                .isOk()
                .expectBody()
                .jsonPath("$.members[0].name")
                .isEqualTo("solo");
        client.get()
                .uri("/actuator/metrics/grapevine.members?tag=state:alive")
                .exchange()
                .expectStatus()
                .isOk()
                .expectBody()
                .jsonPath("$.measurements[0].value")
                .isEqualTo(1.0);
    }

    @Test
    void anInstanceThatIsCutOffGoesOnServingAndIsHealed() {
        link(true);
        replica().jsonPath("$.cutSince").value(since -> assertThat((Long) since).isPositive());
        link(false);
        replica().jsonPath("$.cutSince").isEqualTo(0);
        link(false);
    }

    private WebTestClient.ResponseSpec submit(int count) {
        return client.post()
                .uri("/api/jobs")
                .bodyValue(new LiveController.JobsRequest(count))
                .exchange();
    }

    private void link(boolean cut) {
        client.put()
                .uri("/api/link")
                .bodyValue(new LiveController.LinkRequest(cut))
                .exchange()
                .expectStatus()
                .isNoContent();
    }

    private WebTestClient.BodyContentSpec replica() {
        return client.get().uri("/api/replica").exchange().expectStatus().isOk().expectBody();
    }

    private Mono<Map<String, Object>> first(String event) {
        return named(event).next();
    }

    private Flux<Map<String, Object>> named(String event) {
        return events().filter(one -> event.equals(one.event())).map(one -> parse(one.data()));
    }

    private static Map<String, Object> parse(String json) {
        return JsonMapper.shared().readValue(json, new TypeReference<>() {});
    }

    private Flux<ServerSentEvent<String>> events() {
        return client.get()
                .uri("/api/events")
                .accept(MediaType.TEXT_EVENT_STREAM)
                .exchange()
                .expectStatus()
                .isOk()
                .returnResult(new ParameterizedTypeReference<ServerSentEvent<String>>() {})
                .getResponseBody();
    }
}
