package dev.grapevine.bench;

import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.cache.GrapevineCacheAutoConfiguration;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.boot.MetadataSources;
import org.hibernate.boot.registry.StandardServiceRegistry;
import org.hibernate.boot.registry.StandardServiceRegistryBuilder;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.jspecify.annotations.NullMarked;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.hibernate.RedissonRegionFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;

/** One process of a {@link HibernateCacheBenchmark}. */
@NullMarked
final class HibernateHost {

    private static final int FINDS = 10;
    /** Cheaper than Hibernate's statistics, which would slow down the hits. */
    private static final AtomicLong STATEMENTS = new AtomicLong();

    enum Kind {
        GRAPEVINE,
        REDISSON,
        NO_CACHE
    }

    @Entity(name = "product")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Product {
        @Id
        long id;

        String name = "";
        long stock;
    }

    private HibernateHost() {}

    /** Takes the kind, the ports of the members, and this member's index. */
    public static void main(String[] args) throws Exception {
        Host.haltOnUncaughtException();
        Kind kind = Kind.valueOf(args[0]);
        int index = Integer.parseInt(args[2]);
        Map<String, Object> settings = settings(kind, Placement.of(args[1], index, index));
        SessionFactory sessions = new MetadataSources(new StandardServiceRegistryBuilder()
                        .applySettings(settings)
                        .build())
                .addAnnotatedClass(Product.class)
                .buildMetadata()
                .buildSessionFactory();
        long updated = FINDS + (long) List.of(Kind.values()).indexOf(kind); // a row for each system
        Host.serve(command -> switch (command[0]) {
            case "read" -> read(sessions, Integer.parseInt(command[1]));
            case "update" -> update(sessions, updated, Integer.parseInt(command[1]));
            case "stock" -> "" + sessions.fromSession(session -> session.find(Product.class, updated).stock);
            default -> throw new IllegalArgumentException(command[0]);
        });
    }

    private static Map<String, Object> settings(Kind kind, Placement placement) throws Exception {
        Map<String, Object> settings = new HashMap<>();
        settings.put("jakarta.persistence.jdbc.url", Arguments.passed("database", ""));
        settings.put("hibernate.cache.use_second_level_cache", "" + (kind != Kind.NO_CACHE));
        settings.put("hibernate.session_factory.statement_inspector", (StatementInspector) sql -> {
            STATEMENTS.incrementAndGet();
            return sql;
        });
        if (kind == Kind.GRAPEVINE) {
            grapevine(placement).customize(settings);
        } else if (kind == Kind.REDISSON) {
            RedisFanout.startServer(placement);
            settings.put("hibernate.cache.region.factory_class", redisson(placement));
        }
        return settings;
    }

    private static HibernatePropertiesCustomizer grapevine(Placement placement) throws ClassNotFoundException {
        // Listed, because the class path would also configure the peers.
        return new SpringApplicationBuilder(
                        GrapevineAutoConfiguration.class,
                        GrapevineCacheAutoConfiguration.class,
                        Class.forName("dev.grapevine.spring.hibernate.GrapevineHibernateAutoConfiguration"))
                .web(WebApplicationType.NONE)
                .properties(
                        "logging.level.root=warn",
                        "grapevine.hibernate.enabled=true",
                        "grapevine.cluster=products",
                        "grapevine.bind=" + placement.address(placement.first()),
                        "grapevine.seeds=" + placement.address(0))
                .run()
                .getBean(HibernatePropertiesCustomizer.class);
    }

    @SuppressWarnings({"serial", "rawtypes"}) // as declared by Redisson
    private static RedissonRegionFactory redisson(Placement placement) {
        return new RedissonRegionFactory() {
            @Override
            protected RedissonClient createRedissonClient(StandardServiceRegistry registry, Map properties) {
                Config config = new Config();
                config.useSingleServer().setAddress("redis://" + placement.address(0));
                return Redisson.create(config);
            }
        };
    }

    private static String read(SessionFactory sessions, int millis) {
        Samples reads = new Samples();
        long before = STATEMENTS.get();
        long end = System.nanoTime() + millis * 1_000_000L;
        while (System.nanoTime() < end) {
            long start = System.nanoTime();
            try (Session session = sessions.openSession()) {
                for (long id = 0; id < FINDS; id++) {
                    Objects.requireNonNull(session.find(Product.class, id));
                }
            }
            reads.add((System.nanoTime() - start) / 1e3);
        }
        // Rounded up, so that 0 means that every find was a hit.
        double misses = Math.ceil(
                1e3 * (STATEMENTS.get() - before) / FINDS / reads.values().size());
        return reads.median() + " " + reads.quantile(0.99) + " "
                + reads.values().get(0) + " " + misses;
    }

    private static String update(SessionFactory sessions, long id, int millis) {
        Samples commits = new Samples();
        Samples updates = new Samples();
        long end = System.nanoTime() + millis * 1_000_000L;
        while (System.nanoTime() < end) {
            long start = System.nanoTime();
            try (Session session = sessions.openSession()) {
                session.beginTransaction();
                session.find(Product.class, id).stock++;
                long changed = System.nanoTime();
                session.getTransaction().commit();
                commits.add((System.nanoTime() - changed) / 1e3);
            }
            updates.add((System.nanoTime() - start) / 1e3);
        }
        return commits.median() + " " + commits.quantile(0.99) + " " + updates.median();
    }
}
