package dev.grapevine.samples.shop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.stereotype.Service;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Reads and changes prices. Files shared by all instances stand in for a slow database, and each instance caches the
 * prices it has read.
 */
@Service
class Prices {

    /**
     * A price loaded from the files.
     *
     * @param cents the price
     * @param readAt the {@link System#nanoTime()} at which it was loaded
     */
    record Price(int cents, long readAt) {}

    private static final Duration BUSY = Duration.ofMillis(300);

    private final Path folder = Path.of("target", "prices");

    @Cacheable(cacheNames = "prices", sync = true)
    public Mono<Price> find(Item item) {
        return Mono.fromCallable(() -> read(folder.resolve(item.name()), item.initialCents))
                .subscribeOn(Schedulers.boundedElastic())
                .delaySubscription(BUSY)
                .map(cents -> new Price(cents, System.nanoTime()));
    }

    /** Changes a price. With {@code grapevine.caches=prices}, the old price is evicted on all instances. */
    @CacheEvict(cacheNames = "prices", key = "#item")
    public Mono<Void> change(Item item, int cents) {
        return Mono.fromCallable(() -> write(folder.resolve(item.name()), cents))
                .subscribeOn(Schedulers.boundedElastic())
                .then();
    }

    private static int read(Path file, int otherwise) throws IOException {
        return Files.exists(file) ? Integer.parseInt(Files.readString(file)) : otherwise;
    }

    /** Replaces the file atomically, so that readers never see a partial write. */
    private static Path write(Path file, int cents) throws IOException {
        Files.createDirectories(file.getParent());
        Path written = Files.createTempFile(file.getParent(), "new", null);
        Files.writeString(written, Integer.toString(cents));
        return Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
