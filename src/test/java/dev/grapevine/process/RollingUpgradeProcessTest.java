package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.TestScale;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Instances of a released version and of this one as one cluster, which publish and write all the time. Each process is a
 * life with a name of its own.
 */
@Timeout(240)
class RollingUpgradeProcessTest {

    /** The property that names the folder with the jars of the latest release. The build creates the folder. */
    private static final String RELEASED = "grapevine.released.jars";

    private static final Duration SETTLED = Duration.ofSeconds(60);
    private static final String CURRENT = System.getProperty("java.class.path");
    private static final int MEMBERS = TestScale.size(2, 3);

    private final ProcessCluster cluster = new ProcessCluster();
    private List<String> addresses = ProcessCluster.freeAddresses(MEMBERS);

    /** The properties of the member at each address. */
    private IntFunction<Map<String, String>> settings = place -> Map.of();

    /** How many entries and updates the maps must have of each life that has ended. */
    private final Map<String, Long> entries = new TreeMap<>();

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void membersAreReplacedOneByOneByThisVersionAndBackAndNobodyDiesAndNothingIsLostUntold() throws Exception {
        upgradeAndRollBack();
        // Members of both versions increment the counter when they start.
        RollingAccounts.awaitAllHave(Map.of(RollingMember.LIVES, 3L * MEMBERS + 1), cluster.members.values(), SETTLED);
        assertThat(RollingAccounts.each(restAndCompare(), RollingMember.TRANSFERRED))
                .as("state transfers between the versions")
                .anySatisfy(count -> assertThat(count).isPositive());
        cluster.assertOnlyTheseDied();
    }

    @Test
    @Timeout(480)
    void storedMapsAndAtomicMapsSurviveAnUpgradeAndARollback(@TempDir Path root) throws Exception {
        String released = releasedClassPath();
        addresses = ProcessCluster.freeAddresses(3);
        settings = place ->
                Map.of(RollingMember.DIRECTORY, root.resolve("member" + place).toString());

        launchAll(released, "released");
        roll("released", CURRENT, "current");
        roll("current", released, "returned");
        // After a full stop, no peer can supply what a version fails to read from the other's directory.
        stopAll();
        launchAll(CURRENT, "restarted");
        stopAll();
        launchAll(released, "last");

        assertThat(restAndCompare()).allSatisfy(account -> assertThat(account)
                .containsEntry(RollingMember.LIVES, 15L)
                .containsKeys(RollingMember.UPDATES + "released0", RollingMember.UPDATES + "current0"));
        cluster.assertOnlyTheseDied();
    }

    /** Upgrades all members, rolls them all back, and upgrades one again so that the cluster ends with both versions. */
    private void upgradeAndRollBack() throws Exception {
        String released = releasedClassPath();
        launchAll(released, "released");
        roll("released", CURRENT, "current");
        roll("current", released, "returned");
        stop("returned0");
        launch(CURRENT, "last", 0);
        awaitTogether();
    }

    private void launchAll(String classPath, String version) throws Exception {
        for (int i = 0; i < addresses.size(); i++) {
            launch(classPath, version, i);
        }
        awaitTogether();
    }

    private void roll(String from, String classPath, String to) throws Exception {
        for (int i = 0; i < addresses.size(); i++) {
            stop(from + i);
            launch(classPath, to, i);
            awaitTogether();
        }
    }

    private void launch(String classPath, String version, int place) throws IOException {
        Map<String, String> properties = new TreeMap<>(settings.apply(place));
        properties.put(MemberProcess.MAIN, RollingMember.class.getName());
        properties.put(MemberProcess.CLASS_PATH, classPath);
        cluster.launch(
                version + place, addresses.get(place), ProcessCluster.rotated(addresses, place), properties, List.of());
    }

    /** Stops a member amid its work; those that stay must get all that it published and wrote. */
    private void stop(String name) throws InterruptedException {
        awaitAllHave(end(name));
    }

    private void stopAll() throws InterruptedException {
        restAndCompare();
        for (String name : List.copyOf(cluster.members.keySet())) {
            end(name);
        }
    }

    /** Returns what the member has published and written. */
    private Map<String, Long> end(String name) throws InterruptedException {
        MemberProcess leaving = cluster.members.remove(name);
        Map<String, Long> published = RollingAccounts.ask(leaving, RollingMember.STOP);
        assertThat(leaving.endsWithin(SETTLED)).as("%s ends", name).isTrue();
        published.forEach((key, count) -> {
            if (key.startsWith(RollingMember.ENTRIES) || key.startsWith(RollingMember.UPDATES)) {
                entries.put(key, count);
            }
        });
        return published;
    }

    /** Waits until everybody is ready, sees and hears everybody, and has what those wrote that have ended. */
    private void awaitTogether() throws InterruptedException {
        cluster.awaitAgreed(SETTLED);
        RollingAccounts.awaitReady(cluster.members.values(), SETTLED);
        awaitAllHave(published(RollingMember.PUBLISHED));
        for (MemberProcess member : cluster.members.values()) {
            assertThat(RollingAccounts.ask(member, RollingMember.ACCOUNT).getOrDefault(RollingMember.DAMAGED, 0L))
                    .as("the damaged files of %s", member.name)
                    .isZero();
        }
    }

    /** Ends the load, requires that all members have exactly what was written, and returns their accounts. */
    private List<Map<String, Long>> restAndCompare() throws InterruptedException {
        Map<String, Long> everything = published(RollingMember.REST);
        awaitAllHave(everything);
        List<Map<String, Long>> accounts = RollingAccounts.awaitEqualMaps(cluster.members.values(), SETTLED);
        assertThat(accounts).allSatisfy(account -> assertThat(account).containsAllEntriesOf(everything));
        System.out.println("Announced as missing to members of both versions: "
                + RollingAccounts.each(accounts, RollingMember.MISSED));
        // A frame that the other version cannot read would count as a rejection.
        for (MemberProcess member : cluster.members.values()) {
            RollingAccounts.awaitAccount(
                    member, Map.of(RollingMember.REJECTED, 0L, RollingMember.HEALTHY, 1L), SETTLED);
        }
        return accounts;
    }

    /** What those that run have published and written so far, and what those wrote that have ended. */
    private Map<String, Long> published(String question) {
        Map<String, Long> published = new TreeMap<>(entries);
        cluster.members.values().forEach(member -> published.putAll(RollingAccounts.ask(member, question)));
        return published;
    }

    /** Waits until all have come at least this far. */
    private void awaitAllHave(Map<String, Long> numbers) throws InterruptedException {
        RollingAccounts.awaitAllHave(numbers, cluster.members.values(), SETTLED);
    }

    /** The class path of a member of the latest release. */
    static String releasedClassPath() throws URISyntaxException {
        String jars = System.getProperty(RELEASED, "");
        assumeTrue(Files.exists(Path.of(jars, "grapevine.jar")), "The released version was not built: no " + RELEASED);
        Path tests = Path.of(RollingMember.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        return tests + File.pathSeparator + jars + File.separator + "*";
    }
}
