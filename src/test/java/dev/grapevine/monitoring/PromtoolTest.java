package dev.grapevine.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Has Prometheus's own tool evaluate the alert rules and the dashboard's queries. */
@Tag("ci")
class PromtoolTest {

    static final Path RULE_TESTS = Path.of("src/test/resources/dev/grapevine/monitoring/alerts-test.yml");

    private static final String EVER_FIRED =
            "group by (alertname, instance, peer) (max_over_time(ALERTS{alertstate=\"firing\"}[1d]))";

    @TempDir
    Path directory;

    @BeforeEach
    void requirePromtool() {
        assumeTrue(
                Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                        .anyMatch(folder -> new File(folder, "promtool").canExecute()),
                "promtool is not on the PATH; .ci/run installs it");
    }

    @Test
    void theRulesAreValid() throws Exception {
        promtool("check", "rules", "--lint-fatal", Query.ALERTS.toString());
    }

    @Test
    void eachAlertFiresOnItsConditionAndIsOtherwiseQuiet() throws Exception {
        assertThat(Query.ofAlerts())
                .allSatisfy(alert -> assertThat(Query.text(RULE_TESTS)).contains("alertname=\"" + alert.title() + '"'));
        promtool("test", "rules", RULE_TESTS.toString());
    }

    @Test
    void everyQueryOfTheDashboardParses() throws Exception {
        List<Map<String, String>> rules = Stream.concat(Query.ofPanels().stream(), Query.ofVariables().stream())
                .map(query -> Map.of("record", "query", "expr", query.forJob("shop")))
                .toList();
        promtool(
                "check",
                "rules",
                "--lint=none",
                write(Map.of("groups", List.of(Map.of("name", "dashboard", "rules", rules)))));
    }

    @Test
    @Tag("full")
    void aRollingRestartUnderLoadFiresNoAlertAndFillsThePanels() throws Exception {
        ScrapedCluster shop = new ScrapedCluster();
        shop.run(Duration.ofMinutes(1));
        for (int member = 0; member < shop.cluster().size(); member++) {
            shop.cluster().stop(member);
            shop.run(Duration.ofSeconds(30));
            shop.cluster().restart(member);
            shop.run(Duration.ofSeconds(30));
        }
        shop.run(Duration.ofMinutes(6));

        List<Map<String, Object>> expectations = new ArrayList<>(List.of(expect(shop, EVER_FIRED)));
        // These show only faults, or features that need Spring or real links.
        Set<String> empty = Set.of(
                "Certificate expires in",
                "Instances with a problem",
                "Lost and missed, since startup",
                "Shared events",
                "Cache evictions",
                "Failed requests",
                "Dead letters, since startup",
                "Stored dead letters",
                "Unhealthy links by peer",
                "Failed runs in a row",
                "Sessions answered with 503",
                "Session limit in use",
                "Dropped frames",
                "Rejected input");
        Query.ofPanels().stream()
                .filter(query -> !empty.contains(query.title()))
                .filter(query -> !Set.of("other", "{{queue}} retried").contains(query.template()))
                .forEach(query ->
                        expectations.add(expect(shop, "group(" + query.forJob(ScrapedCluster.JOB) + ")", "{}")));
        evaluate(shop, expectations);
    }

    @Test
    @Tag("full")
    void aPartitionFiresForTheClusterAndForTheMemberThatIsAlone() throws Exception {
        ScrapedCluster shop = new ScrapedCluster();
        shop.run(Duration.ofMinutes(1));
        shop.cluster().partition(Set.of(0, 1), Set.of(2));
        shop.run(Duration.ofMinutes(7));

        evaluate(
                shop,
                List.of(expect(
                        shop,
                        EVER_FIRED,
                        "{alertname=\"GrapevineClusterSplit\"}",
                        "{alertname=\"GrapevineMemberIsolated\", instance=\"member-2\"}")));
    }

    @Test
    @Tag("full")
    void aSlowLinkFiresOnlyForItsMember() throws Exception {
        ScrapedCluster shop = new ScrapedCluster();
        shop.run(Duration.ofSeconds(30));
        shop.cluster().faults().distantLink(2, Duration.ofMillis(450));
        shop.run(Duration.ofMinutes(8));

        String slow = shop.cluster().node(2).self().name();
        evaluate(
                shop,
                List.of(expect(
                        shop,
                        EVER_FIRED,
                        "{alertname=\"GrapevineLinkUnhealthy\", peer=\"" + slow + "\"}",
                        "{alertname=\"GrapevineMostLinksUnhealthy\", instance=\"member-2\"}")));
    }

    /** Expects that after the last scrape, the expression is 1 for exactly these labels. */
    private static Map<String, Object> expect(ScrapedCluster shop, String expression, String... labels) {
        List<Map<String, Object>> samples = Stream.of(labels)
                .map(each -> Map.<String, Object>of("labels", each, "value", 1))
                .toList();
        return Map.of("expr", expression, "eval_time", shop.end().toSeconds() + "s", "exp_samples", samples);
    }

    private void evaluate(ScrapedCluster shop, List<Map<String, Object>> expectations) throws Exception {
        String interval = ScrapedCluster.INTERVAL.toSeconds() + "s";
        Map<String, Object> test =
                Map.of("interval", interval, "input_series", shop.inputSeries(), "promql_expr_test", expectations);
        List<String> rules = List.of(Query.ALERTS.toAbsolutePath().toString());
        promtool(
                "test",
                "rules",
                write(Map.of("rule_files", rules, "evaluation_interval", interval, "tests", List.of(test))));
    }

    /** JSON is YAML too. */
    private String write(Map<String, Object> content) throws IOException {
        String json = JsonMapper.shared().writeValueAsString(content);
        return Files.writeString(directory.resolve("input.yml"), json).toString();
    }

    private void promtool(String... arguments) throws IOException, InterruptedException {
        Path output = directory.resolve("output.txt");
        Process process = new ProcessBuilder(Stream.concat(Stream.of("promtool"), Stream.of(arguments))
                        .toList())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES))
                    .as("promtool has ended")
                    .isTrue();
            assertThat(process.exitValue()).as("%s", Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}
