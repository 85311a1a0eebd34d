package dev.grapevine.bench;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import java.util.List;

/** Members of Hazelcast on loopback: TCP/IP join, nothing that calls home. */
final class Hazelcasts {

    private Hazelcasts() {}

    static Config configured(Config base, Placement placement, int member) {
        Config config = base.setClusterName("bench")
                .setInstanceName("member-" + member)
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.shutdownhook.enabled", "false")
                .setProperty("hazelcast.wait.seconds.before.join", "0")
                .setProperty("hazelcast.socket.bind.any", "false");
        config.getJetConfig().setEnabled(false);
        config.getNetworkConfig()
                .setPort(placement.port(member))
                .setPortAutoIncrement(false)
                .getInterfaces()
                .setEnabled(true)
                .setInterfaces(List.of(Placement.HOST));
        JoinConfig join = config.getNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(List.of(placement.all("%s:%d")));
        return config;
    }
}
