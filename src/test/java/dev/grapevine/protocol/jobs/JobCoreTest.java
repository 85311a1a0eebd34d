package dev.grapevine.protocol.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.Departures;
import dev.grapevine.protocol.step.JobPolicy;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JobCoreTest {

    private static final Origin SELF = new Origin(new MemberId(7, 8), 9);
    private static final Origin GONE = new Origin(new MemberId(1, 2), 3);
    private static final Bytes KEY = JobFormat.key("mails", "a");
    private static final Bytes STATE_KEY = JobFormat.withKind(KEY, JobFormat.STATE);

    /** Version 1 as it is on users' disks. Never regenerate these. */
    private static final String ORIGIN_1 = "000000000000000100000000000000020000000000000003";

    private static final String JOB_1 = "0103" + ORIGIN_1
            + "0000000000000004000000000000000500000000000000060000000000000007"
            + "00000000000000080000000000000009"
            + "0000000a000000000000000b000000000000000c000000000000000d000000000000000e"
            + "0000000600016b000176" + "000000026869";
    private static final String STATE_1 = "0102" + ORIGIN_1 + "000000000000000400000000000000050000000000000006"
            + "000000070000000608" + "000000026e6f";

    private final List<Runnable> agreements = new ArrayList<>();
    private final List<CallCommand.Submit> submitted = new ArrayList<>();
    private SortedTree<Siblings> store = SortedTree.empty();
    private long millis = 1_000;
    private long writes;
    private final JobCore core =
            new JobCore(SELF, queue -> true, queue -> true, new SplittableRandom(1), now(), new Effects());

    @Test
    void version1OfTheStoredFormatIsReadAndWritten() {
        var policy = new JobPolicy(10, 11_000_000, 12_000_000, 13_000_000, true);
        var job = new StoredJob(
                GONE, 4, 5, 6, new NewJob(true, 7, 8L, 9, policy, 14, Headers.of("k", "v"), Bytes.utf8("hi")));
        var state = new JobState(JobState.Phase.DEAD, GONE, 4, 5, 6, 7, 6, 8, "no", Departures.NONE);

        assertThat(JobFormat.job(hex(JOB_1))).isEqualTo(job);
        assertThat(JobFormat.encode(job)).isEqualTo(hex(JOB_1));
        assertThat(JobFormat.state(hex(STATE_1))).isEqualTo(state);
        assertThat(JobFormat.encode(state)).isEqualTo(hex(STATE_1));
        assertThat(KEY).isEqualTo(hex("00056d61696c736100"));
        assertThat(JobFormat.releaseKey(GONE)).isEqualTo(hex("0000" + ORIGIN_1 + "02"));
        assertThat(JobIds.hash("account")).isEqualTo(6897867205665970006L);
    }

    @Test
    void departuresFollowTheFieldsThatEarlierReleasesRead() {
        var state = new JobState(JobState.Phase.DEAD, GONE, 4, 5, 6, 7, 6, 8, "no", new Departures(2, 9));

        assertThat(JobFormat.encode(state)).isEqualTo(hex(STATE_1 + "020000000000000009"));
        assertThat(JobFormat.state(hex(STATE_1 + "020000000000000009ffff"))).isEqualTo(state);
    }

    @Test
    void anAdoptedJobWithFieldsOfALaterReleaseStartsAfterTheAgreement() {
        put(KEY, hex(JOB_1 + "ffff"));

        turn(Duration.ZERO);
        turn(Duration.ofMillis(4_999));
        assertThat(agreements).isEmpty();
        turn(Duration.ofMillis(1));
        assertThat(submitted).isEmpty();
        agree();
        agree(); // on the order of its key

        assertThat(submitted).singleElement().satisfies(attempt -> {
            assertThat(attempt.payload()).isEqualTo(Bytes.utf8("hi"));
            assertThat(JobTag.of(Headers.fromBytes(HeaderedBytes.headersOf(attempt.payload()))))
                    .isEqualTo(new JobTag(4, "a"));
        });
    }

    @Test
    void anAdopterThatLosesTheAgreementStartsNothing() {
        Origin rival = new Origin(new MemberId(5, 5), 5);
        put(KEY, hex(JOB_1));
        turn(Duration.ZERO);
        turn(Duration.ofSeconds(5));

        put(
                STATE_KEY,
                JobFormat.encode(new JobState(JobState.Phase.QUEUED, rival, 4, 5, 0, 0, 0, 0, "", Departures.NONE)));
        turn(Duration.ZERO);
        agree();
        agree();

        assertThat(submitted).isEmpty();
    }

    @Test
    void aJobOrStateOfAnotherVersionIsNeitherRunNorRemoved() {
        put(KEY, hex(JOB_1));
        put(STATE_KEY, hex("02" + STATE_1.substring(2)));
        put(JobFormat.key("mails", "b"), hex("02" + JOB_1.substring(2)));

        turn(Duration.ZERO);
        turn(Duration.ofDays(100));
        agree();

        assertThat(submitted).isEmpty();
        assertThat(store.size()).isEqualTo(3);
        assertThat(core.unreadable()).isPositive();
    }

    @Test
    void damagedEntriesDoNotFailTheCore() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 3_000; i++) {
            Bytes key = damaged(JobFormat.key("mails", "job" + i), random);
            put(key, damaged(hex(JOB_1), random));
            if (random.nextBoolean() && key.length() > 0) {
                put(JobFormat.withKind(key, JobFormat.STATE), damaged(hex(STATE_1), random));
            }
        }

        for (int i = 0; i < 5; i++) {
            turn(Duration.ofMinutes(1));
            agree();
        }

        assertThat(core.unreadable()).isGreaterThan(100);
        assertThat(submitted).isNotEmpty();
    }

    @Test
    void aStateWithoutAJobIsRemovedAfterAMinute() {
        put(STATE_KEY, hex(STATE_1));

        turn(Duration.ZERO);
        turn(Duration.ofSeconds(50));
        assertThat(store.size()).isOne();
        turn(Duration.ofSeconds(10));

        assertThat(store.size()).isZero();
        assertThat(turn(Duration.ZERO)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void delayedJobsNeedATurnOnlyEveryTenSeconds() {
        var policy = new JobPolicy(1, 0, 0, 1, true);
        turn(Duration.ZERO);
        for (int i = 0; i < 1_000; i++) {
            core.enqueue(
                    JobFormat.key("mails", "job" + i),
                    new NewJob(false, 60_000 + i, null, 0, policy, 0, Headers.EMPTY, Bytes.EMPTY),
                    0,
                    millis);
        }

        assertThat(core.advance()).isEqualTo(Duration.ofSeconds(10).toNanos());
    }

    @Test
    void theDelayOfAJobThatIsOfferedDuringATurnCountsFromTheOffer() {
        var policy = new JobPolicy(1, 0, 0, 1, true);
        turn(Duration.ZERO);
        core.enqueue(KEY, new NewJob(false, 1_000, null, 0, policy, 0, Headers.EMPTY, Bytes.EMPTY), 0, millis + 3);
        core.written(store);

        turn(Duration.ofMillis(1_002));
        agree();
        assertThat(submitted).isEmpty();

        turn(Duration.ofMillis(1));
        agree();
        assertThat(submitted).hasSize(1);
    }

    private static Bytes damaged(Bytes bytes, SplittableRandom random) {
        byte[] copy = bytes.toArray();
        for (int i = random.nextInt(3); i > 0; i--) {
            copy[random.nextInt(copy.length)] = (byte) random.nextInt();
        }
        return Bytes.wrap(copy, 0, random.nextInt(10) == 0 ? random.nextInt(copy.length) : copy.length);
    }

    private static Bytes hex(String digits) {
        return Bytes.wrap(HexFormat.of().parseHex(digits));
    }

    private Time now() {
        return new Time(millis * 1_000_000, millis);
    }

    private void put(Bytes key, @Nullable Bytes value) {
        writes++;
        store = store.with(
                key, value == null ? null : new Sibling(new Dot(GONE, writes), new HybridTimestamp(writes, 0), value));
    }

    private long turn(Duration after) {
        millis += after.toMillis();
        assertThat(core.begin(
                        store,
                        new JobCore.Context(Set.of(SELF), member -> false, true, false, false, false, false),
                        now()))
                .isTrue();
        long next = core.advance();
        core.written(store);
        return next;
    }

    private void agree() {
        agreements.forEach(Runnable::run);
        agreements.clear();
        turn(Duration.ZERO);
    }

    private final class Effects implements JobEffects {
        @Override
        public void write(Bytes key, @Nullable Bytes value) {
            put(key, value);
        }

        @Override
        public void afterQuorum(Consumer<Boolean> action) {
            agreements.add(() -> action.accept(false));
        }

        @Override
        public void afterAgreement(Runnable action) {
            agreements.add(action);
        }

        @Override
        public long submit(LongFunction<CallCommand.Submit> attempt) {
            submitted.add(attempt.apply(submitted.size() + 1L));
            return submitted.size();
        }

        @Override
        public void cancel(long call) {}

        @Override
        public void succeeded(String queue, long time) {}

        @Override
        public void retried(String queue) {}

        @Override
        public void postponed(String queue, String id, long delay) {}

        @Override
        public void gaveUp(DeadEntry letter) {}

        @Override
        public void expired(List<DeadEntry> letters) {}

        @Override
        public void replaced(DeadEntry letter) {}

        @Override
        public void adopting(Origin owner, int jobs) {}
    }
}
