package dev.grapevine.bucket4j;

import dev.grapevine.test.LoopbackCluster;
import io.github.bucket4j.tck.AbstractDistributedBucketTest;
import io.github.bucket4j.tck.ProxyManagerSpec;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Bucket4j's own test kit, on three members. */
@NullMarked
@Tag("full")
@Tag("real-time")
class Bucket4jKitTest extends AbstractDistributedBucketTest {

    private static LoopbackCluster cluster;

    @BeforeAll
    static void start() {
        cluster = LoopbackCluster.start(3);
        GrapevineProxyManager.builder(cluster.node(1)).build();
        GrapevineProxyManager.builder(cluster.node(2)).build();
        specs = List.of(new ProxyManagerSpec<>(
                        "Grapevine",
                        () -> UUID.randomUUID().toString(),
                        () -> GrapevineProxyManager.builder(cluster.node(0)))
                .checkExpiration());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }
}
