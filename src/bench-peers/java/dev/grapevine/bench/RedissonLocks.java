package dev.grapevine.bench;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import reactor.core.publisher.Mono;

/** Redisson's {@link RLock} with default settings, on one Redis without persistence. Its watchdog renews the locks. */
final class RedissonLocks implements Locks {

    private final RedissonClient client;
    private final AtomicLong owners = new AtomicLong();

    RedissonLocks(Placement placement) throws IOException, InterruptedException {
        RedisFanout.startServer(placement);
        Config config = new Config();
        config.useSingleServer().setAddress("redis://" + placement.address(0));
        client = Redisson.create(config);
    }

    @Override
    public Mono<Void> run(String name, Mono<Void> work) {
        return Mono.defer(() -> {
            RLock lock = client.getLock(name);
            long owner = owners.incrementAndGet(); // by default the thread, whose other calls would re-enter the lock
            return Mono.fromCompletionStage(lock.lockAsync(owner))
                    .then(work)
                    .then(Mono.fromCompletionStage(() -> lock.unlockAsync(owner))); // fails if the lock has expired
        });
    }
}
