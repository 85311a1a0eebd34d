package dev.grapevine.protocol.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.OverlayFrame.Disconnect;
import dev.grapevine.protocol.frame.OverlayFrame.Neighbour;
import java.time.Duration;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@NullMarked
class NeighbourRequesterTest extends HyParViewScript {

    @Override
    ViewSettings settings() {
        return ViewSettings.DEFAULT.withRenewInterval(Duration.ofDays(1));
    }

    @BeforeEach
    void fillActiveView() {
        linkUp(entered(1));
        IntStream.rangeClosed(1, 10).forEach(peer -> hears(peer, new Neighbour(false)));
        IntStream.rangeClosed(2, 100).forEach(present::add);
        run(10_000);
        assertThat(views.active()).hasSize(10);
        assertThat(dialled).isEmpty();
    }

    @Test
    void aMemberThatLacksOneOfTenNeighboursRetriesOncePerShuffleInterval() {
        linkDown(1);

        assertThat(refuseRequests(Duration.ofSeconds(10))).isEqualTo(1);
        assertThat(refuseRequests(Duration.ofSeconds(30))).isBetween(1, 2);
    }

    @Test
    void theLossOfASecondNeighbourEndsTheWait() {
        linkDown(1);
        refuseRequests(Duration.ofSeconds(1));

        linkDown(2);

        assertThat(refuseRequests(Duration.ofSeconds(1))).isGreaterThanOrEqualTo(10);
    }

    /** Returns the number of requests. */
    private int refuseRequests(Duration duration) {
        int requests = 0;
        for (long until = millis + duration.toMillis(); millis < until; run(50)) {
            for (; !dialled.isEmpty(); requests++) {
                int peer = dialled.remove(0).port();
                linkUp(peer);
                hears(peer, new Disconnect());
            }
        }
        return requests;
    }
}
