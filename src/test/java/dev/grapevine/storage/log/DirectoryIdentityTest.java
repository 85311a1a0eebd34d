package dev.grapevine.storage.log;

import static dev.grapevine.storage.log.History.BATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.storage.InterceptedDisk;
import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses a real directory and the tools of an operator, because the identity rests on how they treat inodes and times. */
@EnabledOnOs(OS.LINUX)
@Tag("ci")
@Tag("real-time")
class DirectoryIdentityTest {

    private final History history = new History();
    private long runs;

    @TempDir
    Path root;

    private Start start(SyncPolicy policy) {
        return start(new FileDisk(root.resolve("a")), policy);
    }

    private Start start(Disk disk, SyncPolicy policy) {
        return new Start(disk, Start.CLUSTER, policy, Start.SELF, ++runs);
    }

    private DirectoryId run(SyncPolicy policy, boolean stops) {
        Start run = start(policy);
        history.play(BATCHES, run);
        run.directory.close(stops);
        return run.directory.id();
    }

    private DirectoryId nextId() {
        Start next = start(SyncPolicy.ALWAYS);
        next.directory.close(true);
        return next.directory.id();
    }

    private void shell(String command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("sh", "-ec", command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private Object anchorInode() throws IOException {
        return Files.getAttribute(root.resolve("a/grapevine.id"), "unix:ino");
    }

    private void assertIsNew(DirectoryId before) {
        DirectoryId after = nextId();
        assertThat(after.directory()).isNotIn(0L, before.directory());
        assertThat(after.history()).isNotIn(0L, before.history());
        assertThat(nextId()).isEqualTo(after);
    }

    private void assertHasNewHistory(DirectoryId before) {
        DirectoryId after = nextId();
        assertThat(after.directory()).isEqualTo(before.directory());
        assertThat(after.history()).isNotIn(0L, before.history());
    }

    @ParameterizedTest
    @CsvSource({"ALWAYS, true", "ALWAYS, false", "EVERY_SECOND, true", "NEVER, true"})
    void aRunThatStoredAllItConfirmedPassesOnItsIdentity(SyncPolicy policy, boolean stops) {
        DirectoryId id = run(policy, stops);
        assertThat(nextId()).isEqualTo(id);
    }

    @ParameterizedTest
    @CsvSource({"CONFIRMED", "EVERY_SECOND", "NEVER"})
    void aCrashWithoutAlwaysBeginsANewHistory(SyncPolicy policy) {
        nextId();
        assertHasNewHistory(run(policy, false));
    }

    @Test
    void aCrashRightAfterASnapshotKeepsTheIdentity() {
        Start run = start(SyncPolicy.ALWAYS);
        history.play(BATCHES, run);
        run.snapshot(history.state());
        run.directory.close(false);
        assertThat(nextId()).isEqualTo(run.directory.id());
    }

    @Test
    void damageBeginsANewHistory() throws Exception {
        DirectoryId id = run(SyncPolicy.ALWAYS, true);
        shell("printf damage | dd of=$(ls a/*.log) bs=1 seek=200 conv=notrunc");
        assertHasNewHistory(id);
    }

    @Test
    void aMissingLogBeginsANewHistory() throws Exception {
        DirectoryId id = run(SyncPolicy.ALWAYS, true);
        nextId();
        shell("rm a/0000000001-*");
        assertHasNewHistory(id);
    }

    @ParameterizedTest
    @CsvSource({
        "rm a/0000000002-*.log, true",
        "rm a/0000000002-*.log, false",
        "rm a/*.log, true",
        "truncate -s 200 a/0000000002-*.log, true",
        "truncate -s 200 a/0000000002-*.log, false",
        "truncate -s 0 a/0000000002-*.log, true"
    })
    void theLossOfTheNewestLogIsReportedOnceAndEndsTheIdentity(String loss, boolean stops) throws Exception {
        nextId();
        DirectoryId id = run(SyncPolicy.ALWAYS, stops);
        shell(loss);
        String log = root.resolve("a/0000000002-").toString();
        assertThat(DirectoryReport.read(root.resolve("a")).problems())
                .singleElement()
                .asString()
                .startsWith(log);

        Start next = start(SyncPolicy.ALWAYS);
        assertThat(next.reports).singleElement().asString().contains(log);
        assertThat(next.directory.damagedFiles()).singleElement().asString().startsWith(log);
        assertThat(next.directory.id().history()).isNotEqualTo(id.history());
        next.snapshot(next.stores);
        next.directory.close(true);

        shell("rm -f a/*.damaged");
        assertNothingIsReported();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDeletedLogIsReportedAlthoughNoWriteToItWasSynced(boolean followsSnapshot) throws Exception {
        Start run = start(SyncPolicy.NEVER);
        if (followsSnapshot) {
            run.snapshot(history.state());
        }
        history.write("s", 1, "a", "1").appendTo(run);
        run.directory.close(false);
        shell("rm $(ls a/*.log | tail -1)");

        assertThat(DirectoryReport.read(root.resolve("a")).problems())
                .singleElement()
                .asString()
                .endsWith(".log is missing");
    }

    @Test
    void theLossOfAnUnsyncedTailIsNotReportedEvenAfterAStartThatCouldNotMoveIt() throws Exception {
        Start run = start(SyncPolicy.EVERY_SECOND);
        history.play(BATCHES, run);
        history.write("s", 1, "unsynced", "1").appendTo(run);
        run.directory.close(false);
        start(fullDisk(), SyncPolicy.EVERY_SECOND).directory.close(false);
        shell("truncate -s -1 a/*.log");

        assertNothingIsReported();
    }

    @Test
    void aCompactionByAReleaseWithoutIdentitiesIsNotReported() throws Exception {
        run(SyncPolicy.ALWAYS, true);
        MemoryDisk older = copyToMemory();
        Start rollback = start(older, SyncPolicy.ALWAYS);
        rollback.snapshot(rollback.stores);
        rollback.snapshot(rollback.stores);
        shell("rm a/*.log");
        for (String name : older.list()) {
            Files.write(root.resolve("a").resolve(name), older.get(name));
        }

        assertNothingIsReported();
    }

    private void assertNothingIsReported() {
        assertThat(DirectoryReport.read(root.resolve("a")).problems()).isEmpty();
        Start next = start(SyncPolicy.ALWAYS);
        next.directory.close(true);
        assertThat(next.reports).isEmpty();
        assertThat(next.directory.damagedFiles()).isEmpty();
    }

    private MemoryDisk copyToMemory() throws IOException {
        MemoryDisk copy = new MemoryDisk();
        for (String name : new FileDisk(root.resolve("a")).list()) {
            if (FileName.parse(name) != null) {
                copy.put(name, Files.readAllBytes(root.resolve("a").resolve(name)));
            }
        }
        return copy;
    }

    private Disk fullDisk() {
        InterceptedDisk full = new InterceptedDisk(root.resolve("a"));
        full.intercept((operation, file) -> {
            if (operation == InterceptedDisk.Operation.APPEND) {
                throw new IOException("No space left on device");
            }
        });
        return full;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMoveAndAnFsGroupKeepTheIdentity(boolean stops) throws Exception {
        shell("mkdir a; chmod 2770 a");
        DirectoryId id = run(SyncPolicy.ALWAYS, stops);
        shell("chgrp -R $(id -g) a; chmod -R ug+rw a; mv a b; ln -s b a");
        assertThat(nextId()).isEqualTo(id);
    }

    static Stream<Arguments> restores() {
        return Stream.of(
                        "rm -r a; mv backup a",
                        "rm -r a; cp -a backup a",
                        "rm a/*; cp -a backup/. a",
                        "rm a/*; cp backup/*.log a",
                        "cp -a backup/. a",
                        "cp backup/* a",
                        "cp -a backup/*.log a",
                        "tar -C backup -cf - . | tar -C a -xf -",
                        "tar -C backup -cf - . | tar -C a -xf -; chmod -R ug+rw a",
                        "tar -C backup --format=posix -cf - . | tar -C a -xf -",
                        "tar -C backup --exclude='grapevine.*' -cf - . | tar -C a -xf -",
                        "rm a/grapevine.id")
                .flatMap(restore -> Stream.of(Arguments.of(restore, true), Arguments.of(restore, false)));
    }

    @ParameterizedTest
    @MethodSource("restores")
    void aRestoredBackupOfTheLastRunIsANewDirectory(String restore, boolean stops) throws Exception {
        Start run = start(SyncPolicy.ALWAYS);
        history.play(BATCHES.subList(0, 3), run);
        shell("cp -a a backup; sleep 0.02"); // the file system's clock advances in ticks
        history.play(BATCHES.subList(3, 7), run);
        run.directory.close(stops);
        shell(restore);
        assertIsNew(run.directory.id());
    }

    /**
     * Another process can take the free inodes that keep a copy from getting the original anchor's, so such a case is
     * started again. If the product left none free, every attempt would get it.
     */
    @ParameterizedTest
    @ValueSource(strings = {"cp -a backup/. a", "rm a/*; cp -a backup/. a", "rm -r a; cp -a backup a"})
    void aRestoredBackupOfAStoppedRunIsANewDirectory(String restore) throws Exception {
        DirectoryId id;
        Object original;
        int attempts = 10;
        do {
            shell("rm -rf a backup");
            id = nextId();
            original = anchorInode();
            shell("cp -a a backup");
            nextId();
            shell(restore + "; chmod -R ug+rw a");
        } while (--attempts > 0 && original.equals(anchorInode()));
        assertIsNew(id);
    }

    @Test
    void aDirectoryThatAReleaseWithoutIdentitiesHasUsedIsNew() throws IOException {
        DirectoryId id = run(SyncPolicy.ALWAYS, true);
        MemoryDisk older = copyToMemory();
        start(older, SyncPolicy.ALWAYS);
        String log = older.named(".log").get(1);
        Files.write(root.resolve("a").resolve(log), older.get(log));
        assertIsNew(id);
    }

    @Test
    void aRunOnAFullDiskKeepsTheDirectoryAndItsEpochIsNotTakenAgain() {
        DirectoryId id = run(SyncPolicy.ALWAYS, true);
        Disk full = fullDisk();
        long epoch = 0;
        for (int i = 0; i < 2; i++) { // with equal clocks, and no log that could tell the runs apart
            StateDirectory run = new Start(full, Start.CLUSTER, SyncPolicy.EVERY_SECOND, Start.SELF, 1).directory;
            run.close(false);
            assertThat(run.startFailure()).hasMessageContaining("No space left on device");
            assertThat(run.self().epoch()).isGreaterThan(epoch);
            epoch = run.self().epoch();
        }
        assertHasNewHistory(id);
    }

    @Test
    void aDiskThatKeepsNoIdentityIsNewAtEveryStart() {
        MemoryDisk disk = new MemoryDisk();
        StateDirectory first = start(disk, SyncPolicy.ALWAYS).directory;
        first.close(true);
        assertThat(start(disk, SyncPolicy.ALWAYS).directory.id().directory())
                .isNotEqualTo(first.id().directory());
    }
}
