package dev.grapevine.simulation;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects replicated map entries that reappear after their removal, or that were never written.
 *
 * <p>A value that a member has seen and then removed or overwritten must not reappear on that member, and must be
 * absent everywhere after convergence. Write each value only once per run, so that it identifies its write.
 */
final class EntryResurrectionChecker {

    private final Set<String> written = new HashSet<>();
    private final Map<String, Set<String>> supersededAt = new HashMap<>();
    private final Consumer<String> violations;

    /**
     * Creates a checker.
     *
     * @param violations receives a description of each violation
     */
    EntryResurrectionChecker(Consumer<String> violations) {
        this.violations = violations;
    }

    /**
     * Records that a member is about to write or remove a key.
     *
     * @param writer identifies one epoch of the writer
     * @param store the store
     * @param key the key
     * @param value the new value, or null for a removal
     * @param visible the value that the writer sees beforehand, or null
     * @return a callback to run once the writer has applied the write; do not run it if the writer died first
     */
    Runnable writes(String writer, String store, String key, @Nullable String value, @Nullable String visible) {
        if (value != null && !written.add(name(store, key, value))) {
            throw new IllegalArgumentException(
                    "The value '" + value + "' was already written: values must be unique within a run");
        }
        if (visible == null) {
            return () -> {};
        }
        String name = name(store, key, visible);
        return () -> {
            supersededAt.computeIfAbsent(writer, life -> new HashSet<>()).add(name);
        };
    }

    /**
     * Checks the value that a member reads for a key.
     *
     * @param observer identifies one epoch of the observer
     * @param store the store
     * @param key the key
     * @param value the value, or null if the key is absent
     */
    void sees(String observer, String store, String key, @Nullable String value) {
        if (value == null) {
            return;
        }
        String name = name(store, key, value);
        if (!written.contains(name)) {
            violations.accept(observer + " sees " + name + ", which was never written");
        } else if (supersededAt.getOrDefault(observer, Set.of()).contains(name)) {
            violations.accept(observer + " sees " + name + " again, which it had removed or overwritten itself");
        }
    }

    /**
     * Checks a value that a change stream emitted to a member. The value may already have been superseded.
     *
     * @param observer identifies one epoch of the observer
     * @param store the store
     * @param key the key
     * @param value the emitted value, or null for a removal
     */
    void told(String observer, String store, String key, @Nullable String value) {
        if (value != null && !written.contains(name(store, key, value))) {
            violations.accept(observer + " received " + name(store, key, value) + ", which was never written");
        }
    }

    /**
     * Checks the value that all members have for a key after convergence.
     *
     * @param store the store
     * @param key the key
     * @param value the value
     * @param running the writers that are still running; the writes of others may have been lost with them
     */
    void converged(String store, String key, String value, Collection<String> running) {
        String name = name(store, key, value);
        for (String writer : running) {
            if (supersededAt.getOrDefault(writer, Set.of()).contains(name)) {
                violations.accept(
                        "After convergence there is " + name + ", which " + writer + " had removed or overwritten");
            }
        }
    }

    private static String name(String store, String key, String value) {
        return store + "[" + key + "]=" + value;
    }
}
