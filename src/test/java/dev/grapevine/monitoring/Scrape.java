package dev.grapevine.monitoring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The samples of a scrape in Prometheus's text format, and what a query names that they lack. */
record Scrape(List<Sample> samples) {

    /** The labels that Prometheus or the application's common tags add. The queries must work without the last four. */
    private static final Set<String> TARGET_LABELS =
            Set.of("job", "instance", "cluster", "namespace", "application", "exported_service");

    private static final Set<String> KEYWORDS = Set.of("and", "or", "unless", "offset", "bool");
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(?:\\{(.*)})? (\\S+)$");
    private static final Pattern MATCHER = Pattern.compile("(\\w+)(=~|!~|!=|=)\"([^\"]*)\"");
    private static final Pattern SELECTOR = Pattern.compile("(?<![\\w$])([a-z_]\\w*+)(?!\\()(?:\\{([^}]*)})?");
    private static final Pattern GROUPING = Pattern.compile("\\s*\\b(?:by|without|on|ignoring) \\(([^)]*)\\)\\s*");
    private static final Pattern REPLACEMENT = Pattern.compile(", \"(\\w+)\", \"[^\"]*\", \"(\\w+)\", \"[^\"]*\"");
    private static final Pattern TEMPLATE = Pattern.compile("(?:\\{\\{|\\$labels\\.)(\\w+)");

    record Sample(String name, Map<String, String> labels, double value) {}

    static Scrape of(String text) {
        return new Scrape(SAMPLE.matcher(text)
                .results()
                .map(line -> new Sample(line.group(1), labels(line.group(2)), Double.parseDouble(line.group(3))))
                .toList());
    }

    private static Map<String, String> labels(String text) {
        Map<String, String> labels = new TreeMap<>();
        matchers(text).forEach(label -> labels.put(label.group(1), label.group(3)));
        return labels;
    }

    private static Stream<MatchResult> matchers(String text) {
        return text == null ? Stream.empty() : MATCHER.matcher(text).results();
    }

    /** The metrics, labels and label values that the query names and this scrape lacks. */
    List<String> lacks(Query query) {
        List<String> lacking = new ArrayList<>();
        List<Sample> selected = new ArrayList<>();
        for (MatchResult selector : selectors(query)) {
            String name = selector.group(1);
            List<Sample> family =
                    samples.stream().filter(it -> it.name().equals(name)).toList();
            if (family.isEmpty()) {
                lacking.add(name);
                continue;
            }
            selected.addAll(family);
            matchers(selector.group(2))
                    .filter(matcher -> !TARGET_LABELS.contains(matcher.group(1)))
                    .forEach(matcher -> lacking.addAll(lackingValues(family, matcher)));
        }
        resultLabels(query)
                .filter(label -> !TARGET_LABELS.contains(label))
                .filter(label -> selected.stream().noneMatch(it -> it.labels().containsKey(label)))
                .forEach(lacking::add);
        return lacking;
    }

    /** Each alternative of a regular expression has to be a value, so that a misspelt one cannot hide. */
    private static List<String> lackingValues(List<Sample> family, MatchResult matcher) {
        String label = matcher.group(1);
        Set<String> values = family.stream().map(it -> it.labels().get(label)).collect(Collectors.toSet());
        return Stream.of(matcher.group(3).split(matcher.group(2).endsWith("~") ? "\\|" : "\n", -1))
                .filter(value -> !values.contains(value))
                .map(value -> label + "=" + value)
                .toList();
    }

    private static List<MatchResult> selectors(Query query) {
        String bare = GROUPING.matcher(REPLACEMENT.matcher(query.expression()).replaceAll(""))
                .replaceAll("");
        return SELECTOR.matcher(bare)
                .results()
                .filter(selector -> !KEYWORDS.contains(selector.group(1)))
                .toList();
    }

    private static Stream<String> resultLabels(Query query) {
        return Stream.of(
                        GROUPING.matcher(query.expression()).results().map(it -> it.group(1)),
                        REPLACEMENT.matcher(query.expression()).results().map(it -> it.group(1) + ", " + it.group(2)),
                        TEMPLATE.matcher(query.template()).results().map(it -> it.group(1)))
                .flatMap(lists -> lists.flatMap(list -> Stream.of(list.split(", ", -1))));
    }
}
