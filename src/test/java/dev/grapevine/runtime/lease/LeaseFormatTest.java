package dev.grapevine.runtime.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.protocol.leases.Claim;
import java.time.Instant;
import java.util.HexFormat;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Claims and task records are stored, and shared with neighbouring versions. */
class LeaseFormatTest {

    private static <T> void assertFormat(Codec<T> codec, T value, String hex) {
        assertFormat(codec::encode, codec::decode, value, hex);
    }

    private static <T> void assertFormat(Function<T, Bytes> encode, Function<Bytes, ?> decode, T value, String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", "") + "ff");

        assertThat(encode.apply(value)).isEqualTo(Bytes.wrap(bytes, 0, bytes.length - 1));
        assertThat(decode.apply(Bytes.wrap(bytes))).as("with a later field").isEqualTo(value);
    }

    @Test
    void aClaimKeepsItsFormat() {
        String first = "03 0000000000000001 0000000000000002 0000000000000004 0000000000000005";
        assertFormat(Claim::encode, Claim::decode, new Claim(Claim.State.HELD, 1, 2, 4, 5, 5), first);
        assertFormat(
                Claim::encode, Claim::decode, new Claim(Claim.State.HELD, 1, 2, 4, 5, 3), first + "0000000000000003");
        assertThat(Claim.decode(Bytes.EMPTY)).isNull();
        assertThat(Claim.decode(Bytes.utf8(first))).isNull();
        assertThat(new LeaseName(LeaseName.Kind.LOCK, "a/b").prefix()).isEqualTo("l3:a/b/");
    }

    @Test
    void aTaskRecordKeepsItsFormat() {
        assertFormat(
                TaskRecord.CODEC,
                new TaskRecord(at(1), at(2), at(3), "a", Status.FAILED, 4, 5, 0, null, 0, ""),
                "0000000000000001 0000000000000002 0000000000000003 0001 61 02 0000000000000004 0000000000000005");
    }

    @Test
    void theRepeatsOfARunFollowTheFieldsOfVersion1() {
        assertFormat(
                TaskRecord.CODEC,
                new TaskRecord(at(1), at(2), at(3), "a", Status.RUNNING, 4, 5, 6, null, 0, ""),
                "0000000000000001 0000000000000002 0000000000000003 0001 61 00 0000000000000004 0000000000000005 00000006");
    }

    @Test
    void theEndOfARunFollowsItsRepeatsEvenIfNoneAreLeft() {
        assertFormat(
                TaskRecord.CODEC,
                new TaskRecord(at(1), at(2), at(3), "a", Status.FAILED, 4, 5, 0, at(7), 0, ""),
                "0000000000000001 0000000000000002 0000000000000003 0001 61 02 0000000000000004 0000000000000005 00000000"
                        + "0000000000000007");
    }

    @Test
    void theFailuresBeforeARunFollowAnUnknownEnd() {
        assertFormat(
                TaskRecord.CODEC,
                new TaskRecord(at(1), at(2), at(3), "a", Status.RUNNING, 4, 5, 0, null, 8, "e"),
                "0000000000000001 0000000000000002 0000000000000003 0001 61 00 0000000000000004 0000000000000005 00000000"
                        + "0000000000000000 00000008 0001 65");
    }

    private static Instant at(long millis) {
        return Instant.ofEpochMilli(millis);
    }

    @Test
    void mutatedClaimsAreReadOrIgnored() {
        Mutations.of(Claim::decode).verify(new Claim(Claim.State.HELD, 1, 2, 3, 5, 4).encode());
    }

    /** A map counts any exception of its codec as a rejection. */
    @Test
    void mutatedTaskRecordsAreReadOrRejected() {
        Instant time = Instant.ofEpochSecond(1_800_000_000);
        TaskRecord run =
                new TaskRecord(time, time, time, "member", ScheduledRun.Status.RUNNING, 1, 2, 3, time, 4, "down");

        Mutations.of(TaskRecord.CODEC::decode)
                .rejectedBy(RuntimeException.class, "")
                .overhead(64 << 10)
                .verify(TaskRecord.CODEC.encode(run));
    }
}
