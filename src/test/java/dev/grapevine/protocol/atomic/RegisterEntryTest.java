package dev.grapevine.protocol.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.atomic.RegisterEntry.Ballot;
import dev.grapevine.protocol.atomic.RegisterEntry.Promise;
import dev.grapevine.protocol.atomic.RegisterEntry.Proposal;
import dev.grapevine.protocol.atomic.RegisterEntry.Receipt;
import java.util.HexFormat;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class RegisterEntryTest {

    private static final Ballot BALLOT = new Ballot(1, 2, 3);
    private static final String BALLOT_HEX = "0000000000000001" + "0000000000000002" + "0000000000000003";
    private static final Proposal PROPOSAL =
            new Proposal(BALLOT, new AtomicValue(Bytes.utf8("v"), 4), List.of(new Receipt(5, 6, 7)));

    private static void assertFormat(RegisterEntry entry, Bytes encoded, String hex) {
        assertThat(HexFormat.of().formatHex(encoded.toArray())).isEqualTo(hex);
        assertThat(RegisterEntry.decode(Bytes.wrap(HexFormat.of().parseHex(hex))))
                .isEqualTo(entry);
    }

    @Test
    void entriesKeepTheirStoredFormat() {
        Promise promise = new Promise(BALLOT, 9, 8, true);
        Proposal removal = new Proposal(BALLOT, AtomicValue.ABSENT, List.of());

        assertFormat(promise, promise.encode(), "080001" + BALLOT_HEX + "00000009" + "00000008" + "01");
        assertFormat(removal, removal.encode(), "080002" + BALLOT_HEX + "7fffffffffffffff" + "00" + "00");
        assertFormat(
                PROPOSAL,
                PROPOSAL.encode(),
                "080002" + BALLOT_HEX + "0000000000000004" + "01" + "0000000000000005" + "0000000000000006"
                        + "0000000000000007" + "01" + "76");
    }

    @Test
    void aTruncatedEntryIsUnreadable() {
        Bytes encoded = PROPOSAL.encode();
        for (int length = 0; length < encoded.length() - 1; length++) {
            assertThat(RegisterEntry.decode(encoded.slice(0, length))).isNull();
        }
    }

    @Test
    void receiptsDoNotGrowWithRestarts() {
        assertThat(afterWriters(1_000, proposer -> proposer == 1 || proposer == 1_000, 4096)
                        .receipts())
                .extracting(Receipt::proposer)
                .containsExactly(1_000L, 999L, 998L, 997L, 996L, 995L, 994L, 993L, 992L, 1L);
    }

    @Test
    void receiptsAreBoundedInALargeClusterAndByTheEntrysSize() {
        assertThat(afterWriters(500, proposer -> true, 65_536).receipts()).hasSize(128);
        assertThat(afterWriters(500, proposer -> true, 256).encode().length()).isBetween(233, 256);
    }

    private static Proposal afterWriters(int writers, LongPredicate isPresent, int room) {
        Register register = new Register(null);
        Proposal last = PROPOSAL;
        for (int writer = 1; writer <= writers; writer++) {
            Ballot ballot = new Ballot(writer, writer, 1);
            last = register.successor(ballot, PROPOSAL.value(), isPresent, room);
            register = new Register(Siblings.of(
                    List.of(sibling(1, new Promise(ballot, 0, 0, false).encode()), sibling(2, last.encode()))));
        }
        return last;
    }

    private static Sibling sibling(long counter, Bytes entry) {
        return new Sibling(new Dot(new Origin(new MemberId(0, 1), 1), counter), new HybridTimestamp(1, 0), entry);
    }
}
