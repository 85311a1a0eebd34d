package dev.grapevine.runtime.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.lease.ScheduledRun.Status;
import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Claims and task records are stored, and shared with neighbouring versions. */
class LeaseFormatTest {

    private static <T> void assertFormat(Codec<T> codec, T value, String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", "") + "ff");

        assertThat(codec.encode(value)).isEqualTo(Bytes.wrap(bytes, 0, bytes.length - 1));
        assertThat(codec.decode(Bytes.wrap(bytes))).as("with a later field").isEqualTo(value);
    }

    @Test
    void aClaimKeepsItsFormat() {
        assertFormat(
                Claim.CODEC,
                new Claim(Claim.State.HELD, 1, 2, 4, 5),
                "03 0000000000000001 0000000000000002 0000000000000004 0000000000000005");
        assertThat(new LeaseName(LeaseName.Kind.LOCK, "a/b").prefix()).isEqualTo("l3:a/b/");
    }

    @Test
    void aTaskRecordKeepsItsFormat() {
        assertFormat(
                TaskRecord.CODEC,
                new TaskRecord(at(1), at(2), at(3), "a", Status.FAILED, 4, 5),
                "0000000000000001 0000000000000002 0000000000000003 0001 61 02 0000000000000004 0000000000000005");
    }

    private static Instant at(long millis) {
        return Instant.ofEpochMilli(millis);
    }
}
