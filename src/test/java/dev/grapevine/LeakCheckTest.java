package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import dev.grapevine.leaks.BufferLeaks;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

@NullMarked
@Tag("ci")
class LeakCheckTest {
    @Tag("ci")
    @Disabled("Fails on purpose")
    static class Leaking {
        public static void main(String... args) {
            ByteBufAllocator.DEFAULT.buffer().release();
            ByteBufAllocator.DEFAULT.buffer().writeByte(1);
        }

        @Test
        void here() {
            main();
        }

        @Test
        void inAChildProcess() throws Exception {
            ProcessBuilder child = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString());
            child.command().addAll(BufferLeaks.childOptions());
            child.command().addAll(List.of("-cp", System.getProperty("java.class.path"), Leaking.class.getName()));
            assertThat(child.start().waitFor()).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"here, method:here", "inAChildProcess, the process"})
    @Tag("full")
    void aLeakedBufferFailsTheClass(String method, String owner) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        var request = LauncherDiscoveryRequestBuilder.request()
                .selectors(selectMethod(Leaking.class, method))
                .filters(EngineFilter.includeEngines("junit-jupiter"))
                .configurationParameter("junit.jupiter.conditions.deactivate", "*");

        LauncherFactory.create().execute(request.build(), listener);

        assertThat(listener.getSummary().getFailures())
                .singleElement()
                .satisfies(failure -> assertThat(failure.getException()).hasMessageContainingAll("Leaked 1 ", owner));
    }
}
