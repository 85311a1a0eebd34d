package dev.grapevine.protocol.stores.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.SeedReach;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.Voters;
import dev.grapevine.protocol.stores.replica.DeadMembers;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The state machine of member 0 with its census and writer. Three members are expected. */
@NullMarked
class VoterTrackerTest {

    private static final Origin SELF = member(0);

    private Time now = new Time(0, 1_000_000);
    private SortedTree<Siblings> store =
            SortedTree.summing((key, value) -> value.winner().dot().counter());
    private long writes;
    private final DeadMembers dead = new DeadMembers();
    private final WriterRegistry writers = new WriterRegistry(SELF, dead, now);
    private final Census census = new Census(SELF, writers, dead, () -> store, () -> false, now);
    private final ExitDetector exits = new ExitDetector(now);
    private final FoundingGuard founding =
            new FoundingGuard(census, writers, exits, () -> new SeedReach(true, false, 0, List.of(), List.of()));
    private final VoterTracker tracker = new VoterTracker(SELF, new FakeCluster(), writers, census, exits, founding);
    private final CensusWriter writer = new CensusWriter(SELF, census, tracker, exits, writers, List.of(), now);

    @ParameterizedTest
    @CsvSource({
        "STARTING, STARTING, STARTING, STARTING",
        "RESUMING, VOTING, ANNOUNCING, FOUNDING",
        "RECOVERING, RECOVERING, ANNOUNCING, FOUNDING",
        "RETURNING, RETURNING, ANNOUNCING, FOUNDING",
        "ANNOUNCING, ANNOUNCING, VOTING, VOTING",
        "FOUNDING, FOUNDING, VOTING, VOTING",
        "VOTING, VOTING, VOTING, VOTING"
    })
    void onlyAResumingMemberVotesWithoutTwoSyncs(
            VoterState from, VoterState withSlot, VoterState withVoters, VoterState withAll) {
        assertThat(from.after(VoterState.Event.SLOT_AVAILABLE)).isEqualTo(withSlot);
        assertThat(from.after(VoterState.Event.SYNCED_WITH_VOTERS)).isEqualTo(withVoters);
        assertThat(from.after(VoterState.Event.SYNCED_WITH_ALL)).isEqualTo(withAll);
        assertThat(from.after(VoterState.Event.SLOT_LOST)).isEqualTo(VoterState.RETURNING);
    }

    @Test
    void aJoinerVotesOnceAMajorityKnowsItsSlot() {
        startBeside(3);
        sync(1);
        assertThat(tracker.state()).isEqualTo(VoterState.RECOVERING);
        assertThat(census.voters().size()).isEqualTo(3);

        sync(2);
        assertThat(tracker.state()).isEqualTo(VoterState.ANNOUNCING);
        assertThat(census.voters().size()).isEqualTo(4);
        assertThat(tracker.worthRescanning()).containsExactly(member(1), member(2));

        sync(1);
        assertThat(tracker.votes()).isFalse();
        sync(2);
        assertThat(tracker.votesFor(census.hash())).isTrue();
        assertThat(tracker.votesFor(census.hash() + 1)).isFalse();
    }

