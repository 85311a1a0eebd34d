package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.runtime.node.ShutdownTimeouts;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What an editor shows when someone types grapevine. in an application's properties. */
class ConfigurationMetadataTest {

    @Test
    void everyPropertyIsDescribedInASentenceAndHasAType() throws IOException {
        List<String> names = new ArrayList<>();
        for (JsonNode property : metadata().get("properties")) {
            String name = property.get("name").asString();
            names.add(name);
            assertThat(property.path("description").asString(""))
                    .as("description of " + name)
                    .matches("[A-Z].{15,}\\.");
            assertThat(property.path("type").asString("")).as("type of " + name).isNotEmpty();
        }
        assertThat(names)
                .contains(
                        "grapevine.enabled",
                        "grapevine.cluster",
                        "grapevine.bind",
                        "grapevine.seeds",
                        "grapevine.caches",
                        "grapevine.http.await-sync",
                        "grapevine.metadata",
                        "grapevine.membership.probe-interval",
                        "grapevine.links.max-frame",
                        "grapevine.topics.max-payload",
                        "grapevine.maps.max-entry",
                        "grapevine.maps.ready-timeout",
                        "grapevine.maps.hand-over-timeout",
                        "grapevine.max-peers",
                        "grapevine.jobs.last-copy-timeout",
                        "grapevine.state.budget",
                        "grapevine.backup.path",
                        "grapevine.storage.path",
                        "grapevine.storage.sync",
                        "grapevine.secret",
                        "grapevine.trusted-network",
                        "grapevine.tls.bundle",
                        "grapevine.tls.mode",
                        "grapevine.tls.peer-names")
                .allMatch(name -> name.startsWith("grapevine.") || name.startsWith("management.endpoint.grapevine"));
    }

    @Test
    void theDefaultOfTheBoundAddressIsShown() throws IOException {
        assertThat(defaultOf("grapevine.trusted-network")).isEqualTo("false");
    }

    @Test
    void theTimeoutsThatFollowEachOtherShowTheDefaultsOfTheLibrary() throws IOException {
        assertThat(defaultOf("grapevine.drain-timeout"))
                .isEqualTo(GrapevineBuilder.DEFAULT_DRAIN_TIMEOUT.toSeconds() + "s");
        assertThat(defaultOf("grapevine.shutdown-timeout")).isEqualTo(ShutdownTimeouts.DEFAULT.toSeconds() + "s");
    }

    @Test
    void theSyncPoliciesAreSuggested() throws IOException {
        JsonNode hint = metadata().at("/hints/0");
        assertThat(hint.get("name").asString()).isEqualTo("grapevine.storage.sync");
        assertThat(hint.findValuesAsString("value")).containsExactly("confirmed", "every-second", "always", "never");
    }

    private static String defaultOf(String name) throws IOException {
        for (JsonNode property : metadata().get("properties")) {
            if (property.get("name").asString().equals(name)) {
                return property.get("defaultValue").asString();
            }
        }
        throw new AssertionError(name + " is not described");
    }

    private static JsonNode metadata() throws IOException {
        try (InputStream file =
                GrapevineProperties.class.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
            return JsonMapper.shared().readTree(Objects.requireNonNull(file));
        }
    }
}
