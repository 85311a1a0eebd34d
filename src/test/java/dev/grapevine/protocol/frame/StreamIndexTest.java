package dev.grapevine.protocol.frame;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class StreamIndexTest {

    private static final List<String> TOKENS = List.of("a", "a", "ab", "b", "*", "*", ">", "", "spring", "events");

    private final StreamIndex<String> index = new StreamIndex<>();

    @Test
    void aPatternSelectsWhatAScanFindsInInsertionOrderWhileStreamsComeAndGo() {
        for (int seed = 1; seed <= TestScale.seeds(100); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StreamIndex<String> indexed = new StreamIndex<>();
            Set<String> model = new LinkedHashSet<>();
            for (int step = 0; step < 500; step++) {
                String stream = stream(random);
                if (model.add(stream)) {
                    indexed.put(stream, stream);
                } else {
                    model.remove(indexed.remove(stream));
                }
                String pattern = StreamName.pattern(name(random), random.nextBoolean());
                if (step >= 50 && PatternSyntax.problem(StreamName.topic(pattern)) == null) {
                    assertThat(indexed.select(pattern))
                            .as("seed %d, pattern %s", seed, pattern)
                            .isEqualTo(model.stream()
                                    .filter(each -> StreamName.matches(pattern, each))
                                    .toList());
                }
            }
        }
    }

    @Test
    void aTopicSelectsBothOfItsPriorities() {
        List.of(StreamName.critical("a"), "a", "a.b", StreamName.causal("a")).forEach(this::add);

        assertThat(index.select("a")).containsExactly("a", StreamName.critical("a"));
    }

    @Test
    void aPatternIsTriedOnlyOnTheNamesThatShareItsRarestToken() {
        int users = TestScale.size(5_000, 50_000);
        for (int user = 0; user < users; user++) {
            add("user." + user + ".inbox");
            add("user." + user + ".status");
        }
        add("news");

        for (int user = 0; user < users; user++) {
            for (String shape : List.of("user.%d.>", "*.%d.>", "*.%d.*", "*.%d.inbox")) {
                assertThat(candidates(shape.formatted(user))).hasSize(2);
            }
        }
        assertThat(candidates("*")).containsExactly("news");
        assertThat(candidates("user.*")).isEmpty();
        assertThat(candidates("*.*.orders")).isEmpty();
    }

    @Test
    void aRemovedStreamLeavesTheIndex() {
        List.of("a.b", "a.c", "d.c").forEach(this::add);
        assertThat(candidates("a.*")).containsExactly("a.b", "a.c");

        index.remove("a.b");

        assertThat(candidates("a.*")).containsExactly("a.c");
        assertThat(candidates("*.b")).isEmpty();
    }

    private void add(String stream) {
        index.put(stream, stream);
    }

    private Set<String> candidates(String pattern) {
        return index.candidates(StreamName.pattern(pattern, false));
    }

    private static String stream(SplittableRandom random) {
        String topic = "a".repeat(random.nextInt(2)) + name(random);
        return List.of(topic, StreamName.critical(topic), StreamName.causal(topic))
                .get(random.nextInt(3));
    }

    private static String name(SplittableRandom random) {
        return random.ints(1 + random.nextInt(4), 0, TOKENS.size())
                .mapToObj(TOKENS::get)
                .collect(Collectors.joining("."));
    }
}
