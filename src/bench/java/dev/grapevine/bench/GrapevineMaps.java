package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import reactor.core.publisher.Flux;

/** Grapevine with its defaults. */
final class GrapevineMaps implements Maps {

    private final List<Grapevine> nodes = new ArrayList<>();
    private final List<ReplicatedMap<String, String>> maps;

    GrapevineMaps(Placement placement) {
        placement
                .here()
                .forEach(member -> nodes.add(Grapevine.builder("bench")
                        .bind(placement.address(member))
                        .seeds(placement.address(0))
                        .build()
                        .start()
                        .block(Fanout.PATIENCE)));
        nodes.forEach(node -> node.views()
                .takeUntil(view -> view.size() == placement.members())
                .blockLast(Fanout.PATIENCE));
        maps = nodes.stream().map(node -> node.map("load", Codecs.utf8())).toList();
    }

    @Override
    public void put(int member, List<Map.Entry<String, String>> entries) {
        ReplicatedMap<String, String> map = maps.get(member);
        Flux.fromIterable(entries)
                .flatMap(entry -> map.put(entry.getKey(), entry.getValue()))
                .blockLast(Fanout.PATIENCE);
    }

    @Override
    public String get(int member, String key) {
        return maps.get(member).get(key);
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.stop().block(Fanout.PATIENCE));
    }
}
