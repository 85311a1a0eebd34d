package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.THIRD;
import static dev.grapevine.protocol.stores.Fixture.WALL;
import static dev.grapevine.protocol.stores.Fixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An entry that has expired in a restored copy may have been renewed elsewhere, so it is hidden but kept. */
class RestoredExpiryTest {

    private static final String SESSIONS = TypedValue.store("sessions");
    private static final Bytes VALUE = new TypedValue(TypedValue.EXPIRING_MAP, false, 10_000, bytes("v")).toBytes();

    private final Fixture at = new Fixture(AntiEntropySettings.defaults());

    @BeforeEach
    void restoreAnExpiredEntry() {
        DotMap map = new DotMap();
        Dot dot = new Dot(THIRD, 1);
        map.apply(bytes("restored"), dot, new Sibling(dot, new HybridTimestamp(WALL - 20_000, 0), VALUE), List.of());
        StoredState stored = new StoredState(SESSIONS, map.snapshot(), 0);
        at.core.restore(new Input.Restore(List.of(stored), Syncing.IN_BACKGROUND), at.now, effect -> {});
        at.core.stores.open(new Input.OpenStore(SESSIONS, new Input.Expiry(10_000, false)), at.now, effect -> {});
    }

    /** Ticks once per second, and returns the keys that were removed. */
    private List<String> removedWithin(int seconds) {
        List<Effect> effects = new ArrayList<>();
        for (int i = 0; i < seconds; i++) {
            at.pass(Duration.ofSeconds(1));
            at.tick();
        }
        at.core.registry.journal().flush(effects::add);
        return effects.stream()
                .flatMap(effect -> ((Effect.Journaled) effect).entries().stream())
                .filter(JournalEntry.Applied.class::isInstance)
                .map(entry -> ((JournalEntry.Applied) entry).operation())
                .filter(operation -> operation.value() == null)
                .map(operation -> operation.key().utf8())
                .toList();
    }

    @Test
    void aMemberThatIsAloneHidesItAtOnceAndRemovesItAfterAnHour() {
        assertThat(at.core.registry.entries(SESSIONS).size()).isZero();
        assertThat(removedWithin(3599)).isEmpty();
        assertThat(removedWithin(61)).containsExactly("restored");
    }

    @Test
    void itsOwnLaterWritesAreRemovedAsUsual() {
        at.core.write(SESSIONS, bytes("own"), VALUE, at.now, effect -> {});
        assertThat(removedWithin(72)).containsExactly("own");
    }

    @Test
    void aRenewalThatArrivesWithinTheHourMakesItVisibleAgain() {
        assertThat(removedWithin(1800)).isEmpty();
        at.core.memberChanged(PEER, MemberStatus.ALIVE, at.now);
        HybridTimestamp stamp = new HybridTimestamp(at.now.wallMillis(), 0);
        Operation renewal =
                new Operation(new Dot(PEER, 1), stamp, bytes("restored"), TypedValue.renewal(VALUE), List.of());
        at.receive(PEER, new Operations(SESSIONS, List.of(renewal)));
        assertThat(at.core.registry.entries(SESSIONS).get(bytes("restored"))).isNotNull();
    }

    @Test
    void afterMeetingAnotherMemberItIsRemovedOnceTheSyncHasHadAMinute() {
        assertThat(removedWithin(600)).isEmpty();
        at.core.memberChanged(PEER, MemberStatus.ALIVE, at.now);
        assertThat(removedWithin(59)).isEmpty();
        assertThat(removedWithin(62)).containsExactly("restored");
    }

    @Test
    void aMemberThatExpectsOthersKeepsItForAsLongAsItIsAlone() {
        at.core.stores.writers().expect(3);
        assertThat(removedWithin(2 * 3600)).isEmpty();
    }
}
