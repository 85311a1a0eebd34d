package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Processes replaced one after the other as Kubernetes does it: the next old one is ended by {@code SIGTERM} as soon as the new
 * one reports ready, and nobody waits for its end. Every entry is there afterwards, and every write that was completed meanwhile.
 */
@Timeout(300)
@Tag("full")
class ReplacedProcessTest {

    private static final int ENTRIES = TestScale.size(20_000, 200_000);
    private static final int ROUNDS = 3;
    private static final Map<String, String> PROPERTIES = Map.of(MemberProcess.HEAP, "512m");

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<MemberProcess> running = new ArrayList<>();
    private final List<MemberProcess> ended = new ArrayList<>();
    private int started;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    static IntStream sizes() {
        return IntStream.rangeClosed(2, TestScale.size(2, 3));
    }

    @ParameterizedTest
    @MethodSource("sizes")
    void nothingIsLostWhileAllAreReplaced(int members) throws Exception {
        List<String> addresses = ProcessCluster.freeAddresses(members + ROUNDS * members);
        for (int i = 0; i < members; i++) {
            start(addresses);
        }
        running.get(0).say(StoredMember.FILL + ENTRIES);
        running.get(0).awaitNews(StoredMember.HAS, 0);
        for (int round = 0; round < ROUNDS; round++) {
            start(addresses);
            MemberProcess old = running.remove(0);
            ProcessCluster.signal("TERM", old);
            ended.add(old);
        }
        int writes = 0;
        for (MemberProcess old : ended) {
            assertThat(old.endsWithin(Duration.ofSeconds(60)))
                    .as("%s ends", old.name)
                    .isTrue();
            writes += Integer.parseInt(old.awaitNews(StoredMember.WROTE, 0));
        }
        assertThat(writes).as("completed writes of members that are gone").isPositive();
        for (MemberProcess member : running) {
            member.say(StoredMember.COUNT);
            String[] counts = member.awaitNews(StoredMember.HAS, 0).split(" ");
            assertThat(Integer.parseInt(counts[0]))
                    .as("entries at %s", member.name)
                    .isEqualTo(ENTRIES);
            assertThat(Integer.parseInt(counts[1]))
                    .as("writes at %s", member.name)
                    .isGreaterThanOrEqualTo(writes);
        }
    }

    /** Starts a member, and waits until it is ready; from then on it writes. */
    private void start(List<String> addresses) throws Exception {
        List<String> seeds = running.stream().map(member -> member.address).toList();
        MemberProcess member = cluster.launch("m" + started, addresses.get(started), seeds, PROPERTIES, List.of());
        started++;
        member.awaitNews(StoredMember.READY, 0);
        member.say(StoredMember.WRITE);
        running.add(member);
    }
}
