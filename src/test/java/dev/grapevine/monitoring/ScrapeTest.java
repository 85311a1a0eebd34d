package dev.grapevine.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Quorum;
import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.spring.event.SharedEvent;
import dev.grapevine.spring.handler.GrapevineScheduled;
import dev.grapevine.tls.Certificates;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.ParameterizedTypeReference;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;

/** Holds the dashboard and the alert rules to the scrape of a Spring Boot application with default metrics. */
@Tag("ci")
@Tag("real-time")
class ScrapeTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private static Scrape scrape;

    record PriceChanged(String item) {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    static class App {
        @Bean
        SharedEvent<PriceChanged> priceChanged() {
            return new SharedEvent<>("price-changed", new ParameterizedTypeReference<PriceChanged>() {});
        }

        @GrapevineScheduled(name = "report", cron = "@yearly")
        void report() {}
    }

    @BeforeAll
    static void scrapeAnApplication(@TempDir Path storage) {
        try (ConfigurableApplicationContext context = run(storage)) {
            Grapevine node = context.getBean(Grapevine.class);
            var prices = node.service("prices", Codecs.utf8(), Codecs.utf8());
            var mails = node.queue("mails", Codecs.utf8());
            prices.serve(request -> Mono.just("42"))
                    .then(prices.request("tea"))
                    .then(mails.work(job -> Mono.empty()))
                    .then(mails.send("ada"))
                    .then(node.topic("orders", Codecs.utf8()).publish("tea"))
                    .then(node.map("flags", Codecs.utf8()).put("beta", "on"))
                    .block(SOON);
            context.publishEvent(new PriceChanged("tea"));
            scrape = Scrape.of(context.getBean(PrometheusMeterRegistry.class).scrape() + faults(node.self()));
        }
    }

    /** The samples of the meters that exist only during a fault. */
    private static String faults(Member self) {
        List<LinkStatus> links = Stream.of("a", "b", "c")
                .map(name -> new Member(self.origin(), name, new Address(name, 7946), "", Map.of()))
                .flatMap(peer -> Stream.of(LinkState.values()).map(state -> new LinkStatus(peer, state, null, 0)))
                .toList();
        MicrometerObserver observer = new MicrometerObserver();
        observer.linksSampled(links);
        observer.quorumChanged(new Quorum(1, 1, false, Instant.EPOCH, List.of("b", "c"), ""));
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        observer.bindTo(registry);
        return registry.scrape("text/plain", Set.of("grapevine_links_unhealthy", "grapevine_voters_awaited"));
    }

    private static ConfigurableApplicationContext run(Path storage) {
        X509Bundle authority = Certificates.authority("root");
        X509Bundle own = Certificates.signed(authority, "shop");
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.REACTIVE)
                .properties("server.address=127.0.0.1", "server.port=0", "grapevine.sessions.enabled=true")
                .properties(Map.<String, Object>of(
                        "spring.application.name",
                        "shop",
                        "spring.ssl.bundle.pem.own.keystore.certificate",
                        own.getCertificatePEM(),
                        "spring.ssl.bundle.pem.own.keystore.private-key",
                        own.getPrivateKeyPEM(),
                        "spring.ssl.bundle.pem.own.truststore.certificate",
                        authority.getCertificatePEM(),
                        "grapevine.bind",
                        "127.0.0.1:0",
                        "grapevine.tls.bundle",
                        "own",
                        "grapevine.storage.path",
                        storage.toString(),
                        "grapevine.caches",
                        "prices"))
                .run("--management.prometheus.metrics.export.enabled=true");
    }

    @Test
    void theAlertsNameOnlyWhatIsScraped() {
        assertScraped(Query.ofAlerts());
    }

    @Test
    void theDashboardNamesOnlyWhatIsScraped() {
        assertScraped(Query.ofPanels());
        assertScraped(Query.ofVariables());
    }

    @Test
    void theTestsOfTheAlertsFeedOnlyWhatIsScraped() {
        assertScraped(Query.yaml(PromtoolTest.RULE_TESTS).findValues("series").stream()
                .map(JsonNode::asString)
                .map(series -> new Query(series, series, ""))
                .toList());
    }

    @Test
    void aMisspeltMetricLabelOrValueIsFound() {
        Query misspelt = new Query(
                "misspelt",
                "sum by (topic, lane) (rate(grapevine_messages_total{outcome=~\"lost|mised\", way=\"in\"}[5m]))"
                        + " unless grapevine_requests_seconds_bucket offset 1m",
                "{{topik}} {{ $labels.queue }}");

        assertThat(scrape.lacks(misspelt))
                .containsExactly(
                        "outcome=mised", "way=in", "grapevine_requests_seconds_bucket", "lane", "topik", "queue");
    }

    @Test
    void everySelectorOfThePanelsFollowsAllVariables() {
        String variables =
                "job=\"$job\", namespace=~\"$namespace\", application=~\"$application\", instance=~\"$instance\"}";
        assertThat(Query.ofPanels()).allSatisfy(query -> assertThat(
                        Stream.of(query.expression().split("grapevine_", -1)).skip(1))
                .as(query.title())
                .isNotEmpty()
                .allMatch(selector -> selector.contains(variables)));
    }

    @Test
    void everyAlertHasASeverityASummaryAndARemedyAndTheManualListsTheCriticalOnes() {
        String manual = Query.text(Path.of("docs/operations/monitoring.md"));
        assertThat(Query.rules()).allSatisfy(rule -> {
            assertThat(rule.at("/labels/severity").asString("")).isIn("warning", "critical");
            assertThat(rule.at("/annotations/summary").asString("")).isNotBlank();
            assertThat(rule.at("/annotations/remedy").asString("")).isNotBlank();
        });
        assertThat(Pattern.compile("(?m)^\\| `(Grapevine\\w+)` \\|")
                        .matcher(manual)
                        .results()
                        .map(row -> row.group(1)))
                .containsExactlyInAnyOrderElementsOf(Query.rules().stream()
                        .filter(rule -> rule.at("/labels/severity").asString().equals("critical"))
                        .map(rule -> rule.required("alert").asString())
                        .toList());
    }

    @Test
    void everyRemedyNamesAnEndpointOrAnExistingSectionOfTheManual() {
        Pattern place = Pattern.compile("/actuator/(?:health|grapevineconsole)\\b|(docs/[\\w/-]+\\.md)(?:#([\\w-]+))?");
        assertThat(Query.rules()).allSatisfy(rule -> {
            Matcher named = place.matcher(rule.at("/annotations/remedy").asString(""));
            assertThat(named.find()).isTrue();
            if (named.group(1) != null) {
                assertThat(Query.text(Path.of(named.group(1))))
                        .containsIgnoringCase(
                                named.group(2) == null
                                        ? "# "
                                        : "# " + named.group(2).replace('-', ' ') + "\n");
            }
        });
    }

    @Test
    void theOtherApplicationsOfTheTestsKeepTheSimpleRegistry() {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .run("--grapevine.bind=127.0.0.1:0", "--spring.application.name=shop")) {
            assertThat(context.getBean(MeterRegistry.class)).isInstanceOf(SimpleMeterRegistry.class);
        }
    }

    private static void assertScraped(List<Query> queries) {
        assertThat(queries)
                .isNotEmpty()
                .flatMap(query -> scrape.lacks(query).stream()
                        .map(lacking -> query.title() + ": " + lacking)
                        .toList())
                .isEmpty();
    }
}
