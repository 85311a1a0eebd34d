package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a process ends whose {@code main} starts a node and returns. */
@Timeout(120)
@Tag("ci")
@Tag("real-time")
class ProcessEndTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Starts a node, does what its argument says, and returns. */
    static final class Main {

        private Main() {}

        public static void main(String[] arguments) {
            Grapevine node = Grapevine.builder("main")
                    .bind("127.0.0.1:0")
                    .daemon(arguments[0].equals("daemon"))
                    .build();
            node.start().block(PATIENCE);
            System.out.println("started");
            switch (arguments[0]) {
                case "stop" -> node.stop().block(PATIENCE);
                case "stop later" -> node.stop().subscribe();
                case "exit" -> System.exit(0);
                default -> {}
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop", "stop later", "exit", "daemon"})
    @Tag("full")
    void itEndsOnceTheNodeIsStoppedOrDoesNotCount(String then) throws Exception {
        Process process = start(then);
        assertThat(process.waitFor()).isZero();
    }

    @Test
    void itLivesAsLongAsItsNode() throws Exception {
        Process process = start("nothing");
        try {
            assertThat(process.inputReader().lines().anyMatch("started"::equals))
                    .isTrue();
            assertThat(process.waitFor(2, TimeUnit.SECONDS)).isFalse();
        } finally {
            process.destroy();
        }
        process.waitFor();
    }

    private static Process start(String then) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ProcessBuilder(
                        java,
                        "-Xmx64m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        then)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }
}
