package dev.grapevine.spring.session;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Conditions that wait for a key to change. With a subscription for each, every write would visit them all. Thread-safe. */
final class KeyWatchers {

    private final Map<String, Set<Consumer<@Nullable SessionFamily>>> checks = new HashMap<>();
    private final Function<String, @Nullable SessionFamily> reader;

    KeyWatchers(Function<String, @Nullable SessionFamily> reader) {
        this.reader = reader;
    }

    /** Completes once the condition holds. Tests it on subscription, and after each change of the key. */
    Mono<Void> when(String key, Predicate<@Nullable SessionFamily> condition) {
        return Mono.create(sink -> {
            Consumer<@Nullable SessionFamily> check = family -> {
                if (condition.test(family)) {
                    sink.success();
                }
            };
            add(key, check);
            sink.onDispose(() -> remove(key, check));
            check.accept(reader.apply(key));
        });
    }

    void onChange(String key) {
        List<Consumer<@Nullable SessionFamily>> waiting = checksOf(key);
        if (!waiting.isEmpty()) {
            SessionFamily family = reader.apply(key);
            waiting.forEach(check -> check.accept(family));
        }
    }

    private synchronized List<Consumer<@Nullable SessionFamily>> checksOf(String key) {
        return List.copyOf(checks.getOrDefault(key, Set.of()));
    }

    private synchronized void add(String key, Consumer<@Nullable SessionFamily> check) {
        checks.computeIfAbsent(key, absent -> new LinkedHashSet<>()).add(check);
    }

    private synchronized void remove(String key, Consumer<@Nullable SessionFamily> check) {
        checks.computeIfPresent(key, (same, all) -> all.remove(check) && all.isEmpty() ? null : all);
    }
}
