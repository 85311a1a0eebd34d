package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RendezvousTest {

    private static final int KEYS = 20_000;

    /** Members of different releases must agree on the owners, so these values never change. */
    @Test
    void keysHaveTheOwnersThatTheyAlwaysHad() {
        List<Member> members = IntStream.rangeClosed(1, 100)
                .mapToObj(number -> withOrigin(new Origin(new MemberId(number * 0x0123456789abcdefL, number), 1)))
                .toList();
        assertThat(Stream.of("", "a", "apple", "user/42", "Bücher", "漢字", "😀")
                        .map(key -> Rendezvous.owner(key, members).id().low()))
                .containsExactly(75L, 26L, 40L, 25L, 67L, 38L, 79L);
    }

    @Test
    void similarKeysSpreadEvenlyOverSimilarIds() {
        Map<Member, Long> shares =
                owners(members(10)).stream().collect(Collectors.groupingBy(owner -> owner, Collectors.counting()));
        assertThat(shares.values()).hasSize(10).allSatisfy(keys -> assertThat(keys)
                .isBetween(1_850L, 2_150L));
    }

    @Test
    void keysMoveOnlyToAMemberThatJoins() {
        List<Member> before = owners(members(9));
        List<Member> after = owners(members(10));
        assertThat(IntStream.range(0, KEYS)
                        .filter(key -> !before.get(key).equals(after.get(key)))
                        .mapToObj(after::get))
                .containsOnly(member(10));
    }

    @Test
    void theOrderOfTheMembersDoesNotMatter() {
        List<Member> shuffled = new ArrayList<>(members(10));
        Collections.shuffle(shuffled, new Random(1));
        assertThat(owners(shuffled)).isEqualTo(owners(members(10)));
    }

    @Test
    void aRestartedMemberTakesOverTheKeysOfItsEarlierEpoch() {
        Member restarted = withOrigin(new Origin(member(2).id(), 2));
        assertThat(owners(List.of(member(1), member(2), restarted)))
                .isEqualTo(owners(members(2)).stream()
                        .map(owner -> owner.equals(member(2)) ? restarted : owner)
                        .toList());
    }

    @Test
    void withoutMembersAKeyHasNoOwner() {
        assertThat(Rendezvous.owner("apple", List.of())).isNull();
    }

    private static Member withOrigin(Origin origin) {
        return new Member(origin, "member", member(1).address(), "", Map.of());
    }

    private static List<Member> members(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(CallFixtures::member).toList();
    }

    private static List<Member> owners(List<Member> members) {
        return IntStream.range(0, KEYS)
                .mapToObj(key -> Rendezvous.owner("user/" + key, members))
                .toList();
    }
}
