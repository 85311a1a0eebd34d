package dev.grapevine.protocol.stores.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DirectoryId;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class CensusEntryTest {

    private static final String KEY = "000000000000000100000000000000020000000000000003";
    private static final String VALUE = "010303" + "000000000000000400000000000000050000000000000006" + "00000007"
            + "00000000000000080000000000000009000000000000000a";

    private static final CensusEntry ENTRY = new CensusEntry(
            new Origin(new MemberId(1, 2), 3),
            CensusEntry.Status.MISSING,
            true,
            new DirectoryId(4, 5),
            6,
            7,
            new Origin(new MemberId(8, 9), 10),
            0);

    @Test
    void version1IsReadAndWritten() {
        assertThat(ENTRY.key()).isEqualTo(hex(KEY));
        assertThat(ENTRY.noteKey()).isEqualTo(hex(KEY + "00"));
        assertThat(ENTRY.value()).isEqualTo(hex(VALUE));
        assertThat(CensusEntry.decode(hex(KEY), hex(VALUE))).isEqualTo(ENTRY);
        assertThat(CensusEntry.decode(hex(KEY), hex(VALUE + "ff"))).isEqualTo(ENTRY);
    }

    @Test
    void aRetirementFollowsTheBytesOfVersion1() {
        assertThat(ENTRY.withRetirement(11).value()).isEqualTo(hex(VALUE + "000000000000000b"));
        assertThat(CensusEntry.decode(hex(KEY), hex(VALUE + "000000000000000b")))
                .isEqualTo(ENTRY.withRetirement(11));
    }

    @Test
    void otherVersionsAndForeignEntriesAreIgnored() {
        assertThat(CensusEntry.decode(hex(KEY), hex("02" + VALUE.substring(2)))).isNull();
        assertThat(CensusEntry.decode(hex(KEY), hex("01ff" + VALUE.substring(4))))
                .isNull();
        assertThat(CensusEntry.decode(hex(KEY), Bytes.utf8("text"))).isNull();
        assertThat(CensusEntry.decode(Bytes.utf8("key"), hex(VALUE))).isNull();
    }

    private static Bytes hex(String digits) {
        return Bytes.wrap(HexFormat.of().parseHex(digits));
    }

    @Test
    void mutatedEntriesAreReadOrIgnored() {
        Origin member = new Origin(new MemberId(1, 2), 3);
        CensusEntry entry = CensusEntry.running(member, true, new DirectoryId(4, 5));

        Mutations.of(key -> CensusEntry.decode(key, entry.value())).verify(entry.key(), entry.noteKey());
        Mutations.of(value -> CensusEntry.decode(entry.key(), value))
                .verify(
                        entry.value(),
                        entry.replacedBy(member).withRetirement(6).value());
    }
}
