package dev.grapevine.protocol.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.OverlayFrame.Disconnect;
import dev.grapevine.protocol.frame.OverlayFrame.Neighbour;
import dev.grapevine.protocol.frame.OverlayFrame.Vacancy;
import dev.grapevine.protocol.step.Effect;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Member 0 has the neighbours 1 to 5. */
@NullMarked
class VacancyWalkTest extends HyParViewScript {

    private static final Vacancy OWN = new Vacancy(member(0), OverlayFrame.VACANCY_STEPS - 1);

    @Override
    ViewSettings settings() {
        return SMALL.withViews(5, 30);
    }

    @BeforeEach
    void fillView() {
        IntStream.rangeClosed(1, 9).forEach(present::add);
        IntStream.rangeClosed(1, 5).forEach(peer -> hears(peer, new Neighbour(false)));
        views.enter(now(), effects::add);
        assertThat(taken()).isEmpty();
    }

    private List<Effect> toAnyOf(Vacancy walk, int... neighbours) {
        return IntStream.of(neighbours)
                .<Effect>mapToObj(peer -> says(peer, walk))
                .toList();
    }

    @Test
    void aMemberThatLacksOneNeighbourAdvertisesOnceAndDialsNobody() {
        assertThat(linkDown(1)).hasSize(2).startsWith(down(1)).last().isIn(toAnyOf(OWN, 2, 3, 4, 5));
        assertThat(run(60_000)).isEmpty();
        assertThat(dialled).isEmpty();
    }

    @Test
    void aFullViewForwardsTheWalkUntilItsStepsAreUsedUp() {
        assertThat(hears(1, new Vacancy(member(9), 1)))
                .singleElement()
                .isIn(toAnyOf(new Vacancy(member(9), 0), 2, 3, 4, 5));
        assertThat(hears(1, new Vacancy(member(9), 0))).isEmpty();
        assertThat(dialled).isEmpty();
    }

    @Test
    void aFreeSlotEndsOneWalkByAskingItsMember() {
        linkDown(5);

        assertThat(hears(1, new Vacancy(member(9), 5))).isEmpty();
        assertThat(hears(1, new Vacancy(member(8), 5)))
                .singleElement()
                .isIn(toAnyOf(new Vacancy(member(8), 4), 2, 3, 4));
        assertThat(dialled).containsExactly(SimulatedOverlay.address(9));
        assertThat(linkUp(9)).containsExactly(says(9, new Neighbour(false)));
    }

    @Test
    void aFreeSlotIsNotOfferedToANeighbourOrToAnUnknownMember() {
        linkDown(5);

        for (int advertised : List.of(0, 3, 70)) {
            assertThat(hears(1, new Vacancy(member(advertised), 5)))
                    .singleElement()
                    .isIn(toAnyOf(new Vacancy(member(advertised), 4), 2, 3, 4));
        }
        assertThat(dialled).isEmpty();
    }

    @Test
    void aRefusedMemberAdvertisesAgain() {
        linkDown(1);
        hears(2, new Vacancy(member(9), 5));
        linkUp(9);

        assertThat(hears(9, new Disconnect())).singleElement().isIn(toAnyOf(OWN, 2, 3, 4, 5));
    }

    /** Otherwise two members that cannot reach each other would take turns to dial for ever. */
    @Test
    void aFailedDialStartsNoWalk() {
        linkDown(1);
        hears(2, new Vacancy(member(9), 5));

        views.unreachable(member(9), now(), effects::add);

        assertThat(run(60_000)).noneMatch(Effect.Send.class::isInstance);
    }
}
