package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members of the latest release store and confirm the entries of an atomic map, which they never open. */
@NullMarked
@Timeout(180)
@Tag("full")
class MixedAtomicMapProcessTest {

    private static final Duration DEADLINE = Duration.ofMinutes(1);

    /** The configuration of the other tests hides a node's warnings. */
    private static final String LOGGING = """
            <configuration>
              <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
                <encoder><pattern>%level %logger %msg%n</pattern></encoder>
              </appender>
              <root level="INFO"><appender-ref ref="OUT"/></root>
            </configuration>
            """;

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(3);

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void aNewMemberContinuesANumberThatOnlyReleasedMembersHaveKept(@TempDir Path directory) throws Exception {
        Map<String, String> released = Map.of(
                MemberProcess.MAIN,
                LockingMember.class.getName(),
                MemberProcess.CLASS_PATH,
                RollingUpgradeProcessTest.releasedClassPath() + File.pathSeparator + logback(),
                "logback.configurationFile",
                Files.writeString(directory.resolve("logback.xml"), LOGGING).toString());
        Map<String, String> current = Map.of(MemberProcess.MAIN, CountingMember.class.getName());
        List<MemberProcess> keepers = List.of(launch("old0", 0, released), launch("old1", 1, released));
        MemberProcess first = launch("first", 2, current);
        cluster.awaitAgreed(DEADLINE);
        for (long number = 1; number <= 20; number++) {
            assertAnswers(first, CountingMember.INCREMENT, number);
        }
        assertAnswers(first, CountingMember.READ, 20);

        cluster.kill(first.name);
        MemberProcess second = launch("second", 2, current);

        assertAnswers(second, CountingMember.READ, 20);
        assertAnswers(second, CountingMember.INCREMENT, 21);
        assertAnswers(second, CountingMember.READ, 21);
        for (MemberProcess keeper : keepers) {
            assertThat(keeper.output().lines())
                    .anyMatch(line -> line.startsWith("INFO dev.grapevine."))
                    .noneMatch(line -> line.startsWith("ERROR ") || line.startsWith("WARN "));
        }
    }

    private MemberProcess launch(String name, int index, Map<String, String> properties) throws IOException {
        return cluster.launch(name, addresses.get(index), addresses, properties, List.of());
    }

    /** The release's libraries include no logger. */
    private static String logback() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> entry.contains("logback"))
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static void assertAnswers(MemberProcess member, String command, long number) {
        assertThat(RollingAccounts.ask(member, command)).containsEntry(CountingMember.NUMBER, number);
    }
}
