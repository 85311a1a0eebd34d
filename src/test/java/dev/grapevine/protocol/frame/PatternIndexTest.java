package dev.grapevine.protocol.frame;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PatternIndexTest {

    private static final List<String> TOKENS = List.of("a", "a", "ab", "b", "*", "*", ">", "", "spring", "events");

    @ParameterizedTest
    @CsvSource({
        "a.*, a.b, true",
        "a.*, a, false",
        "a.*, a.b.c, false",
        "a.*, ab.c, false",
        "a.*, A.b, false",
        "a.*, a., true",
        "*.b, a.b, true",
        "*.b, a.bc, false",
        "a.>, a, false",
        "a.>, a.b.c, true",
        ">, a, true",
        "a, a, true",
        "a, a.b, false",
        "a.b, a.*, false",
        ">, grapevine.cache.users, false",
        "spring.*, spring.events, false",
        ">, grapevine.stomp, true",
        "*, springCloudBus, false"
    })
    void aStarMatchesOneTokenAndAnAngleTheRest(String pattern, String topic, boolean matches) {
        assertThat(PatternSyntax.matches(pattern, topic)).isEqualTo(matches);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", ".", ".a", "a.", "a..b", "a*", "*a.b", "**", "a.>>", "a>", ">.a", "a.>.>"})
    void aMalformedPatternHasAProblem(String pattern) {
        assertThat(PatternSyntax.problem(pattern)).isNotNull();
    }

    @Test
    void theLongestPatternFitsIntoAStreamName() {
        String longest = "a".repeat(PatternSyntax.MAX_LENGTH);

        assertThat(PatternSyntax.problem(longest)).isNull();
        assertThat(PatternSyntax.problem(longest + "a")).isNotNull();
        assertThat(StreamName.pattern(longest, true)).hasSize(DisseminationFrame.MAX_NAME_LENGTH);
    }

    @Test
    void theIndexFindsWhatTheSyntaxMatchesWhilePatternsComeAndGo() {
        for (int seed = 1; seed <= TestScale.seeds(100); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            PatternIndex index = new PatternIndex();
            Set<String> added = new HashSet<>();
            for (int step = 0; step < 300; step++) {
                toggle(name(random), random.nextBoolean(), index, added);
                String topic = "a".repeat(random.nextInt(2)) + name(random);
                for (String stream : List.of(topic, StreamName.critical(topic), StreamName.causal(topic))) {
                    assertThat(index.matching(stream))
                            .as("seed %d, topic %s", seed, topic)
                            .containsExactlyInAnyOrderElementsOf(matching(added, stream));
                }
            }
            added.forEach(index::remove);
            assertThat(index.isEmpty()).as("seed %d", seed).isTrue();
        }
    }

    private static void toggle(String pattern, boolean isCritical, PatternIndex index, Set<String> added) {
        String name = StreamName.pattern(pattern, isCritical);
        if (added.remove(name) || PatternSyntax.problem(pattern) != null) {
            index.remove(name);
        } else {
            added.add(name);
            index.add(name);
        }
    }

    private static List<String> matching(Set<String> patterns, String stream) {
        return patterns.stream()
                .filter(name -> StreamName.isCritical(name) == StreamName.isCritical(stream))
                .filter(name -> StreamName.matches(name, stream))
                .toList();
    }

    private static String name(SplittableRandom random) {
        return random.ints(1 + random.nextInt(4), 0, TOKENS.size())
                .mapToObj(TOKENS::get)
                .collect(Collectors.joining("."));
    }
}
