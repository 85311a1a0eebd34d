package dev.grapevine.vertx;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsyncMapTest;

/** Vert.x's own suite, unchanged, with Grapevine as its cluster manager. */
public class AsyncMapVertxSuite extends ClusteredAsyncMapTest {

    private final SuiteCluster cluster = new SuiteCluster();

    @Override
    protected ClusterManager getClusterManager() {
        return cluster.newManager();
    }
}
