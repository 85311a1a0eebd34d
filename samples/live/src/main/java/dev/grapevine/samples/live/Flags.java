package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.spring.GrapevineJson;
import java.util.Map;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Feature flags in one replicated map. */
@Component
class Flags {

    /** The value stored under a flag's name. */
    record Flag(boolean enabled, String instance, long at) {}

    /** A change as sent to the page; {@code flag} is null for a removal. */
    record View(String name, Flag flag) {}

    private final Grapevine grapevine;
    private final ReplicatedMap<String, Flag> map;

    Flags(Grapevine grapevine, GrapevineJson json) {
        this.grapevine = grapevine;
        this.map = grapevine.map("flags", json.codec(Flag.class));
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
    Flux<View> changes() {
        return map.changes().map(Flags::view);
    }

    private static View view(MapChange<String, Flag> change) {
        return new View(change.key(), change.value());
    }
}
