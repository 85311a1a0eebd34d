package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What members do with a stored copy that an absent member may have changed. */
@Tag("ci")
class StaleMemberTest {

    private static final int SESSIONS = 100;

    private final AtomicLong loaded = new AtomicLong();

    private CensusCluster start(int members, int expected) {
        GrapevineObserver observer = new GrapevineObserver() {
            @Override
            public void storageLoaded(long entries, long nanos) {
                loaded.set(entries);
            }
        };
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(members)
                .storage(SyncPolicy.EVERY_SECOND)
                .observers(member -> observer)
                .seed(1);
        return new CensusCluster(expected == 0 ? builder : builder.expectedMembers(expected));
    }

    private static ReplicatedMap<String, String> sessions(CensusCluster at, int member, Duration timeToLive) {
        return at.cluster
                .node(member)
                .map(
                        "sessions",
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withTimeToLive(timeToLive));
    }

    private static void putSessions(CensusCluster at, String prefix, Duration timeToLive) {
        at.await(Flux.range(0, SESSIONS)
                .flatMap(i -> sessions(at, 0, timeToLive).put(prefix + i, "user"))
                .then());
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3})
    void staleMembersKeepTheEntriesThatAnAbsentOneHasTouched(int expected) {
        Duration timeToLive = Duration.ofHours(4);
        CensusCluster at = start(3, expected);
        putSessions(at, "", timeToLive);
        at.stop(2, 1);
        at.pass(Duration.ofHours(3));
        at.await(Flux.range(0, SESSIONS)
                .flatMap(i -> sessions(at, 0, timeToLive).touch("" + i))
                .then());
        at.stop(0);
        at.pass(Duration.ofHours(1));

        for (int run = 0; run < 2; run++) {
            at.start(1, 2);
            assertThat(sessions(at, 1, timeToLive).size()).isZero();
            at.pass(Duration.ofMinutes(70));
            at.stop(1, 2);
        }
        at.start(0, 1, 2);
        at.pass(Duration.ofMinutes(5));

        assertThat(sessions(at, 1, timeToLive).size()).isEqualTo(SESSIONS);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void theLastMemberThatRanFreesExpiredEntriesInShortRuns(int expected) {
        CensusCluster at = start(3, expected);
        at.stop(2, 1);

        runOften(at);

        assertThat(loaded.get()).isEqualTo(SESSIONS);
    }

    @Test
    void aMemberWhosePeerNeverReturnsKeepsOnlyWhatThatPeerHad() {
        CensusCluster at = start(2, 0);
        putSessions(at, "shared", Duration.ofMinutes(1));
        at.stop(0, 1);
        at.start(0);
        at.pass(Duration.ofMinutes(2));

        runOften(at);

        assertThat(loaded.get()).isEqualTo(2 * SESSIONS);
    }

    @Test
    void aMajorityFreesExpiredEntriesOnceNoMissingMemberCanHaveExtendedThem() {
        CensusCluster at = start(4, 3);
        putSessions(at, "", Duration.ofMinutes(2));
        at.pass(Duration.ofSeconds(2));
        at.crash(0, 1, 2, 3);
        at.start(0, 1, 2);

        at.pass(Duration.ofMinutes(6));
        at.stop(0);
        at.start(0);

        assertThat(loaded.get()).isZero();
    }

    private static void runOften(CensusCluster at) {
        for (int run = 0; run < 6; run++) {
            putSessions(at, run + "/", Duration.ofMinutes(1));
            at.stop(0);
            at.pass(Duration.ofHours(1));
            at.start(0);
            at.pass(Duration.ofMinutes(3));
        }
    }

    @Test
    void aStaleMemberThatStartsFirstDoesNotRunJobsThatAnotherHasFinished() {
        CensusCluster at = start(2, 0);
        List<String> done = new ArrayList<>();
        at.await(mails(at, 1).enqueue("mail"));
        at.stop(1);
        work(at, 0, done);
        at.pass(Duration.ofSeconds(20));
        at.stop(0);

        at.start(1);
        work(at, 1, done);
        at.pass(Duration.ofSeconds(30));
        assertThat(done).containsExactly("mail");
        at.start(0);
        at.pass(Duration.ofMinutes(2));

        assertThat(done).containsExactly("mail");
    }

    private static WorkQueue<String> mails(CensusCluster at, int member) {
        return at.cluster.node(member).queue("mails", Codecs.utf8());
    }

    private static void work(CensusCluster at, int member, List<String> done) {
        mails(at, member)
                .work(job -> Mono.fromRunnable(() -> done.add(job.value())))
                .subscribe();
    }
}
