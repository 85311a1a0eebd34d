package dev.grapevine.protocol.frame;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Values by {@linkplain StreamName stream name}, in insertion order, which can be selected by pattern. A pattern is
 * tried only on the names that have its rarest token in the same position. Unlike a trie, this inverted index also
 * serves patterns that start with a wildcard. It is built for the first pattern. Not thread-safe.
 *
 * @param <V> the type of the values
 * @hidden
 */
public final class StreamIndex<V> {

    /** Follows the last token of a name, so that names are also indexed by their length. */
    private static final String END = ".";

    private record Token(int position, String text) {}

    private final Map<String, V> values = new LinkedHashMap<>();
    private final Map<Token, Set<String>> names = new HashMap<>();
    private boolean isIndexed;

    public @Nullable V get(String stream) {
        return values.get(stream);
    }

    public boolean containsKey(String stream) {
        return values.containsKey(stream);
    }

    public int size() {
        return values.size();
    }

    /** Returns a read-only view of the values. */
    public Collection<V> values() {
        return Collections.unmodifiableCollection(values.values());
    }

    public void put(String stream, V value) {
        if (values.put(stream, value) == null && isIndexed) {
            index(stream);
        }
    }

    public V computeIfAbsent(String stream, Supplier<V> factory) {
        V value = values.get(stream);
        if (value == null) {
            value = factory.get();
            put(stream, value);
        }
        return value;
    }

    public void clear() {
        values.clear();
        names.clear();
    }

    public @Nullable V remove(String stream) {
        V removed = values.remove(stream);
        if (removed != null && isIndexed) {
            for (Token token : tokens(stream)) {
                names.computeIfPresent(token, (key, all) -> all.remove(stream) && all.isEmpty() ? null : all);
            }
        }
        return removed;
    }

    /** Returns the values of both priorities for the topic of a stream, or for the topics that match a pattern. */
    public List<V> select(String name) {
        List<String> streams =
                StreamName.isPattern(name) ? matching(name) : StreamName.priorities(StreamName.topic(name));
        return streams.stream().map(values::get).filter(Objects::nonNull).toList();
    }

    /** Returns the names of the streams, of either priority, that a pattern matches. */
    public List<String> matching(String pattern) {
        return candidates(pattern).stream()
                .filter(stream -> StreamName.matches(pattern, stream))
                .toList();
    }

    /** Returns the names on which a pattern must be tried. */
    Set<String> candidates(String pattern) {
        if (!isIndexed) {
            isIndexed = true;
            values.keySet().forEach(this::index);
        }
        Set<String> fewest = values.keySet();
        for (Token token : tokens(pattern)) {
            if (token.text.equals(PatternSyntax.REST)) {
                break;
            } else if (!token.text.equals(PatternSyntax.ONE)) {
                Set<String> sharing = names.getOrDefault(token, Set.of());
                fewest = sharing.size() < fewest.size() ? sharing : fewest;
            }
        }
        return fewest;
    }

    private void index(String stream) {
        for (Token token : tokens(stream)) {
            // Most tokens, such as the id of a user, occur in few names.
            names.computeIfAbsent(token, absent -> new LinkedHashSet<>(2)).add(stream);
        }
    }

    private static List<Token> tokens(String name) {
        List<Token> tokens = new ArrayList<>();
        for (String text : PatternSyntax.tokens(StreamName.topic(name))) {
            tokens.add(new Token(tokens.size(), text));
        }
        tokens.add(new Token(tokens.size(), END));
        return tokens;
    }
}
