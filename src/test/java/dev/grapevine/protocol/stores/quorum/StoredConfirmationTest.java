package dev.grapevine.protocol.stores.quorum;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.SELF;
import static dev.grapevine.protocol.stores.Fixture.STORE;
import static dev.grapevine.protocol.stores.Fixture.THIRD;
import static dev.grapevine.protocol.stores.Fixture.bytes;
import static dev.grapevine.protocol.stores.Fixture.put;
import static dev.grapevine.protocol.stores.Fixture.sent;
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
import dev.grapevine.protocol.step.Effect.Confirmed.Verdict;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.stores.Fixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Under the sync policy ALWAYS, a member confirms only what is on its disk. */
class StoredConfirmationTest {

    private static final Set<Origin> MEMBERS = Set.of(SELF, PEER);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private Fixture at = start(true);

    private static Fixture start(boolean confirmsOnDisk) {
        Fixture started = new Fixture(AntiEntropySettings.defaults());
        started.core.present(MEMBERS);
        started.core.restore(
                new Input.Restore(List.of(), confirmsOnDisk ? Syncing.ALWAYS : Syncing.IN_BACKGROUND),
                started.now,
                effect -> {});
        started.linkUp(PEER);
        return started;
    }

    private static CausalContext upTo(Origin origin, long counter) {
        return new CausalContext(VersionVector.of(Map.of(origin, counter)), List.of());
    }

    private List<Applied> query(Origin from, String store, long number) {
        return sent(at.receive(from, new AppliedQuery(store, number, 0, 0, false)), Applied.class);
    }

    private List<Effect> synced(long position) {
        List<Effect> effects = new ArrayList<>();
        at.core.quorum.confirmations().synced(position, at.now, effects::add);
        return effects;
    }

    private List<Effect> confirm(long id, int members, What what) {
        List<Effect> effects = new ArrayList<>();
        Confirm wanted = new Confirm(id, STORE, present -> members, false, false, what, LIMIT.toNanos(), false);
        at.core.quorum.confirmations().begin(wanted, at.now, effects::add);
        return effects;
    }

    /** Has the peer answer the queries, and those that follow, and returns the verdicts. */
    private List<Confirmed> answer(List<Effect> queries, CausalContext applied) {
        List<Effect> effects = new ArrayList<>(queries);
        for (int i = 0; i < effects.size(); i++) {
            if (effects.get(i) instanceof Effect.Send send && send.frame() instanceof AppliedQuery query) {
                CausalContext context = query.store().equals(STORE) ? applied : CausalContext.EMPTY;
                at.core
                        .quorum
                        .confirmations()
                        .answered(PEER, new Applied(query.store(), query.number(), context), at.now, effects::add);
            }
        }
        return verdicts(effects);
    }

    private static List<Confirmed> verdicts(List<Effect> effects) {
        return effects.stream()
                .filter(Confirmed.class::isInstance)
                .map(Confirmed.class::cast)
                .toList();
    }

    @Test
    void anAnswerIsHeldUntilItsStateIsOnDiskAndReportsNothingLater() {
        at.receive(PEER, put(PEER, 1, 0, "a", "v"));
        assertThat(query(PEER, STORE, 1)).isEmpty();
        at.receive(PEER, put(PEER, 2, 0, "b", "v"));
        assertThat(query(PEER, STORE, 2)).isEmpty();

        assertThat(sent(synced(1), Applied.class))
                .containsExactly(new Applied(STORE, 1, upTo(PEER, 1), true, false, true, false, Durability.UNREPORTED));
        assertThat(sent(synced(2), Applied.class))
                .containsExactly(new Applied(STORE, 2, upTo(PEER, 2), true, false, true, false, Durability.UNREPORTED));
        assertThat(query(PEER, STORE, 3))
                .containsExactly(new Applied(STORE, 3, upTo(PEER, 2), true, false, true, false, Durability.UNREPORTED));
    }

