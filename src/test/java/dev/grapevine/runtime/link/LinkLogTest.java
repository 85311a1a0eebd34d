package dev.grapevine.runtime.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class LinkLogTest {

    private static final Member PEER =
            new Member(new Origin(new MemberId(1, 1), 1), "outpost", new Address("127.0.0.1", 1), "", Map.of());

    private static final Map<Character, LinkState> STATES =
            Map.of('H', LinkState.HEALTHY, 'L', LinkState.LAGGING, 'S', LinkState.STALLED, 'R', LinkState.RELAYED);

    /** Takes the initial of the link's state for each second. */
    private static List<String> logOf(String states) {
        LinkLog log = new LinkLog();
        return LogLines.of(LinkLog.class.getName(), () -> {
            for (int second = 0; second < states.length(); second++) {
                LinkState state = STATES.get(states.charAt(second));
                log.sampled(
                        "node",
                        List.of(new LinkStatus(PEER, state, Duration.ofMillis(140), 2048)),
                        second * 1_000_000_000L);
            }
        });
    }

    @Test
    void aFlappingLinkIsNamedOnce() {
        assertThat(logOf("HLLLSLHLSSSRHHLLLL").stream().filter(line -> line.contains("outpost")))
                .singleElement()
                .asString()
                .contains("is lagging", "round trip 140 ms, backlog 2 KiB)");
    }

    @Test
    void aLinkIsNamedAgainAfterItHasRecovered() {
        assertThat(logOf("HSSSHHHRRR"))
                .filteredOn(line -> line.contains("is stalled"))
                .hasSize(2);
    }

    @Test
    void theProbationOfAMemberThatHasReturnedIsNotLogged() {
        assertThat(logOf("HSSLLLHHH")).isEmpty();
        assertThat(logOf("LLLLLLLHHH")).isEmpty();
    }

    @Test
    void aLinkThatKeepsLaggingAfterAnOutageIsNamed() {
        assertThat(logOf("HSSLLLLLLLLL")).singleElement().asString().contains("is lagging");
    }

    @Test
    void aShortPauseIsNotLogged() {
        assertThat(logOf("HSLHHHSLHHH")).isEmpty();
    }

    @Test
    void manyBadLinksGetSixteenWarningsAndASummaryPerMinute() {
        List<LinkStatus> links = IntStream.range(0, 200)
                .mapToObj(i -> new Member(new Origin(new MemberId(1, i), 1), "m" + i, PEER.address(), "", Map.of()))
                .map(peer -> new LinkStatus(peer, LinkState.STALLED, Duration.ZERO, 0))
                .toList();
        LinkLog log = new LinkLog();

        List<String> lines = LogLines.of(LinkLog.class.getName(), () -> {
            for (int second = 0; second < 120; second++) {
                log.sampled("node", links, second * 1_000_000_000L);
            }
        });

        assertThat(lines)
                .filteredOn(line -> line.contains("is stalled"))
                .hasSize(32)
                .doesNotHaveDuplicates();
        assertThat(lines).filteredOn(line -> line.contains("200 of 200 links")).hasSize(2);
    }
}
