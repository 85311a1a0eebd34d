package dev.grapevine.bench;

import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.cache.GrapevineCacheAutoConfiguration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** One Spring application of a {@link CachePeersBenchmark}. */
@NullMarked
@EnableCaching
@Import(CacheHost.Prices.class)
@ImportAutoConfiguration({
    AopAutoConfiguration.class,
    GrapevineAutoConfiguration.class,
    GrapevineCacheAutoConfiguration.class
})
public class CacheHost {

    private static final int HITS = 1_000;

    enum Kind {
        GRAPEVINE,
        GRAPEVINE_WITHOUT_WAIT,
        REDIS,
        REDIS_WITH_IMMEDIATE_WRITES;

        boolean isRedis() {
            return this == REDIS || this == REDIS_WITH_IMMEDIATE_WRITES;
        }
    }

    static class Prices {
        @Cacheable(cacheNames = "prices", key = "#item")
        public String find(String item, String stored) {
            return stored;
        }

        @CacheEvict("prices")
        public String change(String item) {
            return item;
        }

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public String clear() {
            return "cleared";
        }
    }

    /**
     * Hosts the application.
     *
     * @param args the kind, the ports, and the index of the member
     * @throws Exception if the application cannot be started
     */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        Kind kind = Kind.valueOf(args[0]);
        int index = Integer.parseInt(args[2]);
        Placement placement = Placement.of(args[1], index, index);
        CacheManager caches = kind.isRedis() ? redis(kind, placement) : new CaffeineCacheManager();
        Prices prices = new SpringApplicationBuilder(CacheHost.class)
                .web(WebApplicationType.NONE)
                .initializers(
                        (GenericApplicationContext context) -> context.registerBean(CacheManager.class, () -> caches))
                .properties(
                        "logging.level.root=warn",
                        "grapevine.enabled=" + !kind.isRedis(),
                        "grapevine.cluster=prices",
                        "grapevine.caches=prices",
                        "grapevine.bind=" + placement.address(index),
                        "grapevine.seeds=" + placement.address(0))
                .properties(
                        kind == Kind.GRAPEVINE_WITHOUT_WAIT
                                ? new String[] {"grapevine.eviction-wait=0"}
                                : new String[0])
                .run()
                .getBean(Prices.class);
        Host.serve(command -> switch (command[0]) {
            case "find" -> prices.find(command[1], command[2]);
            case "change" -> prices.change(command[1]);
            case "clear" -> prices.clear();
            case "time" -> time(prices, Long.parseLong(command[1]));
            default -> throw new IllegalArgumentException(command[0]);
        });
    }

    private static CacheManager redis(Kind kind, Placement placement) throws Exception {
        RedisFanout.startServer(placement);
        LettuceConnectionFactory connections = new LettuceConnectionFactory(Placement.HOST, placement.port(0));
        connections.afterPropertiesSet();
        return kind == Kind.REDIS
                ? RedisCacheManager.create(connections)
                : RedisCacheManager.builder(RedisCacheWriter.create(connections, writer -> writer.immediateWrites()))
                        .build();
    }

    /** The p50 and p99 of an eviction and the p50 of a hit, in µs. Each eviction follows a load. */
    private static String time(Prices prices, long millis) {
        Samples evictions = new Samples();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (System.nanoTime() < deadline) {
            prices.find("tea", "1");
            evictions.add(micros(() -> prices.change("tea")));
        }
        Samples hits = new Samples();
        for (int i = 0; i < HITS; i++) {
            hits.add(micros(() -> prices.find("rice", "1")));
        }
        return evictions.median() + " " + evictions.quantile(0.99) + " " + hits.median();
    }

    private static double micros(Runnable call) {
        long start = System.nanoTime();
        call.run();
        return (System.nanoTime() - start) / 1e3;
    }
}
