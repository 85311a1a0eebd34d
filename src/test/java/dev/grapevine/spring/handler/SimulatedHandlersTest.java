package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.test.GrapevineCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.springframework.beans.factory.annotation.Autowired;

@GrapevineCluster(members = 2, simulated = true)
@Tag("real-time")
class SimulatedHandlersTest extends HandlerContract {

    @Autowired
    SimulatedCluster cluster;

    @Override
    Grapevine caller() {
        return cluster.node(1);
    }

    @Override
    void settle() {
        cluster.advance(Duration.ofSeconds(1));
    }
}
