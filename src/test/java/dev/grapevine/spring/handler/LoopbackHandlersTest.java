package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.test.GrapevineCluster;
import dev.grapevine.test.LoopbackCluster;
import org.junit.jupiter.api.Tag;
import org.springframework.beans.factory.annotation.Autowired;

@GrapevineCluster(members = 2)
@Tag("real-time")
class LoopbackHandlersTest extends HandlerContract {

    @Autowired
    LoopbackCluster cluster;

    @Override
    Grapevine caller() {
        return cluster.node(1);
    }

    @Override
    void settle() {
        // real time passes by itself
    }
}
