package dev.grapevine.monitoring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A PromQL expression of the dashboard or of an alert rule.
 *
 * @param title the panel, variable or alert
 * @param template the legend or the annotations, which name labels of the result
 */
record Query(String title, String expression, String template) {

    static final Path ALERTS = Path.of("docs/operations/alerts.yml");
    static final Path DASHBOARD = Path.of("docs/operations/dashboard.json");

    static List<JsonNode> rules() {
        return yaml(ALERTS).findValues("rules").stream()
                .flatMap(JsonNode::valueStream)
                .toList();
    }

    static List<Query> ofAlerts() {
        return rules().stream()
                .map(rule -> new Query(
                        rule.required("alert").asString(),
                        rule.required("expr").asString(),
                        rule.required("annotations").toString()))
                .toList();
    }

    static List<Query> ofPanels() {
        List<Query> queries = new ArrayList<>();
        for (JsonNode panel : dashboard().required("panels")) {
            for (JsonNode target : panel.path("targets")) {
                queries.add(new Query(
                        panel.required("title").asString(),
                        target.required("expr").asString(),
                        target.path("legendFormat").asString("")));
            }
        }
        return queries;
    }

    /** Grafana's {@code label_values(selector, label)} of each variable, as PromQL. */
    static List<Query> ofVariables() {
        return dashboard()
                .at("/templating/list")
                .valueStream()
                .filter(variable -> variable.required("type").asString().equals("query"))
                .map(variable -> new Query(
                        variable.required("name").asString(),
                        variable.required("query")
                                .asString()
                                .replaceAll("^label_values\\((.+), (\\w+)\\)$", "group by ($2) ($1)"),
                        ""))
                .toList();
    }

    /** The expression as Grafana sends it, when a job is selected and the other variables are "All". */
    String forJob(String job) {
        String sent = expression.replace("$job", job).replace("$__rate_interval", "1m");
        for (JsonNode variable : dashboard().at("/templating/list")) {
            if (variable.has("allValue")) {
                sent = sent.replace(
                        "$" + variable.required("name").asString(),
                        variable.required("allValue").asString());
            }
        }
        return sent;
    }

    static JsonNode yaml(Path file) {
        Map<String, Object> content = new Yaml().load(text(file));
        return JsonMapper.shared().valueToTree(content);
    }

    private static JsonNode dashboard() {
        return JsonMapper.shared().readTree(text(DASHBOARD));
    }

    static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
