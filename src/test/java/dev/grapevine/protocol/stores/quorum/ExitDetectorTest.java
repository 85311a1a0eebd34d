package dev.grapevine.protocol.stores.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.SeedListing;
import dev.grapevine.protocol.step.Time;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class ExitDetectorTest {

    private static final Address ADDRESS = new Address("10.0.0.1", 7946);
    private static final Member PEER = member(1);

    private Time now = new Time(0, 0);
    private final ExitDetector exits = new ExitDetector(now);

    @BeforeEach
    void meetThePeer() {
        exits.memberChanged(PEER, MemberStatus.ALIVE);
    }

    @ParameterizedTest
    @CsvSource({
        "LOST, CONNECTION_REFUSED, 2900, true",
        "LOST, CONNECTION_REFUSED, 3000, false",
        "LOST, CLOSED, 100, false",
        "LOST, UNREACHABLE, 100, false",
        "SILENT, CONNECTION_REFUSED, 100, false",
        "LOCAL, CONNECTION_REFUSED, 100, false"
    })
    void onlyAClosedLinkAndAPromptRefusalShowAnEnd(LinkLoss loss, DialFailure dial, long millis, boolean hasEnded) {
        exits.heard(PEER.origin(), now);
        exits.linkDown(PEER.origin(), loss);
        run(millis);
        exits.dialFailed(new Input.DialFailed(ADDRESS, dial), now);
        exits.memberChanged(PEER, MemberStatus.DEAD);

        assertThat(exits.hasEnded(PEER.origin())).isEqualTo(hasEnded);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFrameAfterALocalPauseShowsNothing(boolean wasSuspended) {
        now = new Time(wasSuspended ? 0 : 20_000_000_000L, 20_000);
        exits.beginStep(now);

        closeThePort();
        exits.memberChanged(PEER, MemberStatus.DEAD);

        assertThat(exits.hasEnded(PEER.origin())).isFalse();
    }

    @Test
    void aMemberThatRefutesItsSuspicionHasNotEnded() {
        closeThePort();
        exits.memberChanged(PEER, MemberStatus.ALIVE);
        exits.memberChanged(PEER, MemberStatus.DEAD);

        assertThat(exits.hasEnded(PEER.origin())).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAnExactListingShowsAnEndByItself(boolean isExact) {
        exits.listed(new SeedListing(List.of(ADDRESS), List.of(), isExact));
        exits.memberChanged(PEER, MemberStatus.DEAD);
        assertThat(exits.silentMembers()).containsExactly(PEER.origin());

        exits.listed(new SeedListing(List.of(), List.of(), isExact));

        assertThat(exits.isDelisted(PEER.origin())).isTrue();
        assertThat(exits.hasEnded(PEER.origin())).isEqualTo(isExact);
    }

    @Test
    void aMemberIsNotDelistedByAListThatNeverHadItOrByAFailedLookup() {
        exits.memberChanged(PEER, MemberStatus.DEAD);
        assertThat(exits.isDelisted(PEER.origin())).isFalse();

        exits.listed(new SeedListing(List.of(ADDRESS), List.of(), false));
        exits.listed(new SeedListing(List.of(), List.of("orders"), false));

        assertThat(exits.isDelisted(PEER.origin())).isFalse();
    }

    @Test
    void aLaterMemberAtItsAddressDelistsAMember() {
        exits.listed(new SeedListing(List.of(ADDRESS), List.of(), false));
        exits.memberChanged(PEER, MemberStatus.DEAD);

        exits.memberChanged(member(2), MemberStatus.ALIVE);

        assertThat(exits.isDelisted(PEER.origin())).isTrue();
    }

    private void closeThePort() {
        exits.heard(PEER.origin(), now);
        exits.linkDown(PEER.origin(), LinkLoss.LOST);
        exits.dialFailed(new Input.DialFailed(ADDRESS, DialFailure.CONNECTION_REFUSED), now);
    }

    /** Lets time pass without a pause. */
    private void run(long millis) {
        for (long passed = 0; passed < millis; passed += 100) {
            now = new Time(now.nanos() + 100_000_000L, now.wallMillis() + 100);
            exits.beginStep(now);
        }
    }

    private static Member member(int number) {
        return new Member(new Origin(new MemberId(0, number), number), "member-" + number, ADDRESS, "", Map.of());
    }
}
