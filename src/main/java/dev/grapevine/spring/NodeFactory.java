package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.tls.Tls;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;

/** Builds a node from properties. Invalid values are reported by property name before anything starts. */
final class NodeFactory {

    private static final String SEEDS = "grapevine.seeds";

    private final GrapevineProperties properties;
    private final String cluster;
    private final @Nullable Tls tls;
    private final ObjectProvider<ServiceSeeds.Registry> registry;
    private final BeanFactory beans;

    NodeFactory(
            GrapevineProperties properties,
            Environment environment,
            Function<String, @Nullable Tls> tlsOfCluster,
            ObjectProvider<ServiceSeeds.Registry> registry,
            BeanFactory beans) {
        this.properties = properties;
        UnknownPropertyDetector.check(environment);
        this.cluster = cluster(properties, environment);
        this.tls = tlsOfCluster.apply(cluster);
        this.registry = registry;
        this.beans = beans;
    }

    Grapevine build(
            List<String> seeds,
            @Nullable SeedProvider seedProvider,
            GrapevineObserver observer,
            GrapevineTracing tracing,
            Iterable<GrapevineBuilderCustomizer> customizers) {
        GrapevineBuilder builder = Grapevine.builder(cluster).observer(observer).tracing(tracing);
        apply("metadata", properties.metadata(), builder::metadata);
        builder.links(properties.links().toLimits())
                .settings(properties.toSettings())
                .secret() // Spring has read the environment, and may have overridden it
                .tls(tls)
                .trustedNetwork(properties.trustedNetwork());
        limit(builder);
        StorageConfigurer.configure(builder, properties.storage());
        describe(builder);
        seek(builder, PropertyText.list(seeds), seedProvider);
        customizers.forEach(customizer -> customizer.customize(builder));
        return builder.build();
    }

    private void limit(GrapevineBuilder builder) {
        apply(
                "drain-timeout",
                properties.drainTimeout(),
                timeout -> builder.drainTimeout(
                        PropertyValidator.atLeast("grapevine.drain-timeout", timeout, Duration.ZERO)));
        apply("shutdown-timeout", properties.shutdownTimeout(), builder::shutdownTimeout);
        builder.lastCopyTimeout(PropertyValidator.atLeast(
                "grapevine.jobs.last-copy-timeout", properties.jobs().lastCopyTimeout(), Duration.ZERO));
        apply("topics.backlog", properties.topics().backlog(), size -> builder.backlogBytes(size.toBytes()));
        apply("state.budget", properties.state().budget(), size -> builder.stateBudget(size.toBytes()));
        apply("rate-limits.memory", properties.rateLimits().memory(), size -> builder.rateLimitMemory(size.toBytes()));
    }

    private void describe(GrapevineBuilder builder) {
        apply("bind", properties.bind(), bind -> {
            AddressValidator.check(bind, "0.0.0.0");
            builder.bind(bind);
        });
        apply("advertise", emptyToNull(properties.advertise()), advertise -> {
            AddressValidator.check(advertise, "host");
            builder.advertise(advertise);
        });
        apply("name", emptyToNull(properties.name()), builder::name);
        apply("zone", properties.zone(), builder::zone);
        builder.retireAbsentMembers(properties.retireAbsentMembers());
    }

    /** Passes a property to the builder if it is set, and reports a refusal under its name. */
    private static <T> void apply(String property, @Nullable T value, Consumer<T> setter) {
        if (value != null) {
            PropertyValidator.valid("grapevine." + property, value, () -> setter.accept(value));
        }
    }

    private static @Nullable String emptyToNull(@Nullable String text) {
        return "".equals(text) ? null : text;
    }

    private void seek(GrapevineBuilder builder, List<String> seeds, @Nullable SeedProvider own) {
        List<String> services = seeds.stream()
                .filter(seed -> seed.startsWith(ServiceSeeds.PREFIX))
                .map(seed -> seed.substring(ServiceSeeds.PREFIX.length()))
                .toList();
        List<String> hosts = seeds.stream()
                .filter(seed -> !seed.startsWith(ServiceSeeds.PREFIX) && !DatabaseSeeds.matches(seed))
                .toList();
        List<String> databases = seeds.stream().filter(DatabaseSeeds::matches).toList();
        if (databases.size() > 1 || (seeds.size() > 1 && seeds.contains(GrapevineBuilder.LOCAL_SEED))) {
            throw new InvalidConfigurationPropertyValueException(
                    SEEDS, String.join(",", seeds), "List at most one 'database:' seed, and 'local:' only on its own.");
        }
        for (String seed : databases) {
            PropertyValidator.valid(SEEDS, seed, () -> builder.seedRegistry(DatabaseSeeds.registry(seed, beans)));
        }
        if (!seeds.contains(GrapevineBuilder.LOCAL_SEED)) { // a developer does not run production's instances
            apply("expected-members", properties.expectedMembers(), builder::expectedMembers);
        }
        AddressValidator.checkSeeds(hosts);
        PropertyValidator.valid(SEEDS, seeds.size() + " seeds", () -> builder.seeds(hosts));
        @Nullable SeedProvider provider = services.isEmpty() ? own : new ServiceSeeds(registry(services), services, own);
        if (provider != null) {
            builder.seedProvider(provider);
        }
    }

    private ServiceSeeds.Registry registry(List<String> services) {
        ServiceSeeds.Registry known = registry.getIfAvailable();
        if (known == null) {
            throw new InvalidConfigurationPropertyValueException(
                    SEEDS,
                    ServiceSeeds.PREFIX + services.get(0),
                    "A service seed requires Spring Cloud's ReactiveDiscoveryClient or DiscoveryClient. "
                            + "Add a discovery client, and do not set 'spring.cloud.discovery.enabled' to false.");
        }
        return known;
    }

    private static String cluster(GrapevineProperties properties, Environment environment) {
        String cluster = properties.cluster();
        if (cluster == null || cluster.isEmpty()) {
            cluster = PropertyText.text(environment.getProperty("spring.application.name"));
        }
        if (cluster.isEmpty()) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.cluster",
                    properties.cluster(),
                    "A cluster name is required, so that instances of different services do not join each other by mistake. "
                            + "Set 'grapevine.cluster' or 'spring.application.name'.");
        }
        String named = cluster;
        PropertyValidator.resolved("grapevine.cluster", named);
        PropertyValidator.valid("grapevine.cluster", named, () -> Grapevine.builder(named));
        return named;
    }
}
