package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.FixedStats;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.spring.GrapevineEndpoint.ComparisonView;
import dev.grapevine.spring.GrapevineEndpoint.View;
import dev.grapevine.spring.GrapevineEndpointWebExtension.LinkView;
import dev.grapevine.spring.GrapevineEndpointWebExtension.QueueView;
import dev.grapevine.spring.support.FillingView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;

class GrapevineEndpointTest {

    private final FakeGrapevine grapevine = new FakeGrapevine();
    private final GrapevineEndpoint endpoint = new GrapevineEndpoint(grapevine);

    @Test
    void theClusterIsShownAsThisInstanceSeesIt() {
        grapevine.in(JoinState.JOINED);
        grapevine.members.add(FakeGrapevine.member(2, "other"));

        View view = endpoint.view();
        assertThat(view.cluster()).isEqualTo("fake");
        assertThat(view.state()).isEqualTo(JoinState.JOINED);
        assertThat(view.joinState()).isEqualTo(JoinState.JOINED);
        assertThat(view.filling()).isEqualTo(new FillingView("FILLED", List.of(), 0, 0, true));
        assertThat(view.self()).isEqualTo(view.members().get(0));
        assertThat(view.members())
                .extracting(GrapevineEndpoint.MemberView::address)
                .containsExactly("10.0.0.1:7946", "10.0.0.2:7946");
    }

    @Test
    void beforeItIsBoundANodeHasNoMembers() {
        assertThat(endpoint.view())
                .isEqualTo(new View("fake", JoinState.NEW, null, null, null, List.of(), null, List.of(), null));
    }

    @Test
    void theHealthOfTheInstanceIsShown() {
        grapevine.in(JoinState.ISOLATED);
        grapevine.health = new NodeHealth(
                3,
                true,
                List.of(FakeGrapevine.member(2, "other")),
                true,
                List.of("flags"),
                List.of(),
                List.of(),
                List.of());

        View view = endpoint.view();
        assertThat(view.health().score()).isEqualTo(3);
        assertThat(view.health().isolated()).isTrue();
        assertThat(view.health().linksFlapping()).isTrue();
        assertThat(view.health().diverged()).containsExactly("flags");
        assertThat(view.health().flapping())
                .extracting(GrapevineEndpoint.MemberView::name)
                .containsExactly("other");
    }

    @Test
    void aComparisonNamesThePeerByTheIdOfTheMember() {
        grapevine.in(JoinState.JOINED);
        Member other = FakeGrapevine.member(2, "other");
        grapevine.members.add(other);
        grapevine.comparisons.add(new Comparison("flags", other.origin(), Instant.EPOCH, 1, 2, Instant.EPOCH, null));

        View view = endpoint.view();
        assertThat(view.comparisons())
                .containsExactly(new ComparisonView(
                        "flags", view.members().get(1).id(), Instant.EPOCH, 1, 2, Instant.EPOCH, null));
    }

    @Test
    void aLinkShowsItsPeerStateRoundTripAndBacklog() {
        Member slow = FakeGrapevine.member(2, "slow");
        Member silent = FakeGrapevine.member(3, "silent");
        grapevine.links.add(new LinkStatus(slow, LinkState.LAGGING, Duration.ofNanos(900_250_000), 4096));
        grapevine.links.add(new LinkStatus(silent, LinkState.STALLED, null, 0));

        assertThat(new GrapevineEndpointWebExtension(endpoint, grapevine, List::of, () -> Instant.EPOCH)
                        .view()
                        .links())
                .containsExactly(
                        new LinkView(slow.id().toString(), "slow", "10.0.0.2:7946", LinkState.LAGGING, 900.25, 4096),
                        new LinkView(silent.id().toString(), "silent", "10.0.0.3:7946", LinkState.STALLED, null, 0));
    }

    @Test
    void aQueueShowsItsCountsAndTheAgeOfItsOldestWaitingJob() {
        Instant now = Instant.ofEpochSecond(100);
        grapevine.in(JoinState.JOINED);
        grapevine.queues.add(new FixedStats("labels", 0, 1, 0, 0, 90, Optional.empty()));
        grapevine.queues.add(new FixedStats("mails", 1, 2, 3, 4, 500, Optional.of(now.minusSeconds(42))));

        assertThat(new GrapevineEndpointWebExtension(new GrapevineEndpoint(grapevine), grapevine, List::of, () -> now)
                        .view()
                        .queues())
                .containsExactly(
                        new QueueView("labels", 0, 1, 0, 0, 90, 0, 0), new QueueView("mails", 1, 2, 3, 4, 500, 42, 0));
    }

    @Test
    void withTlsTheNamesInTheCertificateOfEachMemberAreShown() {
        grapevine.in(JoinState.JOINED);
        grapevine.members.add(FakeGrapevine.member(2, "other"));
        grapevine.members.add(FakeGrapevine.member(3, "without a link"));
        assertThat(endpoint.member("other").certificateNames()).isEmpty();
        grapevine.tls = FakeGrapevine.tls();

        assertThat(endpoint.view().members())
                .extracting(GrapevineEndpoint.MemberView::certificateNames)
                .containsExactly(Set.of("fake"), Set.of("fake", "other.fake"), Set.of());
        assertThat(endpoint.member("other").certificateNames()).containsExactlyInAnyOrder("fake", "other.fake");
    }

    @Test
    void aMemberIsFoundByItsIdAndByItsName() {
        grapevine.members.add(FakeGrapevine.member(2, "other"));

        assertThat(endpoint.member("other")).isNotNull();
        assertThat(endpoint.member("00000000000000000000000000000002")).isEqualTo(endpoint.member("other"));
        assertThat(endpoint.member("nobody")).isNull();
    }

    @Test
    void aNameThatSeveralHaveFindsNone() {
        grapevine.members.add(FakeGrapevine.member(2, "twin"));
        grapevine.members.add(FakeGrapevine.member(3, "twin"));

        assertThat(endpoint.member("twin")).isNull();
    }

    @Test
    void theEndpointOnlyReads() {
        assertThat(GrapevineEndpoint.class.getAnnotation(Endpoint.class).defaultAccess())
                .isEqualTo(Access.READ_ONLY);
    }
}
