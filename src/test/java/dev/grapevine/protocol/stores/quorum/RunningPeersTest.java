package dev.grapevine.protocol.stores.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.replica.DeadMembers;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class RunningPeersTest {

    private static final Time NOW = new Time(0, 0);
    private static final List<MemberStatus> STATUSES = List.of(MemberStatus.values());

    /** Four members, with three runs each. */
    private static final List<Origin> RUNS = IntStream.range(0, 12)
            .mapToObj(i -> new Origin(new MemberId(0, 1 + i / 3), 1 + i % 3))
            .toList();

    @Test
    void removesTheSamePeersAsACheckOfAllWould() {
        for (int seed = 0; seed < 100; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            DeadMembers dead = new DeadMembers();
            WriterRegistry writers = new WriterRegistry(new Origin(new MemberId(0, 9), 1), dead, NOW);
            RunningPeers peers = new RunningPeers(writers);
            Set<Origin> expected = new HashSet<>();
            for (int step = 0; step < 200; step++) {
                Origin peer = RUNS.get(random.nextInt(RUNS.size()));
                if (random.nextBoolean()) {
                    peers.add(peer);
                    expected.add(peer);
                } else {
                    MemberStatus status = STATUSES.get(random.nextInt(STATUSES.size()));
                    writers.memberChanged(peer, status);
                    dead.memberChanged(peer, status, NOW);
                }

                peers.removeEnded();
                expected.removeIf(writers::hasEnded);

                assertThat(RUNS.stream().filter(peers::contains))
                        .as("seed %d, step %d", seed, step)
                        .containsExactlyInAnyOrderElementsOf(expected);
            }
        }
    }
}
