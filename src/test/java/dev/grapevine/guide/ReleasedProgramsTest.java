package dev.grapevine.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.Grapevine;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the examples of the last release's manual, and its samples, against today's code. */
@NullMarked
@Tag("ci")
class ReleasedProgramsTest {

    private static final Path RELEASE = Path.of(System.getProperty("grapevine.released.jars", ""));
    private static final Path SOURCE = RELEASE.resolve("source");
    private static final Path BREAKS = Path.of(".ci/breaks");

    /** Where Maven lists the jars that a sample's pom asks for, other than Grapevine. */
    private static final String DEPENDENCIES = "target/dependencies.txt";

    @Test
    void theReleasedManualAndSamplesCompileExceptForTheListedBreaks(@TempDir Path temporary) throws Exception {
        assumeTrue(Files.exists(RELEASE.resolve("grapevine.jar")), "the last release is not built");
        resolveDependenciesOfSamples(temporary.resolve("maven.log"));
        Map<String, List<String>> errors = new TreeMap<>(errorsOfPages());
        errors.putAll(errorsOfSamples());

        assertThat(errors).containsKeys("README", "guide/maps", "samples/live");
        assertThat(new AcceptedBreaks(Files.readString(BREAKS))
                        .violations(errors, Files.readString(Path.of("CHANGELOG.md"))))
                .as("differences between %s and the compile errors in %s", BREAKS, SOURCE)
                .isEmpty();
    }

    private static Map<String, List<String>> errorsOfPages() throws IOException {
        Manual manual = new Manual(SOURCE);
        Map<String, List<String>> errors = new TreeMap<>();
        try (ExampleCompiler compiler = new ExampleCompiler(ExampleCompiler.libraries())) {
            for (String page : manual.pages()) {
                errors.put(page, compiler.errors(manual.text(page), manual.context(page)));
            }
        }
        return errors;
    }

    private static Map<String, List<String>> errorsOfSamples() throws IOException, URISyntaxException {
        Path library = Path.of(Grapevine.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        Map<String, List<String>> errors = new TreeMap<>();
        try (Stream<Path> folders = Files.list(SOURCE.resolve("samples"))) {
            for (Path sample : folders.filter(folder -> Files.exists(folder.resolve("pom.xml")))
                    .toList()) {
                String classPath = library + File.pathSeparator + Files.readString(sample.resolve(DEPENDENCIES));
                try (ExampleCompiler compiler = new ExampleCompiler(classPath);
                        Stream<Path> files = Files.walk(sample.resolve("src"))) {
                    List<Path> sources = files.filter(file -> file.toString().endsWith(".java"))
                            .toList();
                    errors.put("samples/" + sample.getFileName(), compiler.errors(sources));
                }
            }
        }
        return errors;
    }

    /** Maven resolves a module of its own build only after its compile phase, so that phase runs without compiling. */
    private static void resolveDependenciesOfSamples(Path log) throws IOException, InterruptedException {
        String home = System.getProperty("maven.home");
        ProcessBuilder command = new ProcessBuilder(
                home == null ? "mvn" : Path.of(home, "bin", "mvn").toString(),
                "--batch-mode",
                "--quiet",
                "--file=samples",
                "-Dquick",
                "-Dgrapevine.main.skip",
                "-Dmaven.main.skip",
                "-Dmaven.resources.skip",
                "-DexcludeGroupIds=dev.grapevine",
                "-Dmdep.outputFile=" + DEPENDENCIES,
                "compile",
                "org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath");
        String repository = System.getProperty("localRepository");
        if (repository != null) {
            command.command().add("-Dmaven.repo.local=" + repository);
        }
        Process maven = command.directory(SOURCE.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            boolean succeeded = maven.waitFor(15, TimeUnit.MINUTES) && maven.exitValue() == 0;
            assertThat(succeeded)
                    .as("Maven resolves the samples' dependencies: %s", Files.readString(log))
                    .isTrue();
        } finally {
            maven.destroyForcibly();
        }
    }
}
