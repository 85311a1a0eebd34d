package dev.grapevine.transport.rsocket;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@NullMarked
@Tag("real-time")
class FrameLogTest {

    private static final String SECRET = "secret-4f9a1c77e2b84d06";
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Logger frames = (Logger) LoggerFactory.getLogger(FrameLog.LOGGER);
    private final Level rootLevel = root.getLevel();

    @AfterEach
    void restoreLevels() {
        root.setLevel(rootLevel);
        frames.setLevel(null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"DEBUG", "TRACE"})
    void anInheritedLevelDumpsOnlyTheSetupFrame(String inherited) {
        List<String> lines = logOfTraffic(inherited, null);

        assertThat(lines)
                .filteredOn(line -> line.contains("Frame =>"))
                .isNotEmpty()
                .allMatch(line -> line.contains("Type: SETUP"));
        assertThat(lines).noneMatch(FrameLogTest::hasSecret).noneMatch(line -> line.contains("dumps all frames"));
    }

    @ParameterizedTest
    @CsvSource({"WARN, DEBUG", "DEBUG, TRACE"})
    void aLevelOfItsOwnDumpsAllFramesAfterAWarningPerNode(String inherited, String own) {
        List<String> lines = logOfTraffic(inherited, own);

        assertThat(lines).anyMatch(FrameLogTest::hasSecret);
        assertThat(lines).filteredOn(line -> line.contains("dumps all frames")).hasSize(2);
    }

    private List<String> logOfTraffic(String inherited, @Nullable String own) {
        root.setLevel(Level.toLevel(inherited));
        frames.setLevel(Level.toLevel(own, null));
        return LogLines.of(Logger.ROOT_LOGGER_NAME, () -> {
            try (LoopbackCluster cluster = LoopbackCluster.start(2)) {
                for (int member = 0; member < 2; member++) { // the dialler and the acceptor each send and receive
                    exchange(cluster, member, 1 - member);
                }
            }
        });
    }

    private static void exchange(LoopbackCluster cluster, int from, int to) {
        String name = "to-" + to;
        StepVerifier.create(cluster.node(to).topic(name, Codecs.utf8()).messages())
                .then(() -> cluster.node(from)
                        .topic(name, Codecs.utf8())
                        .publish(SECRET)
                        .block(TIMEOUT))
                .expectNextCount(1)
                .thenCancel()
                .verify(TIMEOUT);
        cluster.node(from)
                .map(name, Codecs.utf8())
                .withReadYourWrites()
                .put(SECRET, SECRET)
                .then(cluster.node(to)
                        .service(name, Codecs.utf8(), Codecs.utf8())
                        .serve(request -> Mono.just(SECRET)))
                .then(cluster.node(from)
                        .service(name, Codecs.utf8(), Codecs.utf8())
                        .request(SECRET))
                .block(TIMEOUT);
    }

    /** Also joins the text column of a hex dump. */
    private static boolean hasSecret(String line) {
        return line.contains(SECRET)
                || line.lines()
                        .filter(row -> row.startsWith("|") && row.length() >= 77)
                        .map(row -> row.substring(60, 76))
                        .collect(joining())
                        .contains(SECRET);
    }
}
