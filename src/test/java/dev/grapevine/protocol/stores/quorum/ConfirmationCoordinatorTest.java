package dev.grapevine.protocol.stores.quorum;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.SELF;
import static dev.grapevine.protocol.stores.Fixture.STORE;
import static dev.grapevine.protocol.stores.Fixture.THIRD;
import static dev.grapevine.protocol.stores.Fixture.rejections;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.AntiEntropyFrame.AppliedQuery;
import dev.grapevine.protocol.frame.Durability;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effect.Confirmed;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.stores.Fixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Answers that no correct peer gives confirm nothing. */
class ConfirmationCoordinatorTest {

    private static final Set<Origin> MEMBERS = Set.of(SELF, PEER, THIRD);
    private static final String TWIN = TypedValue.twin(STORE);
    private static final long LIMIT = Duration.ofSeconds(5).toNanos();

    private final Fixture at = new Fixture(AntiEntropySettings.defaults());

    @BeforeEach
    void link() {
        at.linkUp(PEER);
        at.linkUp(THIRD);
    }

    /** Waits for all three; returns the questions, by whom they are put to. */
    private List<Effect.Send> ask(long id, What what) {
        List<Effect> effects = new ArrayList<>();
        at.core.present(MEMBERS);
        at.core
                .quorum
                .confirmations()
                .begin(new Confirm(id, STORE, present -> 3, false, false, what, LIMIT, false), at.now, effects::add);
        return effects.stream()
                .filter(effect -> effect instanceof Effect.Send send && send.frame() instanceof AppliedQuery)
                .map(Effect.Send.class::cast)
                .toList();
    }

    private static long number(List<Effect.Send> questions, Origin to) {
        return questions.stream()
                .filter(question -> question.to().equals(to))
                .map(question -> ((AppliedQuery) question.frame()).number())
                .findFirst()
                .orElseThrow();
    }

    private List<Effect> answer(Origin from, String store, long number, CausalContext context) {
        List<Effect> effects = new ArrayList<>();
        at.core
                .quorum
                .confirmations()
                .answered(from, new Applied(TypedValue.twin(store), number, CausalContext.EMPTY), at.now, effect -> {});
        at.core.quorum.confirmations().answered(from, new Applied(store, number, context), at.now, effects::add);
        return effects;
    }

    private static CausalContext context(Map<Origin, Long> runs) {
        return new CausalContext(VersionVector.of(runs), List.of());
    }

    @Test
    void anAnswerToNoQuestionIsCountedAndConfirmsNothing() {
        at.write("k", "v");
        List<Effect.Send> questions = ask(1, What.WRITTEN);
        long asked = number(questions, PEER);
        CausalContext written = context(Map.of(SELF, 1L));
        assertThat(answer(THIRD, "other", asked, written)).isEmpty();
        for (long never : new long[] {0, -1, 1000, Long.MAX_VALUE}) {
            assertThat(rejections(answer(PEER, STORE, never, CausalContext.EMPTY)))
                    .containsExactly(RejectReason.INVALID_RANGE);
        }
        assertThat(answer(PEER, STORE, asked, written)).isEmpty();
        assertThat(answer(PEER, STORE, asked, written)).as("once more").isEmpty();
        assertThat(answer(THIRD, STORE, number(questions, THIRD), written))
                .containsExactly(new Confirmed(1, Confirmed.Verdict.DONE, Set.of(PEER, THIRD), 3));
    }

    @Test
    void anAnswerIsTheReadAfterAWriteOnlyIfItShowsThatWrite() {
        at.write("k", "v");
        List<Effect.Send> questions = ask(1, What.WRITTEN_THEN_READ);
        answer(THIRD, STORE, number(questions, THIRD), context(Map.of(SELF, 1L)));
        answer(PEER, STORE, number(questions, PEER), CausalContext.EMPTY);

        assertThat(answer(PEER, STORE, number(questions, PEER), context(Map.of(SELF, 1L, PEER, 1L))))
                .noneMatch(Confirmed.class::isInstance);
    }

