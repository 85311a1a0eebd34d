package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Present;
import dev.grapevine.replicated.Replicas;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Presence as connections use it. */
class PresenceConnectionsTest extends StateScenario {

    private Presence<String, String> users(int member) {
        return cluster.node(member).presence("users", Codecs.utf8(), Codecs.utf8());
    }

    private List<String> devices(String user) {
        pass(1);
        return users(2).get(user).stream().map(Present::value).toList();
    }

    @ParameterizedTest
    @CsvSource({"3, 90", "4, 90", "5, 90", "3, 4000"})
    @Tag("full")
    void aPartitionRemovesNobodyFromTheirOwnSide(int members, int seconds) {
        start(members, 1);
        List<String> falseLeaves = new ArrayList<>();
        for (int member = 0; member < members; member++) {
            String side = member < 2 ? "left" : "right";
            await(users(member).enter(side + member, "web"));
            users(member)
                    .changes()
                    .filter(change -> change.isGone() && change.key().startsWith(side))
                    .subscribe(change -> falseLeaves.add(change.key()));
        }
        pass(2);
        cluster.partition(
                Set.of(0, 1), Set.copyOf(IntStream.range(2, members).boxed().toList()));
        pass(seconds);
        cluster.heal();
        pass(400);

        assertThat(falseLeaves).isEmpty();
        assertThat(atAll(member -> users(member).snapshot().size())).containsOnly(members);
    }

    @Test
    void aUserIsPresentUntilTheLastTabCloses() {
        start(3, 1);
        Disposable first = users(0).track("ann", "first").subscribe();
        Disposable second = users(0).track("ann", "second").subscribe();
        Disposable phone = users(1).track("ann", "phone").subscribe();
        await(users(1).enter("anna", "web", Replicas.all(), LIMIT));
        assertThat(users(2).get("anna"))
                .containsExactly(new Present<>("anna", "web", cluster.origin(1).id()));

        assertThat(devices("ann")).containsExactlyInAnyOrder("second", "phone");
        second.dispose();
        phone.dispose();
        assertThat(devices("ann")).containsExactly("first");
        first.dispose();
        assertThat(devices("ann")).isEmpty();
    }

    @Test
    @Tag("full")
    void moreConnectionsThanWritesInFlightComeAndGoAtOnce() {
        start(2, 1);
        Presence<String, String> users = users(0);
        List<Disposable> connections = IntStream.range(0, 70_000)
                .mapToObj(i -> users.track("u" + i, "").subscribe())
                .toList();
        pass(5);
        assertThat(users(1).snapshot().size()).isEqualTo(70_000);
        connections.forEach(Disposable::dispose);
        pass(5);

        assertThat(users(1).snapshot()).isEmpty();
    }

    @Test
    void trackingCompletesWhenTheNodeStops() {
        start(3, 1);
        Presence<String, String> users = users(0);
        await(Mono.when(users.track("ann", "web"), cluster.node(0).stop()));

        assertThat(devices("ann")).isEmpty();
        StepVerifier.create(users.track("bob", "web"))
                .expectErrorMessage("The node has stopped")
                .verify(LIMIT);
    }
}
