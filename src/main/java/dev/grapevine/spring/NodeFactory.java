package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.spring.support.UnquotingBindHandler;
import dev.grapevine.tls.Tls;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;

/** Builds a node from properties. Invalid values are reported by property name before anything starts. */
final class NodeFactory {

    private static final String SEEDS = "grapevine.seeds";

    /** These properties are bound here, because {@link GrapevineProperties} is a public record and cannot grow. */
    private static final String STATE_BUDGET = "grapevine.state.budget";

    private static final String LIMIT_MEMORY = "grapevine.rate-limits.memory";
    private static final String SHUTDOWN_TIMEOUT = "grapevine.shutdown-timeout";
    private static final String LAST_COPY_TIMEOUT = "grapevine.jobs.last-copy-timeout";
    private static final String MAX_PEERS = "grapevine.max-peers";

    private final GrapevineProperties properties;
    private final Environment environment;
    private final @Nullable Tls tls;
    private final ObjectProvider<ServiceSeeds.Registry> registry;
    private final BeanFactory beans;

    NodeFactory(
            GrapevineProperties properties,
            Environment environment,
            @Nullable Tls tls,
            ObjectProvider<ServiceSeeds.Registry> registry,
            BeanFactory beans) {
        this.properties = properties;
        this.environment = environment;
        this.tls = tls;
        this.registry = registry;
        this.beans = beans;
    }

    Grapevine build(
            List<String> seeds,
            @Nullable SeedProvider seedProvider,
            GrapevineObserver observer,
            GrapevineTracing tracing,
            Iterable<GrapevineBuilderCustomizer> customizers) {
        UnknownPropertyDetector.check(environment);
        GrapevineBuilder builder =
                Grapevine.builder(cluster()).observer(observer).tracing(tracing);
        PropertyValidator.valid(
                "grapevine.metadata", properties.metadata(), () -> builder.metadata(properties.metadata()));
        builder.links(properties.links().toLimits())
                .settings(properties.toSettings())
                .tls(tls);
        UnquotingBindHandler.bind(environment, "grapevine.drain-timeout", Duration.class)
                .map(timeout -> PropertyValidator.atLeast("grapevine.drain-timeout", timeout, Duration.ZERO))
                .ifBound(builder::drainTimeout);
        UnquotingBindHandler.bind(environment, SHUTDOWN_TIMEOUT, Duration.class)
                .ifBound(timeout ->
                        PropertyValidator.valid(SHUTDOWN_TIMEOUT, timeout, () -> builder.shutdownTimeout(timeout)));
        UnquotingBindHandler.bind(environment, LAST_COPY_TIMEOUT, Duration.class)
                .map(timeout -> PropertyValidator.atLeast(LAST_COPY_TIMEOUT, timeout, Duration.ZERO))
                .ifBound(builder::lastCopyTimeout);
        DataSize backlog = properties.topics().backlog();
        if (backlog != null) {
            PropertyValidator.valid("grapevine.topics.backlog", backlog, () -> builder.backlogBytes(backlog.toBytes()));
        }
        UnquotingBindHandler.bind(environment, STATE_BUDGET, DataSize.class)
                .ifBound(budget ->
                        PropertyValidator.valid(STATE_BUDGET, budget, () -> builder.stateBudget(budget.toBytes())));
        UnquotingBindHandler.bind(environment, LIMIT_MEMORY, DataSize.class)
                .ifBound(size ->
                        PropertyValidator.valid(LIMIT_MEMORY, size, () -> builder.rateLimitMemory(size.toBytes())));
        UnquotingBindHandler.bind(environment, MAX_PEERS, Integer.class)
                .map(peers -> PropertyValidator.atLeast(MAX_PEERS, peers, 1))
                .ifBound(peers -> builder.settings(node -> node.withOverlay(overlay -> overlay.withMaxPeers(peers))));
        StorageConfigurer.configure(builder, properties.storage());
        describe(builder);
        seek(builder, PropertyText.list(seeds), seedProvider);
        customizers.forEach(customizer -> customizer.customize(builder));
        return builder.build();
    }

    private void describe(GrapevineBuilder builder) {
        String bind = properties.bind();
        PropertyValidator.valid("grapevine.bind", bind, () -> {
            AddressValidator.check(bind, "0.0.0.0");
            builder.bind(bind);
        });
        String advertise = properties.advertise();
        if (advertise != null && !advertise.isEmpty()) {
            PropertyValidator.valid("grapevine.advertise", advertise, () -> {
                AddressValidator.check(advertise, "host");
                builder.advertise(advertise);
            });
        }
        String name = properties.name();
        if (name != null && !name.isEmpty()) {
            PropertyValidator.valid("grapevine.name", name, () -> builder.name(name));
        }
        String zone = properties.zone();
        PropertyValidator.valid("grapevine.zone", zone, () -> builder.zone(zone));
        @Nullable Integer expected = properties.expectedMembers();
        if (expected != null) {
            PropertyValidator.valid("grapevine.expected-members", expected, () -> builder.expectedMembers(expected));
        }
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

    private String cluster() {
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
