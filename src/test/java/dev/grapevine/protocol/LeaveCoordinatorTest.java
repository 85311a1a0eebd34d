package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreStack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class LeaveCoordinatorTest implements LeaveCoordinator.Cluster {

    private static final Origin SELF = new Origin(new MemberId(0, 1), 1);
    private static final Origin PEER = new Origin(new MemberId(0, 2), 1);
    private static final Origin OTHER = new Origin(new MemberId(0, 3), 1);
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final FakeCluster cluster = new FakeCluster();
    private final StoreStack stack =
            new StoreStack(SELF, cluster, AntiEntropySettings.defaults(), new SplittableRandom(1), new Time(0, 0));
    private final Set<Origin> staying = new TreeSet<>(Set.of(PEER, OTHER));
    private final List<Effect> effects = new ArrayList<>();
    private final Lifecycle lifecycle = new Lifecycle();
    private final LeaveCoordinator departure = new LeaveCoordinator(lifecycle, stack.stores, this, LIMIT);
    private boolean linked;
    private boolean seeking;
    private int unreached;
    private Time now = new Time(0, 0);

    @Test
    void whoHoldsNothingAloneLeavesAtOnce() {
        linkUp(PEER);
        begin(Phase.LEAVING);
        look(true);
        assertThat(effects).as("announced, and not confirmed yet").hasSize(1);
        departure.confirmed();
        look(true);
        assertThat(effects).last().isEqualTo(new Effect.LeaveConfirmed());
    }

    @Test
    void theEndWaitsUntilAMemberThatStaysHasEverything() {
        linkUp(PEER);
        write();
        begin(Phase.LEAVING);
        departure.confirmed();
        look(true);
        assertThat(questions()).containsExactly(PEER);
        assertThat(effects).doesNotContain(new Effect.LeaveConfirmed());
        hears(PEER, 1);
        look(true);
        assertThat(effects).last().isEqualTo(new Effect.LeaveConfirmed());
    }

    @Test
    void aWriteAfterTheAnnouncementIsLeftToTheSecondHandover() {
        linkUp(PEER);
        write();
        begin(Phase.LEAVING);
        departure.confirmed();
        look(true);
        write();
        hears(PEER, 1);
        look(true);
        assertThat(effects).last().isEqualTo(new Effect.LeaveConfirmed());
        begin(Phase.HANDING_OVER);
        look(true);
        assertThat(effects).noneMatch(Effect.HandedOver.class::isInstance);
        hears(PEER, 2);
        look(true);
        assertThat(effects).last().isEqualTo(new Effect.HandedOver(0, 2, 0));
    }

    @Test
    void aMemberThatGoesTooIsNotCountedOn() {
        linkUp(PEER);
        linkUp(OTHER);
        write();
        hears(PEER, 1);
        staying.remove(PEER);
        begin(Phase.HANDING_OVER);
        look(true);
        assertThat(questions()).containsExactly(OTHER);
        staying.remove(OTHER);
        look(false);
        assertThat(effects).last().isEqualTo(new Effect.HandedOver(1, 0, 0));
    }

    @Test
    void whoHasNoLinkYetWaitsForOneBeforeItAnnouncesThatItGoes() {
        write();
        begin(Phase.LEAVING);
        seeking = true;
        look(false);
        assertThat(effects).isEmpty();
        seeking = false;
        look(false); // nobody is to be found any more
        assertThat(effects).hasSize(1);
    }

    @Test
    void aPeerThatNeverAnswersIsWaitedForUntilTheLimitAndNotAgain() {
        linkUp(PEER);
        write();
        begin(Phase.HANDING_OVER);
        look(true);
        pass(LIMIT.toMillis() - 1);
        look(true);
        assertThat(effects).doesNotContain(new Effect.HandedOver(1, 0, 0));
        pass(1);
        look(true);
        assertThat(effects).last().isEqualTo(new Effect.HandedOver(1, 0, 0));
        effects.clear();
        begin(Phase.HANDING_OVER);
        look(true);
        assertThat(effects).as("what was given up").containsExactly(new Effect.HandedOver(1, 0, 0));
    }

    @Test
    void aPublisherWaitsSixSecondsForAnUnreachableMemberAndReportsIt() {
        unreached = 1;
        begin(Phase.HANDING_OVER);
        pass(5_999);
        look(true);
        assertThat(effects).isEmpty();

        pass(1);
        look(true);
        assertThat(effects).containsExactly(new Effect.HandedOver(0, 0, 1));
    }

    @Test
    void aPeerThatAnswersIsWaitedForUntilTheDeadline() {
        linkUp(PEER);
        write();
        begin(Phase.LEAVING);
        departure.confirmed();
        answerFor(10);
        assertThat(effects).last().isEqualTo(new Effect.LeaveConfirmed());

        departure.handOver(Duration.ofSeconds(30).toNanos(), now);
        look(true);
        answerFor(29);
        assertThat(effects).noneMatch(Effect.HandedOver.class::isInstance);
        answerFor(1);
        assertThat(effects).last().isEqualTo(new Effect.HandedOver(1, 0, 0));
    }

    private void answerFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            pass(1_000);
            departure.heard(PEER, now);
            look(true);
        }
    }

    private void write() {
        stack.write("flags", Bytes.utf8("k"), Bytes.utf8("v"), now, effect -> {});
    }

    private void hears(Origin from, long run) {
        CausalContext context = new CausalContext(VersionVector.of(Map.of(SELF, run)), List.of());
        stack.receive(from, new StoreDigest("flags", context, false), now, effect -> {});
    }

    private void look(boolean linked) {
        this.linked = linked;
        departure.advance(new Input.Tick(), now, effects::add);
    }

    private void begin(Phase phase) {
        lifecycle.enter(phase);
        departure.begin(stack.registry.snapshot(), Long.MAX_VALUE, now);
    }

    @Override
    public boolean stays(Origin peer) {
        return staying.contains(peer);
    }

    @Override
    public boolean isLinked() {
        return linked;
    }

    @Override
    public boolean isSeeking() {
        return seeking;
    }

    @Override
    public boolean hasPublished() {
        return true;
    }

    @Override
    public boolean owesEarlyMessages() {
        return false;
    }

    @Override
    public int reconnect(long since) {
        return unreached;
    }

    @Override
    public int awaitReceipts(boolean areLate) {
        return 0;
    }

    @Override
    public boolean owesReceipt(Origin peer) {
        return false;
    }

    @Override
    public void announce() {
        effects.add(new Effect.JoinChanged(null));
    }

    @Override
    public boolean isInInitialSync() {
        return false;
    }

    @Override
    public boolean owesRemovals() {
        return false;
    }

    @Override
    public void beginLeave() {}

    @Override
    public Map<String, DotSet> stopWriting(Time time) {
        return stack.registry.snapshot();
    }

    private void pass(long millis) {
        now = new Time(now.nanos() + millis * 1_000_000, now.wallMillis() + millis);
    }

    private List<Origin> questions() {
        return effects.stream()
                .filter(effect -> effect instanceof Effect.Send send && send.frame() instanceof StoreDigest)
                .map(effect -> ((Effect.Send) effect).to())
                .toList();
    }

    private void linkUp(Origin peer) {
        cluster.link(peer);
        stack.linkUp(peer, now, effect -> {});
    }
}
