package dev.grapevine.protocol.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.atomic.AtomicCall.Operation;
import dev.grapevine.protocol.atomic.AtomicEffect.Completed;
import dev.grapevine.protocol.atomic.AtomicEffect.Failed;
import dev.grapevine.protocol.atomic.AtomicEffect.Reason;
import dev.grapevine.protocol.atomic.ModelCluster.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@NullMarked
class AtomicCoreTest {

    private static final Bytes KEY = Bytes.utf8("key");
    private static final Operation REMOVE = (current, now) -> AtomicValue.ABSENT;

    private final List<AtomicEffect> effects = new ArrayList<>();
    private final ModelCluster cluster = new ModelCluster(3, new Random(1), effects::add);
    private final Member slow = cluster.members.get(0);
    private final Member rival = cluster.members.get(1);

    private static Operation append(String text) {
        return (current, now) -> {
            Bytes before = current.bytes();
            return new AtomicValue(Bytes.utf8((before == null ? "" : before.utf8()) + text), AtomicValue.NEVER);
        };
    }

    private static AtomicCall submit(Member member, Operation operation, boolean mayBlock) {
        AtomicCall call = new AtomicCall(KEY, operation, mayBlock);
        member.submit(call);
        return call;
    }

    private void finish(Member member, AtomicCall call) {
        for (int backoffs = 0; backoffs < 5 && !call.hasEnded; backoffs++) {
            member.nanos += TimeUnit.MILLISECONDS.toNanos(500);
            cluster.run(member);
        }
    }

    /** Runs a call to its end, and returns the value that it found. */
    private @Nullable String call(Member member, Operation operation) {
        AtomicCall call = submit(member, operation, false);
        finish(member, call);
        Bytes found = effects.stream()
                .filter(effect ->
                        effect instanceof Completed done && done.call().equals(call))
                .map(effect -> ((Completed) effect).result().found())
                .findFirst()
                .orElseThrow()
                .bytes();
        return found == null ? null : found.utf8();
    }

    private void removeAndPurge(Member member) {
        call(member, REMOVE);
        call(member, Operation.READ);
        assertThat(member.replica.get(KEY)).isNull();
    }

    /** Runs the exchange or evaluation in flight, and the step after it. */
    private static void proceed(Member member) {
        while (!member.pending.isEmpty()) {
            member.pending.remove().run();
        }
        member.step();
    }

    private List<String> kinds() {
        return effects.stream().map(effect -> effect.getClass().getSimpleName()).toList();
    }

    @Test
    void aWriteTakesAPromiseAndAProposalWithOneExchangeEach() {
        call(slow, append("a"));

        assertThat(kinds()).containsExactly("Write", "Exchange", "Write", "Exchange", "Completed");
    }

    @Test
    void aReadTakesOneExchangeAndWritesNothing() {
        call(slow, append("a"));
        effects.clear();

        assertThat(call(slow, Operation.READ)).isEqualTo("a");
        assertThat(kinds()).containsExactly("Exchange", "Completed");
    }

    @Test
    void aProposalThatARivalHasAdoptedIsNotAppliedAgain() {
        AtomicCall call = submit(slow, append("a"), false);
        slow.step();
        proceed(slow);
        cluster.deliverLast(rival, 2);
        assertThat(call(rival, append("b"))).isEqualTo("a");
        cluster.deliverLast(slow, 2);

        finish(slow, call);

        assertThat(kinds()).contains("Conflict").doesNotContain("Failed");
        assertThat(call(rival, Operation.READ)).isEqualTo("ab");
    }

    @Test
    void aProposalThatARivalHasOverwrittenIsAppliedToTheRivalsValue() {
        AtomicCall call = submit(slow, append("a"), false);
        slow.step();
        proceed(slow);
        slow.isCutOff = true;
        slow.pending.clear();
        assertThat(call(rival, append("b"))).isNull();
        cluster.deliverLast(slow, 2);
        slow.core.exchanged(true, slow.now());

        finish(slow, call);

        assertThat(call(rival, Operation.READ)).isEqualTo("ba");
    }

    @Test
    void aMemberThatProposesAfterAPauseDoesNotBringBackAPurgedKey() {
        call(slow, append("old"));
        submit(slow, append("er"), true);
        slow.step();
        proceed(slow);
        slow.isCutOff = true;
        removeAndPurge(rival);

        cluster.run(slow);
        slow.isCutOff = false;
        cluster.deliverLast(rival, 1);

        assertThat(call(rival, Operation.READ)).isNull();
    }

