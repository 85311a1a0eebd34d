package dev.grapevine.spring.restart;

import dev.grapevine.limit.BucketStore;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Forwards to the application's current node. */
@NullMarked
record RestartableBucketStore(NodeScoped<BucketStore> store) implements BucketStore {

    @Override
    public Mono<byte[]> execute(String key, byte[] command) {
        return store.get().execute(key, command);
    }

    @Override
    public Mono<byte[]> execute(String key, byte[] command, Duration timeout) {
        return store.get().execute(key, command, timeout);
    }
}
