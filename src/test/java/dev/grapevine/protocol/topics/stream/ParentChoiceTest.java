package dev.grapevine.protocol.topics.stream;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.DAN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.control;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.topics.Fixture;
import java.util.List;
import org.junit.jupiter.api.Test;

/** For whom Cle is exchanged by whom Ann's messages come: a hop counts a millisecond, and the links here nothing. */
class ParentChoiceTest {

    private final Fixture node = Fixture.partial(DisseminationSettings.defaults(), BEN, CLE, DAN);

    private void cleIsTheParent(PathMetrics way) {
        node.receive(CLE, run(ANN, NEWS, 1, 1).withWay(way));
    }

    private List<Effect> tells(Origin neighbour, PathMetrics way) {
        return node.receive(neighbour, new StreamDigest(List.of(new StreamState(ANN, NEWS, 1, 1, 1, 1, way))));
    }

    private static Effect graft(Origin neighbour) {
        return control(neighbour, new Graft(ANN));
    }

    @Test
    void withinASiteAWayHasToBeHalfAMillisecondShorter() {
        cleIsTheParent(new PathMetrics(5, 0));

        assertThat(tells(BEN, new PathMetrics(4, 501))).isEmpty();
        assertThat(tells(BEN, new PathMetrics(4, 500))).containsExactly(graft(BEN));
    }

    @Test
    void betweenSitesAWayHasToBeASixteenthShorter() {
        cleIsTheParent(new PathMetrics(1, 78_000));

        assertThat(tells(BEN, new PathMetrics(1, 73_001))).isEmpty();
        assertThat(tells(BEN, new PathMetrics(1, 73_000))).containsExactly(graft(BEN));
    }

    @Test
    void aParentThatHasLostItsWayIsNotAskedThoughItSaidHowNearItWas() {
        cleIsTheParent(new PathMetrics(5, 0));
        tells(CLE, new PathMetrics(5, 0));

        assertThat(node.receive(CLE, new Graft(ANN))).containsExactly(graft(BEN), graft(DAN));
    }

    @Test
    void butTheNearestOfTheOthersIsThoughTheParentSaidThatItWasNearer() {
        cleIsTheParent(new PathMetrics(5, 0));
        tells(CLE, new PathMetrics(4, 0));
        tells(BEN, new PathMetrics(5, 0));

        assertThat(node.receive(CLE, new Graft(ANN))).containsExactly(graft(BEN));
    }
}
