package dev.grapevine.vertx;

import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.ClusteredEventBusWithSSLTest;

/** Vert.x's own suite, unchanged, with Grapevine as its cluster manager. */
public class SslEventBusVertxSuite extends ClusteredEventBusWithSSLTest {

    private final SuiteCluster cluster = new SuiteCluster();

    @Override
    protected ClusterManager getClusterManager() {
        return cluster.newManager();
    }
}
