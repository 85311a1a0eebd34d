package dev.grapevine.spring;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Address;
import dev.grapevine.spring.support.DaemonPools;
import dev.grapevine.spring.support.OnEnabled;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Auto-configures Spring Cloud service discovery for the {@code service:} entries of {@code grapevine.seeds}.
 *
 * <p>The node queries the {@code ReactiveDiscoveryClient} every 10 s. If that client is absent or returns no instances,
 * the node queries the blocking {@code DiscoveryClient}, and interrupts the call after 5 s. After a failure or timeout,
 * the node keeps its previous seeds and retries.
 *
 * @hidden
 */
@AutoConfiguration(before = GrapevineAutoConfiguration.class)
@Conditional(OnEnabled.class)
@ConditionalOnClass(name = "org.springframework.cloud.client.discovery.ReactiveDiscoveryClient")
@Import(DaemonPools.class)
public class GrapevineDiscoveryAutoConfiguration {

    /** The instance metadata key for the node's port, if it differs from the default. */
    static final String PORT = "grapevine-port";

    /**
     * Looks up the instances of services, with the blocking client only if the reactive one finds none. The presence of
     * a reactive client is not enough to choose it: with WebFlux there always is a composite, even if no registry is
     * behind it. Null if the application has no discovery.
     */
    @Bean
    @Lazy
    ServiceSeeds.@Nullable Registry grapevineServiceRegistry(
            ObjectProvider<ReactiveDiscoveryClient> reactiveClient,
            ObjectProvider<DiscoveryClient> blockingClient,
            Environment environment,
            DaemonPools pools) {
        ReactiveDiscoveryClient reactive = reactiveClient.getIfAvailable();
        // Spring Cloud keeps its blocking composite even when discovery is disabled.
        DiscoveryClient blocking = environment.getProperty("spring.cloud.discovery.enabled", Boolean.class, true)
                ? blockingClient.getIfUnique()
                : null;
        if (blocking == null) {
            return reactive == null ? null : registry(reactive::getInstances);
        }
        BlockingDiscoveryAdapter adapter = new BlockingDiscoveryAdapter(pools, blocking);
        return reactive == null
                ? registry(adapter::getInstances)
                : registry(service -> reactive.getInstances(service).switchIfEmpty(adapter.getInstances(service)));
    }

    private static ServiceSeeds.Registry registry(Function<String, Flux<ServiceInstance>> discovery) {
        return service -> discovery.apply(service).flatMap(instance -> Mono.fromCallable(() -> address(instance))
                .onErrorComplete());
    }

    /** Throws if the port is invalid, in which case the instance is skipped. */
    private static String address(ServiceInstance instance) {
        Map<String, String> metadata = Objects.requireNonNullElse(instance.getMetadata(), Map.of());
        String port = metadata.getOrDefault(PORT, Integer.toString(GrapevineBuilder.DEFAULT_PORT));
        return Address.parse(instance.getHost(), Integer.parseInt(port)).toString();
    }
}