    @Test
    void withoutACensusAMemberSyncsOnlyOnce() {
        change(1, MemberStatus.ALIVE);
        tracker.ready();
        sync(1);

        assertThat(tracker.state()).isEqualTo(VoterState.VOTING);
        assertThat(tracker.worthRescanning()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, 5", "true, 6"})
    void aJoinerReplacesOnlyAVoterThatItHasNotMet(boolean hasMet, int size) {
        startBeside(5);
        if (hasMet) {
            tracker.linked(member(5));
        }
        lose(5);
        sync(1, 2, 3);

        assertThat(tracker.state()).isEqualTo(VoterState.ANNOUNCING);
        assertThat(census.voters().size()).isEqualTo(size);
    }

    @Test
    void aJoinerIsNotHeldUpByOthersThatTakeSlotsWithIt() {
        startBeside(3);
        sync(1, 2);
        IntStream.range(4, 10).forEach(this::addVoter);
        sync(1, 2);

        assertThat(tracker.votes()).isTrue();
    }

    @Test
    void votersAreRetiredOneAtATimeAfterAMajorityHasAcknowledged() {
        voteBeside(4);
        lose(3, 4);
        pass(2);
        assertThat(census.suspended()).isNull();
        pass(2);
        assertThat(census.all()).filteredOn(CensusEntry::isSuspended).containsExactly(entry(3));

        long id = entry(3).retirement();
        put(entry(1).withRetirement(id));
        put(entry(2).withRetirement(id));
        sync(1);
        pass(2);
        assertThat(census.voters().size()).isEqualTo(5);

        sync(2);
        pass(2);
        assertThat(census.voters().size()).isEqualTo(4);
        assertThat(census.suspended()).isEqualTo(entry(4));

        sync(1, 2);
        pass(2);
        assertThat(census.voters().size())
                .as("with acknowledgements of the earlier retirement")
                .isEqualTo(4);
    }

    @Test
    void halfOfTheVotersNeverRetireTheOthersWithoutAnOperator() {
        voteBeside(3);
        lose(2, 3);
        pass(10_000);
        assertThat(census.all()).hasSize(4).allMatch(CensusEntry::mayVote);

        writer.retireAbsent().forEach(write -> write(write.key(), write.value()));
        assertThat(census.voters().members()).containsExactlyInAnyOrder(SELF, member(1));
        assertThat(census.voters().size()).isEqualTo(3);
    }

    @Test
    void anExpectedVoterIsRetiredAfterAMinute() {
        voteBeside(2);
        lose(2);
        pass(60);
        assertThat(census.suspended()).isNull();
        pass(1);
        assertThat(census.suspended()).isEqualTo(entry(2));
    }

    @Test
    void anExpectedVoterWithStorageKeepsItsSlotForAnHour() {
        voteBeside(2);
        put(CensusEntry.running(member(2), true, new DirectoryId(7, 1)));
        lose(2);
        pass(3_500);
        assertThat(census.suspended()).isNull();
        pass(100);
        assertThat(census.suspended()).isEqualTo(entry(2));
    }

    @Test
    void aSuspendedMemberKeepsItsSlotButSyncsBeforeItVotesAgain() {
        voteBeside(3);
        CensusEntry note = entry(0).with(CensusEntry.Status.LOST, 1).withRetirement(7);
        write(note.noteKey(), note.value());
        assertThat(tracker.votesFor(census.hash())).isFalse();

        pass(5);
        assertThat(tracker.votes()).isFalse();
        assertThat(census.voters().size()).isEqualTo(4);

        sync(1, 2);
        assertThat(tracker.votes()).isTrue();
    }

    @Test
    void joinersDoNotCountBeforeTheirEntriesArrive() {
        voteBeside(2);
        change(3, MemberStatus.ALIVE);
        change(4, MemberStatus.ALIVE);
        lose(3, 4);

        assertThat(census.voters().size()).isEqualTo(3);
    }

    private static Origin member(int number) {
        return new Origin(new MemberId(1, number), 1);
    }

    private void startBeside(int voters) {
        writers.expect(3);
        IntStream.rangeClosed(1, voters).forEach(this::addVoter);
        tracker.ready();
    }

    private void voteBeside(int voters) {
        startBeside(voters);
        sync(IntStream.rangeClosed(1, voters).toArray());
        sync(IntStream.rangeClosed(1, voters).toArray());
        assertThat(tracker.votes()).isTrue();
    }

    private void addVoter(int number) {
        change(number, MemberStatus.ALIVE);
        put(CensusEntry.running(member(number), true, DirectoryId.NONE));
    }

    private void lose(int... numbers) {
        for (int number : numbers) {
            change(number, MemberStatus.DEAD);
            tracker.linkDown(member(number), LinkLoss.SILENT);
        }
    }

    private void change(int number, MemberStatus status) {
        census.memberChanged(member(number), status, now);
        dead.memberChanged(member(number), status, now);
        writers.memberChanged(member(number), status);
    }

    private void sync(int... numbers) {
        for (int number : numbers) {
            tracker.synced(new Voters.Peer(member(number), true, false, census.hash()));
        }
        pass(1);
    }

    private void pass(int seconds) {
        for (int second = 0; second < seconds; second++) {
            now = new Time(now.nanos() + 1_000_000_000L, now.wallMillis() + 1_000);
            writer.tick(now).forEach(write -> write(write.key(), write.value()));
        }
    }

    private CensusEntry entry(int number) {
        return Objects.requireNonNull(census.get(member(number)));
    }

    private void put(CensusEntry entry) {
        write(entry.key(), entry.value());
    }

    private void write(Bytes key, @Nullable Bytes value) {
        store = store.with(
                key,
                value == null ? null : new Sibling(new Dot(SELF, ++writes), new HybridTimestamp(writes, 0), value));
    }
}
