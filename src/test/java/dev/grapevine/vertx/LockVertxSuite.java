package dev.grapevine.vertx;

import dev.grapevine.replicated.Replicas;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.shareddata.ClusteredAsynchronousLockTest;
import org.junit.Test;

/** Vert.x's own suite, unchanged, with Grapevine as its cluster manager. */
public class LockVertxSuite extends ClusteredAsynchronousLockTest {

    private final SuiteCluster cluster = new SuiteCluster();

    @Override
    protected ClusterManager getClusterManager() {
        return cluster.newManager().enableLocks(Replicas.all());
    }

    /** Vert.x ignores this test and the next unless a cluster manager opts in. */
    @Test
    @Override
    public void testLockReleasedForClosedNode() throws Exception {
        super.testLockReleasedForClosedNode();
    }

    @Test
    @Override
    public void testLockReleasedForKilledNode() throws Exception {
        super.testLockReleasedForKilledNode();
    }
}
