package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.support.DaemonPools;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Auto-configures the {@link RequestGate}. Its property is no condition, so that it still applies after AOT processing. */
@NullMarked
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@Conditional(OnEnabled.class)
@ConditionalOnBean(Grapevine.class)
@ConditionalOnWebApplication
@EnableConfigurationProperties(GrapevineHttpProperties.class)
@Import({DaemonPools.class, ManagedNode.class})
class GrapevineHttpAutoConfiguration {

    private static final String ACTUATOR =
            "org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointProperties";

    @Bean
    @Lazy(false)
    RequestGate grapevineRequestGate(
            ManagedNode node, GrapevineHttpProperties properties, ApplicationContext context, DaemonPools pools) {
        return new RequestGate(
                node,
                properties,
                ClassUtils.isPresent(ACTUATOR, context.getClassLoader()) ? Actuator.paths(context) : List.of(),
                pools.scheduler("grapevine-http-", Runtime.getRuntime().availableProcessors()));
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass(WebServerApplicationContext.class)
    static class WebFlux {

        @Bean
        ReactiveGateFilter grapevineReactiveGateFilter(RequestGate gate) {
            return new ReactiveGateFilter(gate);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Mvc {

        /** Leaves half of the server's threads to probes. Filters are created early, so the node is looked up later. */
        @Bean
        ServletGateFilter grapevineServletGateFilter(ObjectProvider<RequestGate> gate, Environment environment) {
            int jetty = environment.getProperty("server.jetty.threads.max", Integer.class, 200);
            int threads = environment.getProperty("server.tomcat.threads.max", Integer.class, jetty);
            return new ServletGateFilter(SingletonSupplier.of(gate::getObject)::obtain, threads / 2);
        }
    }

    /** Loaded only if the application has the Actuator. */
    private static final class Actuator {

        /** Returns the patterns of the endpoints on the application's own port. */
        static List<String> paths(ApplicationContext context) {
            List<String> paths = new ArrayList<>();
            for (PathMappedEndpoints endpoints : context.getBeanProvider(PathMappedEndpoints.class)) {
                List<String> roots = new ArrayList<>(
                        endpoints.getAdditionalPaths(WebServerNamespace.SERVER, EndpointId.of("health")));
                if (ManagementPortType.get(context.getEnvironment()) == ManagementPortType.SAME) {
                    String base = endpoints.getBasePath();
                    roots.addAll(base.isEmpty() || base.equals("/") ? endpoints.getAllPaths() : List.of(base));
                }
                roots.forEach(root -> paths.add(root.equals("/") ? root : root + "/**"));
            }
            return paths;
        }
    }
}
