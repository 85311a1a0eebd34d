package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bursts between real processes with a limited heap. */
@Tag("full")
class BurstProcessTest {

    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void endProcesses() {
        processes.forEach(Process::destroyForcibly);
    }

    @Test
    void aDefaultSubscriberReceivesAMillionMessages() throws Exception {
        assertArrivesWhole(512, "messages 1000000 100 0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"handle 1000000 100 0", "local-handle 1000000 100 0", "deliveries 100000 100 100"})
    void soDoTheOtherWaysToSubscribe(String burst) throws Exception {
        assertArrivesWhole(512, burst);
    }

    @Test
    void tenTimesTheHeapPassesThroughASlowSubscriberWithBackpressure() throws Exception {
        assertArrivesWhole(128, "backpressure 131072 10240 100");
    }

    @Test
    void tenThousandStuckSubscribersTakeBoundedMemoryAndCostAHealthyOneNothing() throws Exception {
        assertArrivesWhole(128, "besideStuck 200000 1024 0");
    }

    private void assertArrivesWhole(int heapMebibytes, String burst) throws Exception {
        Process subscriber = member(heapMebibytes, burst, ProcessBuilder.Redirect.PIPE);
        List<String> output = new ArrayList<>();
        try (BufferedReader lines = subscriber.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                output.add(line);
                if (line.startsWith(BurstMember.ADDRESS) && !burst.startsWith(BurstMember.LOCAL)) {
                    member(
                            heapMebibytes,
                            burst + " " + line.substring(BurstMember.ADDRESS.length()),
                            ProcessBuilder.Redirect.DISCARD);
                }
            }
        }
        assertThat(subscriber.waitFor()).as(String.join("\n", output)).isZero();
    }

    private Process member(int heapMebibytes, String arguments, ProcessBuilder.Redirect output) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heapMebibytes + "m",
                "-XX:+ExitOnOutOfMemoryError",
                "-cp",
                CLASS_PATH,
                BurstMember.class.getName()));
        command.addAll(List.of(arguments.split(" ", -1)));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output)
                .start();
        processes.add(process);
        return process;
    }
}
