package dev.grapevine.protocol.step;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.PatternIndex;
import dev.grapevine.protocol.frame.StreamName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.Test;

class TailLossTest {

    private static final String PATTERN = StreamName.pattern("a.*", false);
    private static final String CRITICAL = StreamName.critical("a.b");
    private static final String CAUSAL = StreamName.causal("a.b");

    @Test
    void eachStreamReachesItsTopicAndTheMatchingPatternsOnly() {
        assertThat(route(Map.of("a.b", 3L, CRITICAL, 4L, CAUSAL, 5L), false, "other", StreamName.pattern("b.*", false)))
                .containsExactly(
                        tuple("a.b", CRITICAL, 4L),
                        tuple(PATTERN, CRITICAL, 4L),
                        tuple(CAUSAL, CAUSAL, 5L),
                        tuple(PATTERN, CAUSAL, 5L),
                        tuple("a.b", "a.b", 3L),
                        tuple(PATTERN, "a.b", 3L));
    }

    @Test
    void afterAPartitionEachPatternAndEachUnknownTopicHasALossOfItsOwn() {
        assertThat(route(Map.of("a.b", 3L), true, "a.b", "a.c"))
                .containsExactly(
                        tuple("a.c", "a.c", 1L),
                        tuple(PATTERN, PATTERN, 1L),
                        tuple("a.b", "a.b", 3L),
                        tuple(PATTERN, "a.b", 3L));
    }

    @Test
    void aStreamWithPendingDeliveriesIsNotReported() {
        assertThat(route(Map.of(CAUSAL, 0L), true, CAUSAL)).containsExactly(tuple(PATTERN, PATTERN, 1L));
    }

    private static List<Tuple> route(Map<String, Long> next, boolean wasAway, String... others) {
        List<String> subscribed = new ArrayList<>(List.of(others));
        subscribed.add(PATTERN);
        PatternIndex patterns = new PatternIndex();
        subscribed.forEach(patterns::add);
        List<Tuple> reported = new ArrayList<>();
        new Effect.TailLoss(new Origin(new MemberId(1, 1), 1), new TreeMap<>(next), wasAway)
                .route(
                        subscribed,
                        patterns::matching,
                        (name, stream, first) -> reported.add(tuple(name, stream, first)));
        return reported;
    }
}