    @Test
    void theOtherPoliciesConfirmFromMemory() {
        at = start(false);
        at.write("k", "v");
        assertThat(query(PEER, STORE, 1))
                .containsExactly(new Applied(STORE, 1, upTo(SELF, 1), true, false, true, false, Durability.UNREPORTED));
        assertThat(verdicts(confirm(1, 1, What.WRITTEN))).containsExactly(new Confirmed(1, Verdict.DONE, Set.of(), 1));
    }

    @Test
    void presenceIsConfirmedWhileOtherChangesWaitForTheDisk() {
        String online = TypedValue.store("online");
        at.write("k", "v");
        TypedValue present = new TypedValue(6, true, TypedValue.FOR_EVER, bytes("v"));
        at.core.write(online, bytes("ann"), present.toBytes(), at.now, effect -> {});
        assertThat(query(PEER, online, 1))
                .containsExactly(
                        new Applied(online, 1, upTo(SELF, 1), true, false, true, false, Durability.UNREPORTED));
    }

    @Test
    void heldAnswersAreLimitedAndEndWithTheirLink() {
        at.linkUp(THIRD);
        at.write("k", "v");
        query(THIRD, STORE, 1);
        at.linkDown(THIRD);
        for (int number = 1; number <= 5000; number++) {
            query(PEER, STORE, number);
        }
        assertThat(synced(1))
                .hasSize(4096)
                .allMatch(effect -> ((Effect.Send) effect).to().equals(PEER));
    }

    @Test
    void aCallThatThePeerHasConfirmedEndsWhenItsWritesAreOnThisDisk() {
        at.write("a", "v");
        at.write("b", "v");
        assertThat(answer(confirm(1, 2, What.WRITTEN), upTo(SELF, 2))).isEmpty();
        at.write("later", "v");
        assertThat(verdicts(synced(1))).isEmpty();
        assertThat(verdicts(synced(2))).containsExactly(new Confirmed(1, Verdict.DONE, Set.of(PEER), 2));
    }

    @Test
    void aConfirmedWriteWaitsForItsOwnEntry() {
        List<Effect> queries = new ArrayList<>();
        Confirm wanted = new Confirm(1, STORE, present -> 1, false, false, What.WRITTEN, LIMIT.toNanos(), false);
        Input.ConfirmedWrite call =
                new Input.ConfirmedWrite(bytes("k"), new Input.Update(STORE, held -> List.of()), wanted);
        at.core.quorum.confirmations().begin(call, () -> at.write("k", "v"), at.now, queries::add);
        assertThat(at.entries()).containsExactly("k=v");
        assertThat(verdicts(queries)).isEmpty();
        assertThat(verdicts(synced(1))).containsExactly(new Confirmed(1, Verdict.DONE, Set.of(), 1));
    }

    @Test
    void atTheLimitTheVerdictBlamesTheDiskOnlyIfEnoughPeersHaveConfirmed() {
        at.write("k", "v");
        answer(confirm(1, 2, What.WRITTEN), upTo(SELF, 1));
        confirm(2, 2, What.WRITTEN);
        at.pass(LIMIT);
        assertThat(verdicts(synced(0)))
                .containsExactly(
                        new Confirmed(1, Verdict.NOT_STORED, Set.of(PEER), 2),
                        new Confirmed(2, Verdict.LATE, Set.of(), 2));
    }

    @Test
    void aReadDoesNotWaitForThisDisk() {
        at.write("k", "v");
        assertThat(answer(confirm(1, 2, What.CAUGHT_UP), CausalContext.EMPTY))
                .containsExactly(new Confirmed(1, Verdict.DONE, Set.of(PEER), 2));
    }

    @Test
    void aSyncEndsManyCallsAtOnceEvenRightAfterACheck() {
        at.write("k", "v");
        List<Effect> queries = new ArrayList<>();
        for (int id = 0; id < 256; id++) {
            queries.addAll(confirm(id, 2, What.WRITTEN));
        }
        assertThat(answer(queries, upTo(SELF, 1))).isEmpty();
        at.pass(Duration.ofMillis(1));
        assertThat(verdicts(synced(1))).hasSize(256);
    }
}