    @Test
    void aMemberThatResumesItsRoundAfterAPurgeDoesNotRemoveTheNextValue() {
        call(slow, append("old"));
        submit(slow, append("er"), false);
        slow.step();
        slow.pending.remove().run(); // the answer is on its way
        slow.isCutOff = true;
        removeAndPurge(rival);
        call(rival, append("new"));
        cluster.deliverLast(slow, 2);

        cluster.run(slow);

        assertThat(call(rival, Operation.READ)).isEqualTo("new");
    }

    @Test
    void aCallWhoseReceiptWasPurgedFailsAsInDoubt() {
        AtomicCall call = submit(slow, append("a"), false);
        slow.step();
        proceed(slow);
        cluster.deliverLast(rival, 2);
        removeAndPurge(rival);
        cluster.deliverLast(slow, 3);

        finish(slow, call);

        assertThat(effects).contains(new Failed(call, Reason.NO_RECEIPT, true));
        assertThat(call(rival, Operation.READ)).isNull();
    }

    @Test
    void aCallThatTimesOutBeforeItsProposalHasNoEffect() {
        AtomicCall call = submit(slow, append("a"), false);
        slow.step();
        slow.nanos += AtomicCore.TIMEOUT.toNanos();

        cluster.run(slow);

        assertThat(effects).contains(new Failed(call, Reason.TIMEOUT, false));
        assertThat(call(rival, Operation.READ)).isNull();
    }

    @Test
    void aCancelledCallLeavesNoPromise() {
        AtomicCall call = submit(slow, append("a"), false);
        slow.step();
        slow.core.fail(call, Reason.CANCELLED);

        cluster.run(slow);

        assertThat(slow.replica.get(KEY)).isNull();
    }

    @Test
    void aCallThatIsCancelledDuringItsEvaluationIsLeftOutOfTheProposal() {
        AtomicCall cancelled = submit(slow, append("a"), true);
        AtomicCall other = submit(slow, append("b"), true);
        slow.step();
        proceed(slow);
        slow.pending.clear(); // the function never returns
        slow.core.fail(cancelled, Reason.CANCELLED);

        finish(slow, other);

        assertThat(effects).contains(new Failed(cancelled, Reason.CANCELLED, false));
        assertThat(call(rival, Operation.READ)).isEqualTo("b");
    }

    private Operation slowly(Operation operation) {
        return (current, now) -> {
            slow.nanos += TimeUnit.MILLISECONDS.toNanos(5);
            return operation.apply(current, now);
        };
    }

    @Test
    void aRoundTakesOnlyAsManySlowCallsAsARivalWaitsFor() {
        for (int call = 0; call < 200; call++) {
            submit(slow, slowly(append("a")), true);
        }
        slow.step();
        for (int wait = 0; wait < 3; wait++) {
            proceed(slow);
        }

        assertThat(kinds()).filteredOn("Completed"::equals).hasSize(4);
    }

    @Test
    void callsStillCompleteWhileOthersTimeOutBehindABacklog() {
        for (int round = 0; round < 2_000; round++) {
            if (round == 1_800) {
                effects.clear();
            }
            for (int call = 0; call < 5; call++) {
                slow.nanos += TimeUnit.MILLISECONDS.toNanos(1);
                submit(slow, slowly((current, now) -> new AtomicValue(KEY, now + slow.nanos)), true);
            }
            proceed(slow);
        }

        assertThat(kinds()).contains("Failed").filteredOn("Completed"::equals).hasSizeGreaterThan(200);
    }

    @Test
    void writesThatCancelEachOtherOutStillTakeARound() {
        submit(slow, append("a"), false);
        submit(slow, REMOVE, false);

        slow.step();

        assertThat(kinds()).containsExactly("Write", "Exchange");
    }

    @Test
    void anEntryOfALaterVersionFailsTheCallAndIsLeftAlone() {
        Bytes later = Bytes.wrap(new byte[] {8, 0, 3});
        slow.core.emit(new AtomicEffect.Write(KEY, later, List.of()));
        slow.step();
        effects.clear();

        AtomicCall call = submit(slow, append("a"), false);
        cluster.run(slow);

        assertThat(effects).containsExactly(new Failed(call, Reason.UNREADABLE, false));
    }
}
