package dev.grapevine.codec;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Carries the unknown fields of a stored value over to its successor.
 *
 * @param before the stored value as this version writes it
 * @param after its successor
 */
@NullMarked
record UnknownFieldMerger(UnknownFields unknown, JsonTree before, JsonTree after) {

    JsonNode merge() {
        return merge(before.root(), after.root());
    }

    private JsonNode merge(JsonNode old, JsonNode next) {
        if (old.isObject() && next.isObject()) {
            return Objects.equals(kind(before.source(old)), kind(after.source(next))) ? object(old, next) : next;
        } else if (!old.isArray() || !next.isArray()) {
            return next;
        }
        ArrayNode merged = JsonNodeFactory.instance.arrayNode();
        boolean isTypeWrapper = old.size() == 2
                && next.size() == 2
                && old.get(0).isString()
                && old.get(0).equals(next.get(0));
        return isTypeWrapper && before.source(old) == null
                ? merged.add(next.get(0)).add(merge(old.get(1), next.get(1)))
                : merged.addAll(elements(old, next));
    }

    private static @Nullable Class<?> kind(@Nullable Object source) {
        return source == null ? null : source instanceof Map ? Map.class : source.getClass();
    }

    /**
     * Of a field and its alias, a reader takes the later one. So defaults that were not stored come first, then what is
     * stored and unchanged, and last what this version has changed. A map has no unknown fields, and keeps its order.
     */
    private JsonNode object(JsonNode old, JsonNode next) {
        ObjectNode known = JsonNodeFactory.instance.objectNode();
        next.forEachEntry((name, value) -> known.set(name, merge(old.path(name), value)));
        UnknownFields.Stored stored = unknown.of(before.source(old));
        if (stored == null) {
            return known;
        }
        ObjectNode merged = JsonNodeFactory.instance.objectNode();
        known.forEachEntry((name, value) -> {
            if (!stored.object().has(name) && isUnchanged(old, next, name)) {
                merged.set(name, value);
            }
        });
        stored.object().forEachEntry((name, value) -> {
            if (known.has(name) && isUnchanged(old, next, name)) {
                merged.set(name, known.get(name));
            } else if (stored.unknown().contains(name) && !old.has(name) && !known.has(name)) {
                merged.set(name, value);
            }
        });
        return merged.setAll(known);
    }

    private boolean isUnchanged(JsonNode old, JsonNode next, String name) {
        return old.path(name).equals(next.path(name))
                || before.content(old.path(name)).equals(after.content(next.path(name)));
    }

    /** Pairs the elements whose known fields are equal. */
    private List<JsonNode> elements(JsonNode old, JsonNode next) {
        if (old.equals(next)) { // the usual case, which needs no index
            return IntStream.range(0, old.size())
                    .mapToObj(index -> merge(old.get(index), next.get(index)))
                    .toList();
        }
        Map<Object, Deque<JsonNode>> candidates = old.valueStream()
                .collect(
                        Collectors.groupingBy(before::content, HashMap::new, Collectors.toCollection(ArrayDeque::new)));
        List<Object> contents = next.valueStream().map(after::content).toList();
        contents.stream()
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()))
                .forEach((content, count) -> candidates.computeIfPresent(
                        content, (same, twins) -> count < twins.size() && differ(twins) ? null : twins));
        ArrayNode merged = JsonNodeFactory.instance.arrayNode();
        for (int index = 0; index < next.size(); index++) {
            Deque<JsonNode> twins = candidates.get(contents.get(index));
            merged.add(twins == null || twins.isEmpty() ? next.get(index) : merge(twins.remove(), next.get(index)));
        }
        return List.copyOf(merged.values());
    }

    /** If such elements differ, only their position could tell which of them the caller has removed. */
    private boolean differ(Deque<JsonNode> twins) {
        UnknownFieldMerger restorer = new UnknownFieldMerger(unknown, before, before);
        return twins.stream().map(twin -> restorer.merge(twin, twin)).distinct().count() > 1;
    }
}
