package dev.grapevine.process;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.Platform;
import dev.grapevine.codec.Codecs;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.FileDisk;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** A node with storage in this JVM, beside other processes. */
@Timeout(240)
@Tag("full")
class StorageProcessTest {

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(1);
    private final List<Grapevine> nodes = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
        Flux.fromIterable(nodes).flatMap(Grapevine::stop).blockLast(PATIENCE);
    }

    @Test
    void anotherProcessIsRefusedEvenAfterARefusalInTheJvmThatHoldsTheLock() throws IOException {
        node().bind().block(PATIENCE);
        StepVerifier.create(node().bind()).expectError(StorageException.class).verify(PATIENCE);
        nodes.get(1).stop().block(PATIENCE);

        assertThat(launchOnDirectory().awaitNews(DurableMember.REFUSED, 0))
                .contains(directory.resolve("grapevine.lock").toString(), "another node");
    }

    @Test
    void anotherProcessIsRefusedEvenAfterARefusalInAnotherClassLoader() throws Exception {
        node().bind().block(PATIENCE);
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Class<?> type = loader.loadClass(FileDisk.class.getName());
            Object disk = type.getConstructor(Path.class).newInstance(directory);
            assertThatThrownBy(() -> type.getMethod("lock").invoke(disk))
                    .cause()
                    .hasMessageContaining("another node");
        }
        System.gc();

        assertThat(launchOnDirectory().awaitNews(DurableMember.REFUSED, 0)).contains("another node");
    }

    @Test
    void theNextWriteTakesBackALockThatACopyInsideTheJvmHasReleased() throws IOException {
        Platform.assumeUnixFiles();
        Grapevine node = startAlways();
        Files.readAllBytes(directory.resolve("grapevine.lock"));
        node.map("written", Codecs.utf8()).put("key", "value").block(PATIENCE);

        assertThat(launchOnDirectory().awaitNews(DurableMember.REFUSED, 0)).contains("another node");
    }

    @Test
    void theDirectoryOfAnotherProcessIsRefusedUntilThatProcessIsKilled() throws Exception {
        launchOnDirectory().awaitNews(DurableMember.LOADED, 0);
        assertThatThrownBy(() -> node().bind().block(PATIENCE))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(directory.resolve("grapevine.lock").toString());

        cluster.kill("other");

        StepVerifier.create(node().bind()).expectComplete().verify(PATIENCE);
    }

    @Test
    void aMemberWithStorageKeepsTheWritesOfAReleasedMemberAndRestoresThemToItsSuccessor() throws Exception {
        MemberProcess released = launchReleased("released");
        released.say(StoredMember.FILL + 400);
        assertThat(released.awaitNews(StoredMember.HAS, 0)).isEqualTo("400 0");
        Grapevine first = node(released.address).start().block(PATIENCE);
        first.ready().block(PATIENCE);
        first.map("map0", Codecs.utf8()).remove("key 0").block(PATIENCE);
        first.map("written", Codecs.utf8()).put("first", "value").block(PATIENCE);
        awaitCounts(released, "399 1");
        cluster.kill("released");
        first.stop().block(PATIENCE);

        MemberProcess successor = launchReleased("successor");
        Grapevine second = node(successor.address).start().block(PATIENCE);
        second.map("written", Codecs.utf8()).put("second", "value").block(PATIENCE);

        awaitCounts(successor, "399 2");
    }

    private Grapevine startAlways() {
        Grapevine node = Grapevine.builder("processes")
                .bind("127.0.0.1:0")
                .storage(directory, SyncPolicy.ALWAYS)
                .build();
        nodes.add(node);
        return node.start().block(PATIENCE);
    }

    private Grapevine node(String... seeds) {
        Grapevine node = Grapevine.builder("processes")
                .bind("127.0.0.1:0")
                .seeds(seeds)
                .storage(directory)
                .build();
        nodes.add(node);
        return node;
    }

    private MemberProcess launchOnDirectory() throws IOException {
        Map<String, String> properties = Map.of(
                MemberProcess.MAIN, DurableMember.class.getName(), DurableMember.DIRECTORY, directory.toString());
        return cluster.launch("other", addresses.get(0), List.of(), properties, List.of());
    }

    private MemberProcess launchReleased(String name) throws Exception {
        String classPath = RollingUpgradeProcessTest.releasedClassPath();
        MemberProcess member = cluster.launch(
                name, addresses.get(0), List.of(), Map.of(MemberProcess.CLASS_PATH, classPath), List.of());
        member.awaitNews(MemberMain.STATE, 0);
        return member;
    }

    private static void awaitCounts(MemberProcess member, String counts) {
        Await.until(member.name + " has " + counts, () -> {
            long answered = member.told().stream()
                    .filter(told -> told.what().startsWith(StoredMember.HAS))
                    .count();
            member.say(StoredMember.COUNT);
            return member.awaitNews(StoredMember.HAS, (int) answered).equals(counts);
        });
    }
}
