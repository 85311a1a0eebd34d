package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.test.GrapevineCluster;
import dev.grapevine.test.LoopbackCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** A test that asks for storage, as in docs/spring/boot.md#storage-in-tests. */
@Tag("ci")
@Tag("real-time")
class StoredApplicationTest {

    @TempDir
    static Path directory;

    @Test
    void theOtherMembersGetTemporaryDirectoriesAndTheApplicationCanReopenItsOwn() {
        for (int run = 0; run < 2; run++) {
            List<StorageStatus> members = startAndClose();

            assertThat(members).extracting(StorageStatus::sync).containsOnly(SyncPolicy.ALWAYS);
            assertThat(members)
                    .extracting(StorageStatus::location)
                    .doesNotHaveDuplicates()
                    .startsWith(directory.toString());
            assertThat(members)
                    .filteredOn(member -> Files.exists(Path.of(member.location())))
                    .containsExactly(members.get(0));
        }
    }

    private static List<StorageStatus> startAndClose() {
        TestContext test = new TestContextManager(Stored.class).getTestContext();
        try {
            LoopbackCluster cluster = test.getApplicationContext().getBean(LoopbackCluster.class);
            return IntStream.range(0, cluster.size())
                    .mapToObj(index -> cluster.node(index).currentStorage().orElseThrow())
                    .toList();
        } finally {
            test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
        }
    }

    @SpringBootTest(
            classes = ApplicationTestsTest.App.class,
            properties = {"spring.application.name=orders", "grapevine.storage.sync=always"})
    @GrapevineCluster(members = 3)
    static class Stored {

        @DynamicPropertySource
        static void storage(DynamicPropertyRegistry properties) {
            properties.add("grapevine.storage.path", directory::toString);
        }
    }
}
