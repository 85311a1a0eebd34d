package dev.grapevine.spring.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@NullMarked
class ThresholdTest {

    private static final Pattern LIMIT = Pattern.compile("[<>]=? ([\\d.]+(?: \\* [\\d.]+)*)");

    @ParameterizedTest
    @EnumSource
    void theAlertHasTheValueOfTheConsole(Threshold threshold) throws IOException {
        Matcher limit = LIMIT.matcher(expression(alertOf(threshold)));
        // The console knows the limit of a queue, and the rule assumes one.
        double unit = threshold == Threshold.QUEUE_SHARE ? 128 << 20 : 1;

        assertThat(limit.find()).isTrue();
        assertThat(Stream.of(limit.group(1).split(" \\* ", -1))
                        .mapToDouble(Double::parseDouble)
                        .reduce(1, (one, other) -> one * other))
                .isEqualTo(threshold.value * unit);
    }

    private static String alertOf(Threshold threshold) {
        return switch (threshold) {
            case JOB_DUE_SECONDS -> "GrapevineJobsOverdue";
            case TASK_DUE_SECONDS -> "GrapevineScheduleOverdue";
            case REPLICA_LAG_SECONDS -> "GrapevineReplicationBehind";
            case QUEUE_SHARE -> "GrapevineQueueNearCapacity";
            case STATE_SHARE -> "GrapevineStateNearBudget";
            case STATE_CRITICAL_SHARE -> "GrapevineStateFull";
            case HEALTH_SCORE -> "GrapevineMemberUnhealthy";
            case STORAGE_QUEUED_BYTES -> "GrapevineStorageSlow";
            case CERTIFICATE_DAYS -> "GrapevineCertificateExpiresSoon";
            case CERTIFICATE_CRITICAL_DAYS -> "GrapevineCertificateExpiring";
        };
    }

    private static String expression(String alert) throws IOException {
        Map<String, Object> file = new Yaml().load(Files.readString(Path.of("docs/operations/alerts.yml")));
        JsonNode groups = JsonMapper.shared().valueToTree(file);
        return groups.findParents("alert").stream()
                .filter(rule -> rule.required("alert").asString().equals(alert))
                .findFirst()
                .orElseThrow()
                .required("expr")
                .asString();
    }
}
