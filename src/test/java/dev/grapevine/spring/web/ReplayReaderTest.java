package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** The decisions about departed publishers, which depend on time. */
class ReplayReaderTest {
    private static final long RETENTION = 300_000;
    private static final long START = 1_000_000;
    private static final long LEFT = START + 10_000;
    private static final Origin ANN = new Origin(new MemberId(0, 1), 1);
    private static final Origin SELF = new Origin(new MemberId(0, 2), 1);
    private static final MemberHistory NOBODY = new MemberHistory(Map.of());
    private static final long KEY = Cursor.key(ANN, Priority.NORMAL);

    private final ReplayBuffer<String> buffer = new ReplayBuffer<>(
            RETENTION,
            new ReplayBuffer.Lineage(List.of(Cursor.fingerprint(SELF)), START - RETENTION),
            new MemberHistory(Map.of(ANN, 0L)));

    private void receive(long sequence, long now) {
        buffer.add(ANN, Priority.NORMAL, sequence, new ReplayBuffer.Content<>("m" + sequence, Bytes.EMPTY, null), now);
    }

    private static List<Object> read(ReplayReader<String> reader, long now) {
        List<Object> events = new ArrayList<>();
        while (true) {
            ReplayBuffer.Entry<String> entry = reader.peek(now);
            Optional.ofNullable(reader.takeReset()).ifPresent(events::add);
            if (entry == null) {
                return events;
            }
            reader.advance(entry);
            events.add(entry.value());
        }
    }

    private List<Object> resume(Cursor cursor, long now) {
        return read(ReplayReader.resume(buffer, null, cursor, now), now);
    }

    @Test
    void aDepartedPublisherThatTheCursorLacksIsOwedInDoubtOrForgotten() {
        receive(1, LEFT - 1);
        buffer.update(NOBODY, LEFT);
        long now = LEFT + RETENTION - 1_000;

        assertThat(resume(new Cursor(LEFT - 1), now)).containsExactly("m1");
        assertThat(resume(new Cursor(LEFT + RETENTION / 2 - 1), now)).containsExactly(ResetReason.UNKNOWN_HISTORY);
        assertThat(resume(new Cursor(LEFT + RETENTION / 2), now)).isEmpty();
    }

    @Test
    void aCursorOlderThanTheInstanceOrThanAForgottenPublisherIsReset() {
        assertThat(resume(new Cursor(START - RETENTION / 2 - 1), LEFT)).containsExactly(ResetReason.UNKNOWN_HISTORY);
        assertThat(resume(new Cursor(START - RETENTION / 2), LEFT)).isEmpty();
        Cursor witness = new Cursor(1);
        witness.witnessed = List.of(Cursor.fingerprint(SELF));
        assertThat(resume(witness, LEFT)).isEmpty();
        receive(1, LEFT - 1);
        buffer.update(NOBODY, LEFT);
        buffer.update(NOBODY, LEFT + RETENTION * 3 / 2);

        assertThat(buffer.streams()).isEmpty();
        assertThat(resume(new Cursor(START), LEFT + RETENTION * 3 / 2)).containsExactly(ResetReason.UNKNOWN_HISTORY);
    }

    @Test
    void aPublisherThatTheInstanceNeverLearnsOfIsAResetWhateverTheClocksSay() {
        Cursor cursor = new Cursor(START + 10 * RETENTION);
        cursor.at(KEY).sequence = 17;
        ReplayReader<String> reader = ReplayReader.resume(buffer, null, cursor, LEFT);

        assertThat(read(reader, LEFT + ReplayReader.DISCOVERY_MILLIS - 1)).isEmpty();
        assertThat(read(reader, LEFT + ReplayReader.DISCOVERY_MILLIS)).containsExactly(ResetReason.UNKNOWN_HISTORY);
        assertThat(read(reader, LEFT + RETENTION)).isEmpty();
    }

    @Test
    void aClientThatIsAheadOfTheInstanceSkipsWhatItHas() {
        receive(1, START);
        Cursor cursor = new Cursor(START);
        cursor.at(KEY).sequence = 3;
        ReplayReader<String> reader = ReplayReader.resume(buffer, null, cursor, START);
        receive(2, START);
        buffer.add(new Gap<>("news", ANN, Priority.NORMAL, 3, 3, Gap.Reason.LOST), START);
        receive(4, START);
        buffer.add(new Gap<>("news", ANN, Priority.NORMAL, 5, 6, Gap.Reason.LOST), START);
        receive(7, START);

        assertThat(read(reader, START)).containsExactly("m4", ResetReason.GAP, "m7");
    }

    @Test
    void theHistoryOfAPublisherThatJoinsAfterTheClientIsOwed() {
        ReplayReader<String> reader = ReplayReader.fromNow(buffer, null, START);
        buffer.update(new MemberHistory(Map.of(ANN, LEFT)), LEFT);
        buffer.start(new ReplayStart(ANN, Priority.NORMAL, 1, 2), LEFT);
        receive(1, LEFT);

        assertThat(read(reader, LEFT)).containsExactly("m1");
    }

    @Test
    void aPublisherThatStaysAwayAfterAPartitionHasHealedIsReportedOnceMore() {
        ReplayReader<String> reader = ReplayReader.fromNow(buffer, null, START);
        Origin bob = new Origin(new MemberId(0, 3), 1);
        buffer.update(NOBODY, LEFT);
        buffer.add(new Gap<>("news", ANN, Priority.NORMAL, 1, 0, Gap.Reason.LOST), LEFT);
        buffer.add(new Gap<>("news", bob, Priority.NORMAL, 1, 0, Gap.Reason.LOST), LEFT);
        assertThat(read(reader, LEFT)).containsExactly(ResetReason.PUBLISHER_LOST);

        List<List<Object>> afterHealing = new ArrayList<>();
        for (long now = LEFT + 30_000; now <= LEFT + 60_000; now += 10_000) {
            buffer.update(new MemberHistory(Map.of(bob, LEFT + 30_000)), now);
            afterHealing.add(read(reader, now));
        }

        assertThat(afterHealing).containsExactly(List.of(), List.of(ResetReason.PUBLISHER_LOST), List.of(), List.of());
    }

    @Test
    void mutatedCursorsWithAValidChecksumResumeOrAreUnreadable() {
        receive(1, START);
        receive(2, START);
        byte[] scope = {};
        Cursor valid = new Cursor(LEFT);
        valid.witnessed = List.of(Cursor.fingerprint(SELF));
        valid.at(KEY).sequence = 1;
        valid.at(KEY + 1).departedAt = START;
        byte[] encoded = Base64.getUrlDecoder().decode(valid.encode(scope));

        Mutations.of(body -> {
                    CRC32 crc = new CRC32();
                    crc.update(body.toArray());
                    ByteBuffer sealed = ByteBuffer.allocate(body.length() + 4)
                            .put(body.toArray())
                            .putInt((int) crc.getValue());
                    Cursor cursor = Cursor.decode(Base64.getUrlEncoder().encodeToString(sealed.array()), scope);
                    if (cursor != null) {
                        ReplayReader<String> reader = ReplayReader.resume(buffer, null, cursor, LEFT);
                        assertThat(read(reader, LEFT)).doesNotHaveDuplicates();
                        assertThat(Cursor.decode(reader.cursor().encode(scope), scope))
                                .isNotNull();
                    }
                    return cursor;
                })
                .verify(Bytes.wrap(encoded).slice(0, encoded.length - 4));
    }
}
