package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.StateFiller.Shape;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Runs a program that fills its heap, in a JVM that ends at its first {@link OutOfMemoryError}. */
@NullMarked
final class FillerProcess {

    private FillerProcess() {}

    /** Returns what the program has printed, once it has ended without an error. */
    static String run(Class<?> program, Shape shape, Path directory, String... options) throws Exception {
        Path output = directory.resolve("output.txt");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(options));
        command.addAll(List.of("-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), program.getName(), shape.name()));
        Process filler = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(filler.waitFor(3, TimeUnit.MINUTES))
                    .as("the process ends")
                    .isTrue();
        } finally {
            filler.destroyForcibly();
        }
        String printed = Files.readString(output);
        assertThat(filler.exitValue()).as(printed).isZero();
        return printed;
    }
}
