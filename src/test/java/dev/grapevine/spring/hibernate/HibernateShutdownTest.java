package dev.grapevine.spring.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.spring.cache.GrapevineCacheAutoConfiguration;
import dev.grapevine.spring.hibernate.Catalog.Rate;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Topic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hibernate.SessionFactory;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;

/** The commits of a closing application. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class HibernateShutdownTest {

    private final String name = LoopbackCluster.newName();
    private final List<Instance> instances = new ArrayList<>();
    private final List<Object> seen = new CopyOnWriteArrayList<>();
    private final Instance stopping = start();

    @AfterEach
    void closeAll() {
        instances.forEach(instance -> instance.context.close());
    }

    @Test
    void aPeerAndAJoinerReadWhatADestroyMethodCommits() {
        Instance peer = start();
        stopping.onDestroy(() -> {
            Instance joiner = start();
            for (int price = 1; price <= 2; price++) {
                List.of(peer, joiner).forEach(Instance::cache);
                stopping.write(price);
                seen.add(List.of(peer.read(), joiner.read()));
            }
        });

        stopping.context.close();

        assertThat(seen).containsExactly(List.of(1, 1), List.of(2, 2));
        assertThat(List.of(peer, joiner())).map(Instance::read).containsExactly(2, 2);
    }

    @Test
    void theSuccessorOfAnOnlyInstanceReadsWhatItsDestroyMethodCommits() {
        stopping.onDestroy(() -> {
            start().cache();
            stopping.write(1);
            seen.add(joiner().read());
        });

        stopping.context.close();

        assertThat(seen).containsExactly(1);
    }

    @Test
    void streamsCompleteBeforeBeansAreDestroyedAndTheirLastCommitIsRead() {
        Instance peer = start();
        Topic<String> prices = stopping.node.topic("prices", Codecs.utf8());
        prices.messages().collectList().subscribe(batch -> {
            peer.cache();
            stopping.write(batch.size());
            seen.add(peer.read());
        });
        prices.publish("tea").block(Await.PATIENCE);
        stopping.onDestroy(() -> seen.add("destroyed"));

        stopping.context.close();

        assertThat(seen).containsExactly(1, "destroyed");
    }

    @Test
    void theLinksCloseWithTheContextAndNothingIsWarnedOf() {
        Instance peer = start();
        stopping.onDestroy(() -> stopping.write(1));
        Await.until("a link", () -> !peer.node.links().isEmpty());

        List<String> warnings = LogLines.of(Logger.ROOT_LOGGER_NAME, stopping.context::close);

        assertThat(warnings).isEmpty();
        Await.until("the end of the link", () -> peer.node.links().isEmpty());
        assertThat(peer.read()).isEqualTo(1);
    }

    @Test
    void theLinksCloseBeforeWhatTheNodeWasBuiltWithIsDestroyed() {
        Instance peer = start();
        Await.until("a link", () -> !peer.node.links().isEmpty());
        stopping.context.getBean(Resource.class).destroyMethods.add(() -> {
            Await.until("the end of the link", () -> peer.node.links().isEmpty());
            seen.add("closed");
        });

        stopping.context.close();

        assertThat(seen).containsExactly("closed");
    }

    @Test
    void aDestroyMethodMayCloseTheNode() {
        stopping.onDestroy(() -> {
            stopping.node.close();
            seen.add("closed");
        });

        stopping.context.close();

        assertThat(seen).containsExactly("closed");
    }

    @Test
    void aSubscriberThatClosesTheContextIsNotInterrupted() {
        Topic<String> commands = stopping.node.topic("commands", Codecs.utf8());
        stopping.onDestroy(() -> seen.add(Thread.currentThread().isInterrupted()));
        commands.messages().subscribe(command -> {
            stopping.context.close();
            seen.add("closed");
        });

        commands.publish("close").block(Await.PATIENCE);

        Await.until("the close", () -> seen.contains("closed"));
        assertThat(seen).containsExactly(false, "closed");
    }

    private Instance joiner() {
        return instances.get(instances.size() - 1);
    }

    private Instance start() {
        boolean isFirst = instances.isEmpty();
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "grapevine.cluster=" + name,
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds="
                                + (isFirst ? "" : joiner().node.self().address()),
                        "grapevine.hibernate.enabled=true",
                        "schema=" + (isFirst ? "create" : "none"))
                .run();
        Instance instance =
                new Instance(context, context.getBean(Grapevine.class), context.getBean(SessionFactory.class));
        if (isFirst) {
            instance.factory.inTransaction(session -> session.persist(new Rate()));
        }
        instances.add(instance);
        return instance;
    }

    private record Instance(ConfigurableApplicationContext context, Grapevine node, SessionFactory factory) {

        void onDestroy(Runnable action) {
            context.getBean(Application.class).destroyMethods.add(action);
        }

        int read() {
            return factory.fromTransaction(session -> session.find(Rate.class, Rate.ID).price);
        }

        void write(int price) {
            factory.inTransaction(session -> session.find(Rate.class, Rate.ID).price = price);
        }

        /** Reads until the entry has outlasted the replica lag, whose expiry would hide a stale one. */
        void cache() {
            ChangeTracker tracker = context.getBean(HibernateCache.class).tracker;
            long[] loadedAt = {tracker.nanos()};
            Await.until("reads without a statement", () -> {
                long statements = factory.getStatistics().getPrepareStatementCount();
                read();
                if (factory.getStatistics().getPrepareStatementCount() != statements) {
                    loadedAt[0] = tracker.nanos();
                }
                return tracker.nanos() - loadedAt[0] > 1_000_000_000;
            });
        }
    }

    private record Resource(List<Runnable> destroyMethods) implements GrapevineBuilderCustomizer, DisposableBean {

        @Override
        public void customize(GrapevineBuilder builder) {}

        @Override
        public void destroy() {
            destroyMethods.forEach(Runnable::run);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        GrapevineAutoConfiguration.class,
        GrapevineCacheAutoConfiguration.class,
        GrapevineHibernateAutoConfiguration.class
    })
    static class Application {

        final List<Runnable> destroyMethods = new ArrayList<>();

        @Bean
        SessionFactory sessions(
                HibernatePropertiesCustomizer customizer,
                @Value("${grapevine.cluster}") String database,
                @Value("${schema}") String schema) {
            Map<String, Object> settings = new HashMap<>(Map.of(
                    "hibernate.connection.url",
                    "jdbc:h2:mem:" + database,
                    "hibernate.hbm2ddl.auto",
                    schema,
                    "hibernate.generate_statistics",
                    "true"));
            customizer.customize(settings);
            var configuration = new org.hibernate.cfg.Configuration().addAnnotatedClass(Rate.class);
            configuration.getProperties().putAll(settings);
            return configuration.buildSessionFactory();
        }

        @Bean
        Resource resource() {
            return new Resource(new ArrayList<>());
        }

        @Bean
        @DependsOn("sessions")
        DisposableBean service() {
            return () -> destroyMethods.forEach(Runnable::run);
        }
    }
}
