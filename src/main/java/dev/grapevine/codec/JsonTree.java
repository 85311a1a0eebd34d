package dev.grapevine.codec;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/** The JSON of a value as a tree that knows which Java object each of its objects and arrays was written from. */
@NullMarked
final class JsonTree {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private final JsonNode root;
    private final IdentityHashMap<JsonNode, Object> sources = new IdentityHashMap<>();

    JsonTree(JsonMapper mapper, ObjectWriter writer, Object value) {
        Map<JsonPointer, Object> places = new HashMap<>();
        byte[] json = SourceTracer.write(
                writer,
                value,
                (source, out) -> places.put(out.streamWriteContext().pathAsPointer(), source));
        this.root = parse(mapper, json);
        places.forEach((place, source) -> sources.put(root.at(place), source));
    }

    static JsonNode parse(JsonMapper mapper, byte[] json) {
        try (JsonParser in = mapper.createParser(json)) {
            in.nextToken();
            return read(in);
        }
    }

    /** Reads the current value. Numbers stay text, because no Java type keeps both every digit and a negative zero. */
    static JsonNode read(JsonParser in) {
        if (in.hasToken(JsonToken.START_OBJECT)) {
            ObjectNode object = NODES.objectNode();
            for (String name = in.nextName(); name != null; name = in.nextName()) {
                in.nextToken();
                object.set(name, read(in));
            }
            return object;
        } else if (in.hasToken(JsonToken.START_ARRAY)) {
            ArrayNode array = NODES.arrayNode();
            while (in.nextToken() != JsonToken.END_ARRAY) {
                array.add(read(in));
            }
            return array;
        }
        String text = in.getString();
        return in.hasToken(JsonToken.VALUE_STRING) ? NODES.stringNode(text) : NODES.rawValueNode(new RawValue(text));
    }

    /** Returns whether two trees are equal in the properties that both have. */
    static boolean agrees(JsonNode one, JsonNode other) {
        if (one.isArray() && other.isArray() && one.size() == other.size()) {
            return IntStream.range(0, one.size()).allMatch(index -> agrees(one.get(index), other.get(index)));
        } else if (one.isObject() && other.isObject()) {
            return one.propertyNames().stream()
                    .filter(other::has)
                    .allMatch(name -> agrees(one.get(name), other.get(name)));
        }
        return one.equals(other);
    }

    JsonNode root() {
        return root;
    }

    @Nullable Object source(JsonNode node) {
        return sources.get(node);
    }

    /** Returns an object that equals that of any node with the same content, in whichever order its maps and sets are. */
    Object content(JsonNode node) {
        if (node.isObject()) {
            return node.propertyStream()
                    .collect(Collectors.toMap(Map.Entry::getKey, entry -> content(entry.getValue())));
        }
        return node.isArray() ? elements(node, source(node) instanceof Set, this::content) : node;
    }

    /** Like {@link #content}, but ignores the order only of sets that have none. */
    Object orderedContent(JsonNode node) {
        if (node.isObject()) {
            return node.propertyStream()
                    .map(entry -> Map.entry(entry.getKey(), orderedContent(entry.getValue())))
                    .toList();
        }
        boolean isUnordered =
                source(node) instanceof Set<?> set && !set.spliterator().hasCharacteristics(Spliterator.ORDERED);
        return node.isArray() ? elements(node, isUnordered, this::orderedContent) : node;
    }

    private static Object elements(JsonNode array, boolean isUnordered, Function<JsonNode, Object> content) {
        List<Object> elements = new ArrayList<>();
        array.forEach(element -> elements.add(content.apply(element)));
        return isUnordered
                ? elements.stream().collect(Collectors.groupingBy(Function.identity(), Collectors.counting()))
                : elements;
    }
}
