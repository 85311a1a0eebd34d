package dev.grapevine.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles the Java examples of the README and the manual. What the examples of {@code docs/guide/maps.md} assume is declared in
 * {@code src/test/resources/manual/guide/maps.txt} and {@code common.txt}. {@code -Dpage=guide/maps} selects pages by prefix.
 */
@NullMarked
@Tag("ci")
class ManualExamplesTest {

    private static final Path DOCS = Path.of("docs");
    private static final Path CONTEXTS = Path.of("src/test/resources/manual");

    @AutoClose
    private static final ExampleCompiler COMPILER = new ExampleCompiler();

    static Stream<String> pages() throws IOException {
        List<String> pages = new ArrayList<>(List.of("README"));
        try (Stream<Path> files = Files.walk(DOCS)) {
            for (Path file : files.sorted().toList()) {
                String name = DOCS.relativize(file).toString().replace('\\', '/');
                if (name.endsWith(".md") && Files.readString(file).contains("```java")) {
                    pages.add(name.substring(0, name.length() - ".md".length()));
                }
            }
        }
        return pages.stream().filter(page -> page.startsWith(System.getProperty("page", "")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("pages")
    void examplesCompileWithoutWarningsAndDropNoPublisher(String name) throws IOException {
        Path page = name.equals("README") ? Path.of("README.md") : DOCS.resolve(name + ".md");

        assertThat(COMPILER.problems(Files.readString(page), context("common") + context(name)))
                .as(page.toString())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            grapevine.start();                                      | nothing subscribes
            grapevine.membership().doOnNext(event -> {});           | nothing subscribes
            Mono<Void> stopped = grapevine.stop();                  | nothing subscribes
            Flux.just(1).subscribe(one -> grapevine.stop());        | nothing subscribes
            Runnable hook = grapevine::stop;                        | nothing subscribes
            @Bean void leave() { grapevine.leave(); }               | nothing subscribes
            grapevine.begin().block();                              | cannot find symbol
            new Date(2026, 1, 1);                                   | deprecated
            package shop; public class Shop { Grapevine node; }     | cannot find symbol
            """)
    void aFaultyExampleIsReportedWithItsLine(String code, String problem) throws IOException {
        assertThat(COMPILER.problems("# Page\n\n```java\n" + code + "\n```\n", context("common")))
                .singleElement()
                .asString()
                .startsWith("line 4: ")
                .contains(problem);
    }

    @Test
    void aPublisherThatIsReturnedOrSubscribedLaterIsNotDropped() throws IOException {
        String page = """
                ```java
                Mono<Void> stopped = grapevine.ready();
                stopped = stopped.then(Mono.defer(grapevine::leave));
                return stopped.then(Mono.defer(() -> grapevine.stop()));
                ```
                """;

        assertThat(COMPILER.problems(page, context("common"))).isEmpty();
    }

    private static String context(String name) throws IOException {
        Path file = CONTEXTS.resolve(name + ".txt");
        return Files.exists(file) ? Files.readString(file) : "";
    }
}
