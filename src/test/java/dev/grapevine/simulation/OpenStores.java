package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.replicated.Replicated;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** Keeps the stores of a node open. The garbage collector would otherwise close empty ones, which breaks replay. */
final class OpenStores {

    private final Grapevine node;
    private final Map<String, Replicated> byName = new LinkedHashMap<>();

    OpenStores(Grapevine node) {
        this.node = node;
    }

    @SuppressWarnings("unchecked") // a name has one type
    <T extends Replicated> T open(String name, Function<Grapevine, T> opener) {
        return (T) byName.computeIfAbsent(name, absent -> opener.apply(node));
    }

    Collection<Replicated> all() {
        return byName.values();
    }
}
