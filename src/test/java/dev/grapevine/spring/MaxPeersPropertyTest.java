package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.overlay.OverlaySettings;
import dev.grapevine.test.LoopbackCluster;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;

@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
class MaxPeersPropertyTest {

    private final AtomicInteger maxPeers = new AtomicInteger();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=" + LoopbackCluster.newName(), "grapevine.bind=127.0.0.1:0")
            .withBean(
                    GrapevineBuilderCustomizer.class,
                    () -> builder -> builder.settings(settings -> {
                        maxPeers.set(settings.overlay().maxPeers());
                        return settings;
                    }));

    @Test
    void theDefaultIsThatOfTheOverlay() {
        application.run(context ->
                assertThat(maxPeers).hasValue(OverlaySettings.defaults().maxPeers()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"GRAPEVINE_MAXPEERS", "GRAPEVINE_MAX_PEERS"})
    void thePropertySetsTheLimitAndIsNotReportedAsUnknown(String variable, CapturedOutput output) {
        application
                .withInitializer(context -> TestPropertyValues.of(variable + "=400")
                        .applyTo(context.getEnvironment(), TestPropertyValues.Type.SYSTEM_ENVIRONMENT))
                .run(context -> assertThat(maxPeers).hasValue(400));

        assertThat(output).doesNotContain("unknown property 'grapevine.max");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "-1", "many"})
    void anInvalidValueFailsTheStartupAndNamesTheProperty(String value) {
        application
                .withPropertyValues("grapevine.max-peers=" + value)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("grapevine.max-peers"));
    }
}
