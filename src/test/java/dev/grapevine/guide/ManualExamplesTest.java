package dev.grapevine.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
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

    private static final Manual MANUAL = new Manual(Path.of(""));

    @AutoClose
    private static final ExampleCompiler COMPILER = new ExampleCompiler(ExampleCompiler.libraries());

    static Stream<String> pages() throws IOException {
        return MANUAL.pages().stream().filter(page -> page.startsWith(System.getProperty("page", "")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("pages")
    void examplesCompileWithoutWarningsAndDropNoPublisher(String name) throws IOException {
        assertThat(COMPILER.problems(MANUAL.text(name), MANUAL.context(name)))
                .as(name)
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
        assertThat(COMPILER.problems("# Page\n\n```java\n" + code + "\n```\n", MANUAL.commonContext()))
                .singleElement()
                .asString()
                .startsWith("line 4: ")
                .contains(problem);
    }

    @Test
    void anUnknownImportHidesNoOtherErrorAndAWarningIsNoError() throws IOException {
        String page = """
                ```java
                import dev.grapevine.Missing;
                new Date(2026, 1, 1);
                grapevine.begin();
                ```
                """;

        assertThat(COMPILER.errors(page, MANUAL.commonContext()))
                .satisfiesExactly(error -> assertThat(error).contains("class Missing"), error -> assertThat(error)
                        .contains("method begin()"));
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

        assertThat(COMPILER.problems(page, MANUAL.commonContext())).isEmpty();
    }
}
