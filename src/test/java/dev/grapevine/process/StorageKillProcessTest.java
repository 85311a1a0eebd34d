package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.TestScale;
import dev.grapevine.process.MemberProcess.Told;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills members that write under {@code SyncPolicy.ALWAYS}. {@code -Dgrapevine.kill.points} sets the number of kills,
 * and {@code -Dgrapevine.kill.seed} selects their victims and moments.
 */
class StorageKillProcessTest {

    private static final int POINTS = Integer.getInteger("grapevine.kill.points", TestScale.size(3, 12));
    private static final long SEED = Long.getLong("grapevine.kill.seed", System.nanoTime());
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** Each is reached by every snapshot. The last two follow the rename, once there are files to delete. */
    private static final List<String> SNAPSHOT_TRAPS = List.of(
            "CREATE:.snapshot:1",
            "APPEND:.snapshot:1",
            "APPEND:.snapshot:3",
            "SYNC:.snapshot:1",
            "RENAME:.snapshot:1",
            "CREATE:.log:1",
            "RENAME:.log:1",
            "DELETE:.log:1",
            "DELETE:.snapshot:1");

    /** Each is reached by every start with a used directory. */
    private static final List<String> LOAD_TRAPS = List.of(
            "READ::1", "READ::2", "READ:.log:2", "CREATE:.log:1", "APPEND:.log:1", "SYNC:.log:1", "RENAME:.log:1");

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(NAMES.size());
    private final Random random = new Random(SEED);
    private final Map<String, Integer> completedSteps = new TreeMap<>();
    private final Map<String, Integer> kills = new TreeMap<>();
    private int points;

    @TempDir
    Path root;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
        System.out.println("Seed " + SEED + ", " + points + " kills " + kills + ", completed steps: "
                + completedSteps.values().stream().mapToInt(Integer::intValue).sum());
    }

    @Test
    void noCompletedWriteOrRemovalIsLostAndNoFileIsDamagedWhenOneMemberOrAllAreKilled() throws Exception {
        restart(NAMES);
        for (int round = 0; points < POINTS; round++) {
            String chosen = pick(NAMES);
            List<String> victims = round % 5 == 0 ? NAMES : List.of(chosen);
            startWriting(round + 1);
            if (round % 3 == 0) {
                cluster.members.get(chosen).say(DurableMember.TRAP + " " + pick(SNAPSHOT_TRAPS));
                cluster.members.get(chosen).awaitNews(DurableMember.TRAPPED, 0);
                kill(victims, "snapshot");
            } else {
                assertThat(cluster.members.get(chosen).endsWithin(Duration.ofMillis(random.nextInt(500))))
                        .isFalse();
                kill(victims, "writes");
            }
            if (round % 2 == 0 && points < POINTS) {
                killDuringLoad(victims);
            }
            restart(victims);
        }
        assertThatAllConverge();
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void startWriting(int run) {
        cluster.members.values().forEach(member -> member.say(DurableMember.WRITE + " " + run));
        for (MemberProcess member : cluster.members.values()) {
            member.awaitNews(DurableMember.DONE + member.name + "-0/" + run + "=3", 0);
        }
    }

    private void killDuringLoad(List<String> victims) throws IOException {
        for (String name : victims) {
            launch(name, Map.of(DurableMember.LOAD_TRAP, pick(LOAD_TRAPS)));
        }
        victims.forEach(name -> cluster.members.get(name).awaitNews(DurableMember.TRAPPED, 0));
        kill(victims, "load");
    }

    /** Kills by process handle, because {@link Process#destroyForcibly()} discards the last reports. */
    private void kill(List<String> victims, String phase) {
        List<MemberProcess> killed =
                victims.stream().map(cluster.members::remove).toList();
        killed.forEach(member -> ProcessHandle.of(member.pid()).orElseThrow().destroyForcibly());
        cluster.members.values().forEach(survivor -> survivor.say(DurableMember.REST));
        for (MemberProcess member : killed) {
            Await.until(
                    member.name + " ends",
                    () -> member.hasEnded() && ProcessHandle.of(member.pid()).isEmpty());
            recordSteps(member);
        }
        points++;
        kills.merge((victims.size() == 1 ? "one in " : "all in ") + phase, 1, Integer::sum);
    }

    private void recordSteps(MemberProcess member) {
        member.told().stream()
                .map(Told::what)
                .filter(what -> what.startsWith(DurableMember.DONE))
                .map(what -> what.substring(DurableMember.DONE.length()).split("="))
                .forEach(pair -> completedSteps.put(pair[0], Integer.parseInt(pair[1])));
    }

    /** Each member must find its own completed writes in its directory, before it meets a peer. */
    private void restart(List<String> names) throws IOException {
        for (String name : names) {
            launch(name, Map.of());
        }
        for (String name : names) {
            MemberProcess member = cluster.members.get(name);
            assertThat(member.awaitNews(DurableMember.LOADED, 0))
                    .as("damaged files of %s after kill %d of seed %d", name, points, SEED)
                    .isEqualTo("[]");
            assertThat(violations(member, name))
                    .as("writes of %s after kill %d of seed %d", name, points, SEED)
                    .isEqualTo("[]");
        }
    }

    private void launch(String name, Map<String, String> more) throws IOException {
        Map<String, String> properties = new TreeMap<>(more);
        properties.put(MemberProcess.MAIN, DurableMember.class.getName());
        properties.put(MemberProcess.HEAP, "512m");
        properties.put(DurableMember.DIRECTORY, root.resolve(name).toString());
        cluster.launch(name, addresses.get(NAMES.indexOf(name)), addresses, properties, List.of());
    }

    private void assertThatAllConverge() {
        startWriting(POINTS + 1);
        cluster.members.values().forEach(member -> member.say(DurableMember.REST));
        for (MemberProcess member : cluster.members.values()) {
            Await.until(member.name + " has the writes of all members, with seed " + SEED, () -> {
                cluster.members.values().forEach(this::recordSteps);
                return violations(member, "").equals("[]");
            });
        }
    }

    private String violations(MemberProcess member, String writerPrefix) {
        long answered = member.told().stream()
                .filter(told -> told.what().startsWith(DurableMember.CHECK))
                .count();
        member.say(completedSteps.entrySet().stream()
                .filter(steps -> steps.getKey().startsWith(writerPrefix))
                .map(steps -> " " + steps)
                .collect(Collectors.joining("", DurableMember.CHECK, "")));
        return member.awaitNews(DurableMember.CHECK + " ", (int) answered);
    }
}