    @Test
    void whoClaimsToHaveEverythingIsWaitedForUntilTheLimitAtTheMost() {
        at.write("k", "v");
        List<Effect.Send> questions = ask(1, What.CAUGHT_UP);
        long far = 1L << 48;
        assertThat(rejections(answer(PEER, STORE, number(questions, PEER), context(Map.of(THIRD, 1L << 60)))))
                .containsExactly(RejectReason.INVALID_RANGE);
        answer(PEER, STORE, number(questions, PEER), context(Map.of(SELF, far, PEER, far, THIRD, far)));
        answer(THIRD, STORE, number(questions, THIRD), context(Map.of(SELF, 1L)));
        List<Effect> effects = new ArrayList<>();
        at.pass(Duration.ofSeconds(6));
        at.core.quorum.confirmations().check(at.now, effects::add);
        assertThat(effects).contains(new Confirmed(1, Confirmed.Verdict.LATE, Set.of(THIRD), 3));
        assertThat(at.entries()).containsExactly("k=v");
    }

    private List<Effect> answerWithEmptyTwin(List<Effect.Send> questions, Origin from) {
        List<Effect> effects = new ArrayList<>();
        Applied answer = new Applied(
                STORE, number(questions, from), CausalContext.EMPTY, false, false, true, false, Durability.UNREPORTED);
        at.core.quorum.confirmations().answered(from, answer, at.now, effects::add);
        return effects;
    }

    private static List<String> queried(List<? extends Effect> effects) {
        return Fixture.sent(List.copyOf(effects), AppliedQuery.class).stream()
                .map(AppliedQuery::store)
                .toList();
    }

    @Test
    void aTwinThatIsEmptyEverywhereIsNotQueried() {
        List<Effect.Send> questions = ask(1, What.CAUGHT_UP);

        assertThat(queried(questions)).containsExactly(STORE, STORE);
        assertThat(answerWithEmptyTwin(questions, PEER)).isEmpty();
        assertThat(answerWithEmptyTwin(questions, THIRD))
                .containsExactly(new Confirmed(1, Confirmed.Verdict.DONE, Set.of(PEER, THIRD), 3));
    }

    @Test
    void aTwinThatAnAnswerDoesNotRuleOutIsReadToo() {
        List<Effect.Send> questions = ask(1, What.CAUGHT_UP);
        answerWithEmptyTwin(questions, PEER);

        List<Effect> effects = answer(THIRD, STORE, number(questions, THIRD), CausalContext.EMPTY);

        assertThat(effects).noneMatch(Confirmed.class::isInstance);
        assertThat(queried(effects)).containsExactly(TWIN, TWIN);
    }

    @Test
    void aTwinThatIsWrittenDuringTheFirstPhaseIsReportedAndMustReachThePeers() {
        List<Effect.Send> questions = ask(1, What.CONVERGED);
        answerWithEmptyTwin(questions, PEER);
        TypedValue value = new TypedValue(6, true, TypedValue.FOR_EVER, Fixture.bytes("v"));
        at.core.write(TWIN, Fixture.bytes("k"), value.toBytes(), at.now, effect -> {});

        assertThat(queried(answerWithEmptyTwin(questions, THIRD))).containsExactly(STORE, STORE, TWIN, TWIN);
        assertThat(Fixture.sent(at.receive(PEER, new AppliedQuery(STORE, 1, 0, 0, false)), Applied.class))
                .extracting(Applied::isTwinEmpty)
                .containsExactly(false);
    }

    @Test
    void aCallNeedsNoTickUntilItsQueriesAreOverdueOrALinkChanges() {
        ConfirmationCoordinator calls = at.core.quorum.confirmations();
        assertThat(calls.untilTick(at.now)).isEqualTo(Long.MAX_VALUE);
        ask(1, What.CAUGHT_UP);
        assertThat(calls.untilTick(at.now)).isEqualTo(200_000_000L);
        at.linkDown(THIRD);
        assertThat(calls.untilTick(at.now)).isZero();
        List<Effect> effects = new ArrayList<>();
        calls.check(at.now, effects::add);
        assertThat(calls.untilTick(at.now)).isEqualTo(200_000_000L);

        at.pass(Duration.ofMillis(200));
        calls.check("other", at.now, effects::add);
        assertThat(effects).isEmpty();
        calls.check(at.now, effects::add);
        assertThat(queried(effects)).containsExactly(STORE);
    }
}
