package dev.grapevine.vertx;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.tracing.ClusteredEventBusTracerTest;

/** Vert.x's own suite, unchanged, with Grapevine as its cluster manager. */
public class TracerVertxSuite extends ClusteredEventBusTracerTest {

    private final SuiteCluster cluster = new SuiteCluster();

    @Override
    protected ClusterManager getClusterManager() {
        return cluster.newManager();
    }
}
