package dev.grapevine.protocol.frame;

import dev.grapevine.internal.Trait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A set of {@linkplain StreamName#pattern pattern stream names} as a trie of their tokens, so that a lookup does not
 * depend on the number of patterns. Not thread-safe.
 *
 * @hidden
 */
public final class PatternIndex {

    private final Node normal = new Node();
    private final Node critical = new Node();

    /** Adds a stream name if it is that of a pattern. */
    public void add(String name) {
        if (StreamName.isPattern(name)) {
            Node node = root(name);
            for (String token : PatternSyntax.tokens(StreamName.topic(name))) {
                node = node.children.computeIfAbsent(token, absent -> new Node());
            }
            node.name = name;
        }
    }

    public void remove(String name) {
        if (StreamName.isPattern(name)) {
            root(name).remove(PatternSyntax.tokens(StreamName.topic(name)), 0);
        }
    }

    public boolean isEmpty() {
        return normal.isEmpty() && critical.isEmpty();
    }

    /** Returns the names of the patterns that match the topic of a stream and have its priority. */
    public List<String> matching(String stream) {
        if (isEmpty() || StreamName.isPattern(stream)) {
            return List.of();
        }
        String topic = StreamName.topic(stream);
        List<String> found = new ArrayList<>();
        if (!Trait.HIDDEN_FROM_PATTERNS.appliesToTopic(topic)) {
            root(stream).collect(PatternSyntax.tokens(topic), 0, found);
        }
        return found;
    }

    private Node root(String stream) {
        return StreamName.isCritical(stream) ? critical : normal;
    }

    private static final class Node {

        private final Map<String, Node> children = new HashMap<>();
        private @Nullable String name;

        boolean isEmpty() {
            return name == null && children.isEmpty();
        }

        void remove(String[] tokens, int at) {
            if (at == tokens.length) {
                name = null;
                return;
            }
            children.computeIfPresent(tokens[at], (token, child) -> {
                child.remove(tokens, at + 1);
                return child.isEmpty() ? null : child;
            });
        }

        void collect(String[] tokens, int at, List<String> found) {
            if (at == tokens.length) {
                if (name != null) {
                    found.add(name);
                }
                return;
            }
            descend(PatternSyntax.REST, tokens, tokens.length, found);
            descend(PatternSyntax.ONE, tokens, at + 1, found);
            // A topic may itself have a wildcard character as a token.
            if (!tokens[at].equals(PatternSyntax.ONE) && !tokens[at].equals(PatternSyntax.REST)) {
                descend(tokens[at], tokens, at + 1, found);
            }
        }

        private void descend(String token, String[] tokens, int next, List<String> found) {
            Node child = children.get(token);
            if (child != null) {
                child.collect(tokens, next, found);
            }
        }
    }
}
