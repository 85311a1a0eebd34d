package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.GrapevineHealthIndicator;
import dev.grapevine.spring.session.RoundRobinBrowser.EventStream;
import dev.grapevine.test.LoopbackCluster;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.Session;

/** Spring Security on three WebFlux instances, with requests in strict round robin. */
@NullMarked
@Tag("ci")
@Tag("real-time")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SharedLoginsTest {

    private static final String REDIRECTED = "302";

    private final String cluster = LoopbackCluster.newName();
    private final MockIdentityProvider provider;
    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();

    SharedLoginsTest() throws JOSEException {
        provider = new MockIdentityProvider();
    }

    WebApplicationType type() {
        return WebApplicationType.REACTIVE;
    }

    @SuppressWarnings("unchecked")
    Map<String, Session> sessionsOf(ConfigurableApplicationContext instance, String user) {
        ReactiveFindByIndexNameSessionRepository<Session> index =
                instance.getBean(ReactiveFindByIndexNameSessionRepository.class);
        return index.findByPrincipalName(user).block();
    }

    void delete(ConfigurableApplicationContext instance, String id) {
        ReactiveSessionRepository<?> repository = instance.getBean(ReactiveSessionRepository.class);
        repository.deleteById(id).block();
    }

    @BeforeAll
    void startThree() {
        while (instances.size() < 3) {
            start();
        }
    }

    private void start() {
        String web = type() == WebApplicationType.REACTIVE ? "server.reactive" : "server.servlet";
        ConfigurableApplicationContext instance = new SpringApplicationBuilder(LoginApplication.class)
                .web(type())
                .properties(
                        "grapevine.sessions.enabled=true",
                        "grapevine.cluster=" + cluster,
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.expected-members=3",
                        "grapevine.maps.ready-grace-period=" + (instances.isEmpty() ? "0s" : "5s"),
                        "grapevine.seeds="
                                + instances.stream()
                                        .map(other -> other.getBean(Grapevine.class)
                                                .self()
                                                .address()
                                                .toString())
                                        .collect(Collectors.joining(",")),
                        "server.address=127.0.0.1",
                        "server.port=0",
                        web + ".session.timeout=7m",
                        web + ".session.cookie.name=SHOP",
                        web + ".session.cookie.same-site=strict",
                        "management.endpoints.web.exposure.include=*",
                        "provider=" + provider.uri())
                .run();
        instances.add(instance);
        ports.add(instance.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
    }

    private void stopOldest() {
        ports.remove(0);
        instances.remove(0).close();
    }

    @AfterAll
    void stop() {
        instances.forEach(ConfigurableApplicationContext::close);
        provider.close();
    }

    private RoundRobinBrowser loggedIn() {
        RoundRobinBrowser browser = new RoundRobinBrowser(ports);
        assertThat(browser.login().headers().firstValue("Location"))
                .get()
                .asString()
                .endsWith("/");
        return browser;
    }

    private List<String> atEach(RoundRobinBrowser browser) {
        return ports.stream().map(port -> browser.copy(List.of(port)).me()).toList();
    }

    @Test
    void aFormLoginACartAndALogoutHoldOnEveryInstance() {
        for (int round = 0; round < 10; round++) {
            RoundRobinBrowser browser = new RoundRobinBrowser(ports);
            assertThat(browser.me()).isEqualTo(REDIRECTED);
            assertThat(browser.submit("/login", "username=ann&password=wrong")
                            .headers()
                            .firstValue("Location"))
                    .get()
                    .asString()
                    .endsWith("/login?error");
            RoundRobinBrowser beforeLogin = browser.copy(ports);
            assertThat(browser.login().headers().firstValue("Location"))
                    .as("the saved request")
                    .get()
                    .asString()
                    .contains("/me");
            assertThat(browser.post("/cart/stolen", "").statusCode())
                    .as("without a CSRF token")
                    .isEqualTo(403);
            Stream.of("apple", "pear").forEach(item -> browser.submit("/cart/" + item, ""));
            assertThat(atEach(browser)).containsOnly("ann[apple, pear]");
            assertThat(atEach(beforeLogin)).containsOnly(REDIRECTED);

            RoundRobinBrowser beforeLogout = browser.copy(ports);
            browser.submit("/logout", "");

            assertThat(atEach(beforeLogout)).containsOnly(REDIRECTED);
            assertThat(atEach(browser)).containsOnly(REDIRECTED);
        }
    }

    @Test
    void anOAuth2LoginBeginsOnOneInstanceAndIsFoundAndEndedByPrincipalOnAnother() {
        RoundRobinBrowser browser = new RoundRobinBrowser(ports);
        String location = browser.get("/oauth2/authorization/mock")
                .headers()
                .firstValue("Location")
                .orElseThrow();

        HttpResponse<String> callback = browser.get(provider.authorize(location));

        assertThat(callback.headers().firstValue("Location")).get().asString().endsWith("/");
        assertThat(callback.headers().firstValue("Set-Cookie"))
                .get()
                .asString()
                .startsWith("SHOP=")
                .contains("SameSite=Strict");
        assertThat(atEach(browser)).containsOnly("olga[]");
        Map<String, Session> sessions = sessionsOf(instances.get(2), "olga");
        assertThat(sessions.values()).map(Session::getMaxInactiveInterval).containsExactly(Duration.ofMinutes(7));
        sessions.keySet().forEach(id -> delete(instances.get(2), id));
        assertThat(atEach(browser)).containsOnly(REDIRECTED);
    }

    @Test
    void aSlowRequestDoesNotUndoALogout() {
        RoundRobinBrowser browser = loggedIn();
        browser.get("/csrf");
        RoundRobinBrowser slow = browser.copy(ports);
        CompletableFuture<HttpResponse<String>> response = slow.getAsync("/slow");
        LoginApplication.Latch latch = instances.get(0).getBean(LoginApplication.Latch.class);
        assertThat(latch.entered()).succeedsWithin(Await.PATIENCE);

        browser.submit("/logout", "");
        latch.released().complete(true);

        assertThat(response.join().statusCode()).isEqualTo(200);
        assertThat(atEach(slow)).containsOnly(REDIRECTED);
    }

    private void publish(String news) {
        instances
                .get(0)
                .getBean(Grapevine.class)
                .topic("news", Codecs.utf8())
                .publish(news)
                .block(Await.PATIENCE);
    }

    @Test
    void aLogoutEndsThatSessionsStreamsOnEveryInstanceAndAPermittedPageResumes() {
        RoundRobinBrowser browser = new RoundRobinBrowser(ports);
        EventStream withoutSession = browser.open("/news", "");
        assertThat(browser.cookie()).isEmpty();
        browser.get("/csrf");
        EventStream beforeLogin = browser.open("/news", "");
        browser.login();
        List<EventStream> own = Stream.of("/flags", "/flags", "/flags", "/texts") // one instance after the other
                .map(path -> browser.open(path, ""))
                .toList();
        List<CompletableFuture<Integer>> sockets =
                type() == WebApplicationType.REACTIVE ? List.of(browser.connect(ports.get(1), "/socket")) : List.of();
        publish("before");
        beforeLogin.await("data:before");
        assertThat(sockets).noneMatch(CompletableFuture::isDone);
        RoundRobinBrowser staleCookie = browser.copy(ports);

        browser.submit("/logout", "");

        own.forEach(stream -> assertThat(stream.end()).succeedsWithin(Await.PATIENCE));
        assertThat(beforeLogin.end()).succeedsWithin(Await.PATIENCE);
        sockets.forEach(closed -> assertThat(closed).succeedsWithin(Await.PATIENCE));
        publish("missed");
        EventStream resumed = staleCookie.open("/news", beforeLogin.lastId());
        publish("after");
        Stream.of(resumed, withoutSession).forEach(stream -> stream.await("data:after"));
        assertThat(resumed.lines()).contains("data:missed").doesNotContain("data:before", "event:reset");
    }

    @Test
    void anOversizedSessionFailsItsRequestAndKeepsTheLogin() {
        RoundRobinBrowser browser = loggedIn();

        assertThat(browser.copy(ports).get("/fill/300000").statusCode()).isEqualTo(500);

        assertThat(atEach(browser)).containsOnly("ann[]");
        MeterRegistry meters = instances.get(0).getBean(MeterRegistry.class);
        assertThat(meters.get("grapevine.sessions.events")
                        .tag("event", "oversized")
                        .functionCounter()
                        .count())
                .isOne();
        assertThat(meters.get("grapevine.sessions.size").gauge().value()).isGreaterThan(1_000);
    }

    @Test
    void theListenersOfSpringAndGrapevineDoNotTurnOnSessionEvents() {
        assertThat(SessionEventPublisher.hasListener(instances.get(0))).isFalse();
    }

    @Test
    void noEndpointShowsAnId() {
        RoundRobinBrowser browser = loggedIn();
        List<String> keys = sessionsOf(instances.get(0), "ann").keySet().stream()
                .map(SessionIds::key)
                .toList();

        assertThat(browser.get("/actuator/sessions?username=ann").statusCode()).isEqualTo(404);
        for (String endpoint : List.of("grapevine", "grapevinestores", "metrics/grapevine.sessions.size")) {
            HttpResponse<String> response = browser.get("/actuator/" + endpoint);
            assertThat(response.statusCode()).as(endpoint).isEqualTo(200);
            assertThat(response.body()).doesNotContain(keys);
        }
    }

    @Test
    void aLoginSurvivesTheReplacementOfAllInstancesAndAMinorityAnswers503WithoutTouchingTheCookie() {
        RoundRobinBrowser browser = loggedIn();
        browser.submit("/cart/apple", "");
        stopOldest();
        assertThat(atEach(browser)).containsOnly("ann[apple]");

        stopOldest();
        Await.until(
                "alone",
                () -> instances.get(0).getBean(Grapevine.class).members().size() == 1);
        Await.until("the read lease ends", () -> !browser.me().equals("ann[apple]"));
        for (HttpResponse<String> refusal :
                List.of(browser.get("/me"), browser.get("/csrf"), browser.post("/logout", "_csrf=a"))) {
            assertThat(refusal.statusCode()).isEqualTo(503);
            assertThat(refusal.headers().firstValue("Set-Cookie")).isEmpty();
        }
        Health health = instances
                .get(0)
                .getBean(GrapevineHealthIndicator.class)
                .health()
                .block(Await.PATIENCE);
        assertThat(health.getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsEntry("sessions", "no-majority");

        start();
        start();
        stopOldest();
        start();
        assertThat(atEach(browser)).containsOnly("ann[apple]").hasSize(3);
    }
}
