package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.MemberProcess.Told;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Asks processes that run {@link RollingMember} for their accounts. */
final class RollingAccounts {

    private static final Duration BETWEEN = Duration.ofMillis(100);

    private RollingAccounts() {}

    /** The answer of a member. */
    static Map<String, Long> ask(MemberProcess member, String question) {
        long before = member.told().stream()
                .filter(told -> told.what().startsWith(question))
                .count();
        member.say(question);
        return RollingMember.parse(member.awaitNews(question + " ", (int) before));
    }

    /** Waits until all of these have come at least this far. */
    static void awaitAllHave(Map<String, Long> numbers, Collection<MemberProcess> members, Duration patience)
            throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        for (MemberProcess member : members) {
            List<String> lacking = lacking(member, numbers);
            while (!lacking.isEmpty()) {
                assertThat(System.nanoTime())
                        .as("%s does not get %s", member.name, lacking)
                        .isLessThan(deadline);
                pause(member);
                lacking = lacking(member, numbers);
            }
        }
    }

    private static List<String> lacking(MemberProcess member, Map<String, Long> numbers) {
        Map<String, Long> account = ask(member, RollingMember.ACCOUNT);
        assertThat(account).as(member.name).containsEntry(RollingMember.WRONG, 0L);
        Map<String, String> names =
                member.told().stream().collect(Collectors.toMap(Told::id, Told::about, (a, b) -> b));
        return numbers.entrySet().stream()
                .filter(number -> account.getOrDefault(number.getKey(), -1L) < number.getValue())
                .map(number -> names.entrySet().stream()
                        .reduce(
                                number.toString(),
                                (text, name) -> text.replace(name.getKey(), name.getValue()),
                                (one, other) -> one))
                .toList();
    }

    /** Waits until a member's account has exactly these numbers among others. */
    static void awaitAccount(MemberProcess member, Map<String, Long> numbers, Duration patience)
            throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        Map<String, Long> account = ask(member, RollingMember.ACCOUNT);
        while (!account.entrySet().containsAll(numbers.entrySet())) {
            assertThat(System.nanoTime())
                    .as("%s does not come to %s but %s", member.name, numbers, account)
                    .isLessThan(deadline);
            pause(member);
            account = ask(member, RollingMember.ACCOUNT);
        }
    }

    /** Waits for each member's initial sync. Its removals wait for that too, and its expected entries count them as done. */
    static void awaitReady(Collection<MemberProcess> members, Duration patience) throws InterruptedException {
        for (MemberProcess member : members) {
            awaitAccount(member, Map.of(RollingMember.READY, 1L), patience);
        }
    }

    /** Waits until the maps of all of these are equal; their accounts. */
    static List<Map<String, Long>> awaitEqualMaps(Collection<MemberProcess> members, Duration patience)
            throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        while (true) {
            List<Map<String, Long>> accounts = members.stream()
                    .map(member -> ask(member, RollingMember.ACCOUNT))
                    .toList();
            if (Set.copyOf(each(accounts, RollingMember.CONTENT)).size() == 1) {
                return accounts;
            }
            assertThat(System.nanoTime()).as("the maps stay unequal").isLessThan(deadline);
            pause(members.iterator().next());
        }
    }

    /** Lets a moment pass, in which the member goes on. */
    static void pause(MemberProcess member) throws InterruptedException {
        assertThat(member.endsWithin(BETWEEN)).as("%s ends", member.name).isFalse();
    }

    /** The numbers of this name. */
    static List<Long> each(List<Map<String, Long>> accounts, String name) {
        return accounts.stream().map(account -> account.get(name)).toList();
    }
}
