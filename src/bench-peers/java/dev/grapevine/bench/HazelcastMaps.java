package dev.grapevine.bench;

import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.replicatedmap.ReplicatedMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Hazelcast's {@code ReplicatedMap} without statistics. Its calls wait for the owner of the key. */
final class HazelcastMaps implements Maps {

    private final List<HazelcastInstance> instances = new ArrayList<>();
    private final List<ReplicatedMap<String, String>> maps;

    HazelcastMaps(Placement placement) {
        placement.here().forEach(member -> {
            Config config = Hazelcasts.configured(new Config(), placement, member);
            config.getReplicatedMapConfig("load").setStatisticsEnabled(false);
            instances.add(Hazelcast.newHazelcastInstance(config));
        });
        while (instances.get(0).getCluster().getMembers().size() < placement.members()) {
            Thread.onSpinWait();
        }
        maps = instances.stream()
                .map(instance -> instance.<String, String>getReplicatedMap("load"))
                .toList();
    }

    @Override
    public void put(int member, List<Map.Entry<String, String>> entries) {
        entries.forEach(entry -> maps.get(member).put(entry.getKey(), entry.getValue()));
    }

    @Override
    public String get(int member, String key) {
        return maps.get(member).get(key);
    }

    @Override
    public void close() {
        instances.forEach(instance -> instance.getLifecycleService().terminate());
    }
}
