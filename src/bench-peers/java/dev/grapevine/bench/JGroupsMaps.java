package dev.grapevine.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jgroups.JChannel;
import org.jgroups.blocks.ReplicatedHashMap;

/** JGroups' {@code ReplicatedHashMap} with its defaults, which do not wait for the others, over the channel of {@link JGroupsFanout}. */
final class JGroupsMaps implements Maps {

    private final List<ReplicatedHashMap<String, String>> maps = new ArrayList<>();

    JGroupsMaps(Placement placement) throws Exception {
        for (int member : placement.here().toArray()) {
            JChannel channel = JGroupsFanout.channel(placement, member);
            ReplicatedHashMap<String, String> map = new ReplicatedHashMap<>(channel);
            channel.connect("bench");
            map.start(Fanout.PATIENCE.toMillis());
            maps.add(map);
        }
        while (maps.get(0).getChannel().getView().size() < placement.members()) {
            Thread.onSpinWait();
        }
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
        maps.forEach(map -> map.getChannel().close());
    }
}
