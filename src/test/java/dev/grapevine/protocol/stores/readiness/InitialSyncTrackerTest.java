package dev.grapevine.protocol.stores.readiness;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.frame.StoreList.Held;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.Filling.Stage;
import dev.grapevine.protocol.step.PeerSearch;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.readiness.InitialSyncTracker.Cluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class InitialSyncTrackerTest {

    private static final Filling FILLED = new Filling(Filling.Stage.FILLED, List.of(), 0, 0);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final Map<String, CausalContext> here = new TreeMap<>();
    private final List<String> asked = new ArrayList<>();
    private final InitialSyncTracker readiness = new InitialSyncTracker(
            AntiEntropySettings.defaults().withReadyTimeout(LIMIT), new InitialSyncTracker.LocalState() {
                @Override
                public boolean hasApplied(String store, CausalContext context) {
                    return DotSet.of(here.getOrDefault(store, CausalContext.EMPTY))
                            .containsAll(DotSet.of(context));
                }

                @Override
                public long entries(String store) {
                    return here.containsKey(store) ? 3 : 0;
                }
            });
    private Time now = new Time(0, 0);

    @BeforeEach
    void join() {
        readiness.join(0, 0, now);
    }

    @Test
    void whoFindsNobodyIsReady() {
        look(true);
        assertThat(readiness.filling()).isEqualTo(Filling.SEEKING);
        look(false);
        assertThat(readiness.filling()).isEqualTo(FILLED);
    }

    @Test
    void oneReadyPeerIsEnoughAndWhatItHeldHasToCome() {
        readiness.linkUp(PEER, now);
        readiness.linkUp(THIRD, now);
        list(THIRD, new StoreList(false, List.of()));
        list(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        readiness.digest(PEER, "flags", context(7), now);
        here.put("flags", context(6));
        look(false);
        assertThat(readiness.filling()).isEqualTo(new Filling(Stage.FILLING, List.of("flags"), 3, 5));
        readiness.digest(PEER, "flags", context(900), now); // what is written later delays nothing
        here.put("flags", context(7));
        look(true);
        assertThat(readiness.filling()).isEqualTo(FILLED);
    }

    @Test
    void whereNobodyIsReadyAllLinkedPeersCountAndWhoMayStillBeFound() {
        readiness.linkUp(PEER, now);
        readiness.linkUp(THIRD, now);
        list(PEER, new StoreList(false, List.of()));
        list(THIRD, new StoreList(false, List.of(new Held("flags", 5))));
        readiness.digest(THIRD, "flags", context(7), now);
        look(false);
        assertThat(readiness.filling().missing()).containsExactly("flags");
        here.put("flags", context(7));
        look(true);
        assertThat(readiness.filling().isReady()).isFalse();
        look(false);
        assertThat(readiness.filling()).isEqualTo(FILLED);
    }

    @Test
    void aPeerOfTheFirstReleaseHasToldAllAQuietSecondAfterItsLastDigest() {
        readiness.linkUp(PEER, now);
        pass(900);
        readiness.digest(PEER, "flags", context(7), now);
        here.put("flags", context(7));
        pass(900);
        look(false);
        assertThat(readiness.filling().missing()).containsExactly("the stores of " + PEER);
        pass(100);
        look(false);
        assertThat(readiness.filling()).isEqualTo(FILLED);
    }

    @Test
    void aDigestThatDoesNotComeIsAskedForOnceASecond() {
        readiness.linkUp(PEER, now);
        list(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        look(false);
        assertThat(asked).isEmpty();
        pass(1000);
        look(false);
        look(false);
        assertThat(asked).containsExactly(PEER + " flags");
    }

    @Test
    void theDigestOfAnUnlistedStoreDoesNotPostponeTheRequestForAMissingOne() {
        link(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        pass(900);
        readiness.digest(PEER, "opened later", context(1), now);
        pass(100);
        look(false);
        assertThat(asked).containsExactly(PEER + " flags");
    }

    @Test
    void whatIsMissingIsNamedAsItsUserCallsIt() {
        readiness.linkUp(PEER, now);
        list(PEER, new StoreList(true, List.of(new Held(TypedValue.store("visits"), 5))));
        look(false);
        assertThat(readiness.filling().missing()).containsExactly("visits");
    }

    @Test
    void whenTheReadyPeerGoesAnotherCounts() {
        readiness.linkUp(PEER, now);
        readiness.linkUp(THIRD, now);
        list(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        list(THIRD, new StoreList(true, List.of(new Held("colours", 5))));
        readiness.linkDown(PEER, now);
        look(false);
        assertThat(readiness.filling().missing()).containsExactly("colours");
    }

    @Test
    void aPeerThatNeverAnswersIsNotWaitedForBeyondTheLimit() {
        readiness.linkUp(PEER, now);
        list(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        readiness.digest(PEER, "flags", context(1L << 40), now); // operations that nobody made
        pass(LIMIT.toMillis() - 1);
        look(false);
        assertThat(readiness.filling().isReady()).isFalse();
        pass(1);
        look(false);
        assertThat(readiness.filling()).isEqualTo(new Filling(Stage.TIMED_OUT, List.of("flags"), 0, 5));
    }

    @Test
    void theDataOfALostPeerIsAwaitedUntilItArrives() {
        loseReadyPeer();
        look(false);
        assertThat(readiness.filling()).isEqualTo(new Filling(Stage.FILLING, List.of("flags"), 0, 5));
        here.put("flags", context(7));
        look(false);
        assertThat(readiness.filling()).isEqualTo(FILLED);
    }

    @Test
    void aPeerThatBecameReadyLaterDoesNotReplaceALostOne() {
        loseReadyPeer();
        readiness.linkUp(THIRD, now);
        list(THIRD, new StoreList(false, List.of()));
        list(THIRD, new StoreList(true, List.of()));
        look(false);
        assertThat(readiness.filling().missing()).containsExactly("flags");
    }

    @Test
    void aLostPeerThatHasLeftIsAwaitedOnlyWhileOthersMayBeFound() {
        loseReadyPeer();
        readiness.left(PEER);
        look(true);
        assertThat(readiness.filling().isReady()).isFalse();
        look(false);
        assertThat(readiness.filling()).isEqualTo(new Filling(Stage.TIMED_OUT, List.of("flags"), 0, 5));
    }

    @Test
    void aStartingPeerThatIsLostBeforeItsDigestOwesTheEntriesThatItListed() {
        readiness.linkUp(PEER, now);
        list(PEER, new StoreList(false, List.of(new Held("flags", 5), new Held("empty", 0))));
        readiness.linkDown(PEER, now);
        look(false);
        assertThat(readiness.filling().missing()).containsExactly("flags");
    }

    @Test
    void aLostPeerIsNotAwaitedOnceItsNextRunHasDeliveredWhatItStillHas() {
        loseReadyPeer();
        Origin restarted = new Origin(PEER.id(), PEER.epoch() + 1);
        readiness.linkUp(restarted, now);
        list(restarted, new StoreList(false, List.of(new Held("flags", 4))));
        readiness.digest(restarted, "flags", context(6), now);
        look(false);
        assertThat(readiness.filling().isReady()).isFalse();
        here.put("flags", context(6));
        look(false);
        assertThat(readiness.filling().stage()).isEqualTo(Stage.TIMED_OUT);
    }

    @Test
    void theLeaveOfAPeerThatFoundNoClusterDoesNotRestartTheGracePeriod() {
        assertThat(unmetAfterLosingStartingPeer(true, false)).isEmpty();
    }

    @Test
    void theCrashOfAStartingPeerRestartsTheGracePeriod() {
        assertThat(unmetAfterLosingStartingPeer(false, false)).contains("grace-period");
    }

    @Test
    void theLeaveOfAPeerThatWasSyncingRestartsTheGracePeriod() {
        assertThat(unmetAfterLosingStartingPeer(true, true)).contains("grace-period");
    }

    private List<String> unmetAfterLosingStartingPeer(boolean hasLeft, boolean isBehind) {
        link(PEER, new StoreList(false, List.of(), false, isBehind, 0));
        pass(4000);
        if (hasLeft) {
            readiness.left(PEER);
        }
        readiness.linkDown(PEER, now);
        pass(1000);
        return look(new Cluster(new PeerSearch(false, true, List.of()), peer -> true, 0, false, 1));
    }

    @Test
    void everyUnreadyStateNamesItsCondition() {
        PeerSearch done = new PeerSearch(false, false, List.of());
        assertThat(look(true)).containsExactly("seeds");
        assertThat(look(new Cluster(new PeerSearch(false, true, List.of("a: expired")), peer -> true, 0, false, 1)))
                .containsExactly("accepted");
        assertThat(readiness.filling()).isEqualTo(new Filling(Filling.Stage.SEEKING, List.of("a: expired"), 0, 0));
        assertThat(look(false)).containsExactly("grace-period");
        assertThat(readiness.filling().missing()).isEmpty();
        pass(5000);
        assertThat(look(new Cluster(done, peer -> true, 1, false, 1))).containsExactly("stored-state");
        readiness.linkUp(PEER, now);
        assertThat(look(false)).containsExactly("data");
        list(PEER, new StoreList(true, List.of()));
        assertThat(look(new Cluster(done, peer -> false, 0, true, 1))).containsExactly("members");
        assertThat(look(new Cluster(done, peer -> true, 0, true, 1))).containsExactly("vote");
        pass(2000);
        assertThat(look(new Cluster(done, peer -> true, 0, true, 1))).isEmpty();
    }

    @Test
    void aPeerThatIsLostBeforeItsListIsAwaitedUntilACompleteOneReplacesIt() {
        readiness.linkUp(PEER, now);
        readiness.linkDown(PEER, now);
        assertThat(look(false)).containsExactly("lost-source");
        link(THIRD, new StoreList(true, List.of()));
        assertThat(look(false)).isEmpty();
    }

    @Test
    void aCompletePeerIsPreferredToAnIncompleteOne() {
        link(PEER, incomplete(9000));
        assertThat(look(true)).containsExactly("seeds", "complete-source");
        assertThat(readiness.filling().isReady()).isFalse();
        link(THIRD, new StoreList(true, List.of()));
        assertThat(look(false)).isEmpty();
    }

    @Test
    void anInheritedMarkKeepsItsExpiryAndOutlivesItsSource() {
        link(PEER, incomplete(9000));
        look(false);
        readiness.linkDown(PEER, now);
        pass(1000);
        assertThat(look(false)).containsExactly("complete-source");
        assertThat(readiness.incompleteMillis(now)).isEqualTo(8000);
    }

    @Test
    void aSourceThatCatchesUpOwesWhatItHasReceivedSinceItsFirstDigest() {
        link(PEER, new StoreList(false, List.of(), false, true, 0));
        readiness.digest(PEER, "flags", CausalContext.EMPTY, now);
        list(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        assertThat(look(false)).containsExactly("data");
        assertThat(asked).containsExactly(PEER + " flags");
    }

    @Test
    void aMemberDoesNotInheritItsOwnMark() {
        loseReadyPeer();
        pass(LIMIT.toMillis());
        look(false);
        link(THIRD, incomplete(readiness.incompleteMillis(now)));
        assertThat(look(false)).containsExactly("lost-source");
        here.put("flags", context(7));
        assertThat(look(false)).isEmpty();
        assertThat(readiness.incompleteMillis(now)).isZero();
    }

    @Test
    void aSourceWhoseLinkIsReplacedStillCompletesTheSync() {
        StoreList held = new StoreList(true, List.of(new Held("flags", 5)));
        link(PEER, held);
        link(PEER, held);
        readiness.digest(PEER, "flags", context(7), now);
        here.put("flags", context(7));

        assertThat(look(false)).isEmpty();
    }

    private void loseReadyPeer() {
        readiness.linkUp(PEER, now);
        list(PEER, new StoreList(true, List.of(new Held("flags", 5))));
        readiness.digest(PEER, "flags", context(7), now);
        readiness.linkDown(PEER, now);
    }

    private void list(Origin from, StoreList list) {
        readiness.list(from, list, now);
    }

    private void link(Origin peer, StoreList list) {
        readiness.linkUp(peer, now);
        list(peer, list);
    }

    private static StoreList incomplete(long millis) {
        return new StoreList(true, List.of(), false, false, millis);
    }

    private List<String> look(boolean seeking) {
        return look(new Cluster(new PeerSearch(seeking, false, List.of()), peer -> true, 0, false, 1));
    }

    private List<String> look(Cluster cluster) {
        readiness.evaluate(cluster, now, (peer, store) -> asked.add(peer + " " + store));
        return readiness.unmet().stream().map(ReadinessCondition::label).toList();
    }

    private void pass(long millis) {
        now = new Time(now.nanos() + millis * 1_000_000, now.wallMillis() + millis);
    }

    private static CausalContext context(long run) {
        return new CausalContext(VersionVector.of(Map.of(PEER, run)), List.of());
    }
}
