package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.MapEntry;
import java.util.Map;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** Feature flags in one replicated map. */
@Component
class Flags {

    /** The value stored under a flag's name. */
    record Flag(boolean enabled, String instance, long at) {}

    private final Grapevine grapevine;
    private final ReplicatedMap<String, Flag> map;
    private final BrowserStream<MapEntry<String, Flag>> changes;

    Flags(Grapevine grapevine, GrapevineJson json, BrowserStreams streams) {
        this.grapevine = grapevine;
        this.map = grapevine.map("flags", json.codec(Flag.class));
        this.changes = streams.of(map);
    }

    Mono<Void> set(String name, boolean enabled) {
        return Mono.defer(() -> map.put(name, new Flag(enabled, grapevine.self().name(), System.currentTimeMillis())));
    }

    Mono<Void> remove(String name) {
        return map.remove(name);
    }

    /** Returns the contents of the local replica. */
    Map<String, Flag> snapshot() {
        return map.snapshot();
    }

    /** Emits the current flags, then every change. */
    BrowserStream<MapEntry<String, Flag>> changes() {
        return changes;
    }
}
