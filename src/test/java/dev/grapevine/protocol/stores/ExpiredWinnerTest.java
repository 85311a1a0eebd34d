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
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.StoredState;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A key has a winner that expires after 10 s, and a loser that lasts an hour. The winner's writer knows only its own. */
class ExpiredWinnerTest {

    private static final String STORE = TypedValue.store("sessions");
    private static final Bytes KEY = bytes("k");
    private static final Operation LOSER = put(new Dot(THIRD, 1), 0, 3_600_000);
    private static final Operation WINNER = put(new Dot(PEER, 1), 1, 10_000);
    private static final Operation REMOVAL = Fixture.removal(PEER, 2, 2, "k", WINNER.dot());

    private final Fixture at = new Fixture(AntiEntropySettings.defaults());

    private static Operation put(Dot dot, long millis, long timeToLive) {
        Bytes value = new TypedValue(TypedValue.EXPIRING_MAP, false, timeToLive, bytes("v")).toBytes();
        return new Operation(dot, new HybridTimestamp(WALL + millis, 0), KEY, value, List.of());
    }

    private void open(boolean perSibling) {
        at.core.stores.open(new Input.OpenStore(STORE, new Input.Expiry(10_000, perSibling)), at.now, effect -> {});
    }

    private List<Effect> receive(Operation... operations) {
        return at.receive(PEER, new Operations(STORE, List.of(operations)));
    }

    private boolean isPresent() {
        return at.core.registry.entries(STORE).get(KEY) != null;
    }

    @Test
    void theLoserIsRemovedOnAllMembersWhenTheWinnerExpires() {
        open(false);
        at.linkUp(PEER);
        receive(LOSER, WINNER);
        at.pass(Duration.ofSeconds(11));

        assertThat(Fixture.sent(at.tick(), Operations.class))
                .flatMap(Operations::operations)
                .map(Operation::superseded)
                .containsExactly(List.of(LOSER.dot()));
        receive(REMOVAL);
        assertThat(isPresent()).isFalse();
    }

    @Test
    void aRemovalBetweenTheExpiryAndTheNextTickUncoversNothing() {
        open(false);
        receive(LOSER, WINNER);
        at.pass(Duration.ofSeconds(11));

        assertThat(receive(REMOVAL))
                .filteredOn(Effect.StoreChanged.class::isInstance)
                .containsExactly(new Effect.StoreChanged(STORE, KEY, null, Fixture.SELF));
        assertThat(isPresent()).isFalse();
    }

    @Test
    void aLoserThatArrivesAfterTheExpiryIsNotUncovered() {
        open(false);
        receive(WINNER);
        at.pass(Duration.ofSeconds(11));
        at.tick();
        receive(LOSER);
        receive(REMOVAL);
        assertThat(isPresent()).isFalse();
    }

    @Test
    void aMemberThatOpensTheMapAfterTheExpiryUncoversNothing() {
        receive(LOSER, WINNER);
        at.pass(Duration.ofSeconds(11));
        at.tick();
        open(false);
        at.tick();
        receive(REMOVAL);
        assertThat(isPresent()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLoserSurvivesARemovalBeforeTheExpiryAndWhereConflictsAreKept(boolean kept) {
        open(kept);
        receive(LOSER, WINNER);
        at.pass(Duration.ofSeconds(kept ? 11 : 9));
        at.tick();
        receive(REMOVAL);
        assertThat(isPresent()).isTrue();
    }

    @Test
    void aMemberThatCatchesUpKeepsALoserThatTheOthersHaveUncovered() {
        open(false);
        at.pass(Duration.ofSeconds(60));
        receive(LOSER, WINNER, REMOVAL);
        at.tick();
        assertThat(isPresent()).isTrue();
    }

    @Test
    void aStaleDirectoryKeepsALoserThatTheOthersHaveUncovered() {
        DotMap map = new DotMap();
        for (Operation write : List.of(LOSER, WINNER)) {
            map.apply(KEY, write.dot(), new Sibling(write.dot(), write.stamp(), write.value()), List.of());
        }
        at.pass(Duration.ofSeconds(60));
        at.core.restore(
                new Input.Restore(List.of(new StoredState(STORE, map.snapshot(), 0)), Syncing.IN_BACKGROUND),
                at.now,
                effect -> {});
        open(false);
        at.tick();
        receive(REMOVAL);
        assertThat(isPresent()).isTrue();
    }
}
