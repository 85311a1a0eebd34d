package dev.grapevine.samples.basics;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each example in a JVM of its own, which must exit by itself, log no error and leave no temporary file. */
class ExamplesTest {

    private final Path directory;

    ExamplesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void gossipShowsJoinsAPartitionAndTheRepairOfTheReplicas() throws Exception {
        List<String> lines = outputOf("Gossip").stream()
                .map(line -> line.replaceFirst("^ *[0-9.]+ s +", "").replaceAll(" +", " "))
                .toList();

        assertThat(lines.get(0)).contains("simulator");
        assertThat(lines)
                .containsSubsequence(
                        "node-0 membership() node-2 JOINED",
                        "node-0 membership() node-2 SUSPECTED",
                        "node-0 membership() node-2 DIED",
                        "node-0 snapshot() {colour=green, search=on}",
                        "node-2 snapshot() {colour=red}",
                        "node-0 membership() node-2 JOINED")
                .containsSubsequence(
                        "node-2 comparisons() writes missing here: 2, at node-1: 1",
                        "node-2 comparisons() writes missing here: 0, at node-1: 0")
                .contains(
                        "node-0 changes() colour = red, written by node-2",
                        "node-2 changes() search = on, written by node-0")
                .noneMatch(line -> line.contains("null"))
                .endsWith(
                        "node-0 snapshot() {colour=red, search=on}",
                        "node-1 snapshot() {colour=red, search=on}",
                        "node-2 snapshot() {colour=red, search=on}");
    }

    @Test
    void membershipShowsAMemberThatJoinsChangesAndLeaves() throws Exception {
        // An overloaded machine can add SUSPECTED and RECOVERED events.
        assertThat(outputOf("Membership"))
                .map(line -> line.replaceFirst("127\\.0\\.0\\.1:\\d+", "loopback"))
                .containsSubsequence(
                        "alice sees alice JOINED at loopback with metadata {}",
                        "alice sees bob JOINED at loopback with metadata {}",
                        "bob lists [alice, bob]",
                        "alice sees bob UPDATED at loopback with metadata {stage=canary}",
                        "alice sees bob LEFT at loopback with metadata {stage=canary}");
    }

    @Test
    void topicsDeliversToEveryMemberInOrder() throws Exception {
        List<String> lines = outputOf("Topics");

        assertThat(lines).hasSize(7).endsWith("alice handles order-7 from orders.paid for tenant acme");
        for (String member : List.of("alice", "bob")) {
            assertThat(lines)
                    .containsSubsequence(
                            member + " receives #1 Price[item=apple, cents=42]",
                            member + " receives #2 Price[item=pear, cents=55]",
                            member + " receives #3 Price[item=plum, cents=18]");
        }
    }

    @Test
    void mapsReplicatesEntriesRemovalsAndCounts() throws Exception {
        assertThat(outputOf("Maps"))
                .containsExactly(
                        "bob joins later and reads dark-mode = on",
                        "alice sees dark-mode = on",
                        "alice sees beta-search = on",
                        "alice sees dark-mode removed",
                        "alice holds {beta-search=on}",
                        "alice counts 5 visits, and bob counts 5");
    }

    @Test
    void requestsReachesOneOrAllOfTheCurrentResponders() throws Exception {
        assertThat(outputOf("Requests"))
                .hasSize(5)
                .startsWith("before any member serves: no responder")
                .containsAnyOf("request: alice greets Ada", "request: bob greets Ada")
                .contains("requestAll: alice greets Grace", "requestAll: bob greets Grace")
                .endsWith("after alice has stopped: bob greets Linus");
    }

    @Test
    void jobsRunsEveryJobOfAStoppedSenderAndRetriesAFailure() throws Exception {
        assertThat(outputOf("Jobs"))
                .hasSize(5)
                .startsWith("alice has enqueued three mails and stopped")
                .contains("bob sends welcome in attempt 1", "bob sends reminder in attempt 1")
                .containsSubsequence("bob fails to send invoice in attempt 1", "bob sends invoice in attempt 2");
    }

    @Test
    void leaderHandsOverToAnotherMemberWithAHigherToken() throws Exception {
        List<String> lines = outputOf("Leader");

        assertThat(lines).hasSize(3);
        assertThat(lines.get(0)).matches("(alice|bob|carol) leads with token \\d+");
        String first = lines.get(0).substring(0, lines.get(0).indexOf(' '));
        assertThat(lines.get(1)).isEqualTo(first + " has stopped");
        assertThat(lines.get(2))
                .matches("(alice|bob|carol) takes over with token \\d+")
                .doesNotStartWith(first);
        assertThat(tokenIn(lines.get(2))).isGreaterThan(tokenIn(lines.get(0)));
    }

    @Test
    void storageFindsTheStateOfThePreviousRun() throws Exception {
        assertThat(outputOf("Storage"))
                .containsExactly(
                        "run 1 finds {} and writes colour=blue",
                        "run 2 finds {colour=blue} and writes colour=green",
                        "run 3 finds {colour=green} and writes colour=red");
    }

    @Test
    void vertxEventBusRepliesAndSharesAMapAcrossNodes() throws Exception {
        assertThat(outputOf("VertxEventBus"))
                .containsExactly(
                        "the cluster has 2 Vert.x nodes",
                        "bob receives the reply: alice greets Ada",
                        "bob reads what alice wrote: session-1 = Ada");
    }

    @Test
    void anUnknownNameFailsAndListsTheExamples() throws Exception {
        Result result = run("Topic");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.errors())
                .contains("'Topic'")
                .contains(
                        "Gossip",
                        "Membership",
                        "Topics",
                        "Maps",
                        "Requests",
                        "Jobs",
                        "Leader",
                        "Storage",
                        "VertxEventBus");
    }

    private static long tokenIn(String line) {
        return Long.parseLong(line.substring(line.lastIndexOf(' ') + 1));
    }

    private record Result(int exitCode, String output, String errors) {}

    private List<String> outputOf(String example) throws IOException, InterruptedException {
        Result result = run(example);
        assertThat(result.errors())
                .as("standard error after%n%s", result.output())
                .isEmpty();
        assertThat(result.exitCode()).isZero();
        assertThat(result.output()).matches("\\p{ASCII}*");
        return result.output().lines().toList();
    }

    private Result run(String example) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Path errors = directory.resolve("errors");
        Path temporary = Files.createDirectory(directory.resolve("tmp"));

        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(System.getProperty("example.jvm", "-ea").split(" ")));
        command.addAll(List.of("-Djava.io.tmpdir=" + temporary, Examples.class.getName(), example));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        // The JVM reports these variables on standard error.
        builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"));

        Process process = builder.start();
        try {
            boolean exited = process.waitFor(2, MINUTES);
            assertThat(exited)
                    .as("%s exits after%n%s%s", example, Files.readString(output), Files.readString(errors))
                    .isTrue();
        } finally {
            process.destroyForcibly().waitFor();
        }
        assertThat(temporary).isEmptyDirectory();
        return new Result(process.exitValue(), Files.readString(output), Files.readString(errors));
    }
}
