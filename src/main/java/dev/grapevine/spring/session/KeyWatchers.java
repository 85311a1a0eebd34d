package dev.grapevine.spring.session;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** Conditions that wait for a key to change. With a subscription for each, every write would visit them all. Thread-safe. */
final class KeyWatchers {

    private final Map<String, List<Runnable>> checks = new ConcurrentHashMap<>();

    /** Completes once the condition holds. Tests it on subscription, and after each change of the key. */
    Mono<Void> when(String key, BooleanSupplier condition) {
        return Mono.create(sink -> {
            Runnable check = () -> {
                if (condition.getAsBoolean()) {
                    sink.success();
                }
            };
            checks.merge(key, List.of(check), (some, more) -> Stream.concat(some.stream(), more.stream())
                    .toList());
            sink.onDispose(() -> checks.computeIfPresent(
                    key,
                    (same, all) -> all.size() == 1
                            ? null
                            : all.stream().filter(other -> !other.equals(check)).toList()));
            check.run();
        });
    }

    void onChange(String key) {
        checks.getOrDefault(key, List.of()).forEach(Runnable::run);
    }
}
