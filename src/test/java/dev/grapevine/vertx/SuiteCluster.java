package dev.grapevine.vertx;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.test.LoopbackCluster;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The managers of one test. They have default settings, listen on loopback, and join through the earlier ones. */
final class SuiteCluster {

    private final String name = LoopbackCluster.newName();
    private final List<GrapevineClusterManager> managers = new CopyOnWriteArrayList<>();

    GrapevineBuilder builder() {
        List<String> seeds = managers.stream()
                .filter(ClusterManager::isActive)
                .map(manager -> manager.grapevine().self().address().toString())
                .toList();
        return Grapevine.builder(name).bind("127.0.0.1:0").seeds(seeds);
    }

    GrapevineClusterManager newManager() {
        return add(new GrapevineClusterManager(builder()));
    }

    GrapevineClusterManager add(GrapevineClusterManager manager) {
        managers.add(manager);
        return manager;
    }
}
