package dev.grapevine.spring.console;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.support.FillingView;
import dev.grapevine.spring.support.HealthDetails;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.ScheduledTasks;
import dev.grapevine.storage.StorageStatus;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.annotation.RegisterReflectionForBinding;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointProperties;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.EndpointAccessResolver;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.web.PathMapper;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.core.env.Environment;
import reactor.core.publisher.Mono;

/**
 * Auto-configures the console if its own {@code access} property is set, so that an application that has opened all
 * endpoints does not gain it by an upgrade. An instance without a web server only reports to the others.
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@Conditional(OnEnabled.class)
@ConditionalOnClass(
        name = {
            "org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint",
            "org.springframework.boot.health.contributor.ReactiveHealthIndicator",
            "tools.jackson.databind.json.JsonMapper"
        })
@ConditionalOnBean(Grapevine.class)
@ConditionalOnProperty(GrapevineConsoleAutoConfiguration.PREFIX + "access")
@ConditionalOnAvailableEndpoint(ConsoleEndpoint.class)
@Import(ManagedNode.class)
@ImportRuntimeHints(GrapevineConsoleAutoConfiguration.Hints.class)
@RegisterReflectionForBinding({
    StatusReader.Status.class,
    InstanceReporter.Report.class,
    ConsoleEndpoint.JobRow.class,
    FillingView.class,
    StorageStatus.class
})
class GrapevineConsoleAutoConfiguration {

    static final String PREFIX = "management.endpoint." + ConsoleEndpoint.ID + ".";

    @Bean
    @ConditionalOnMissingBean
    IncidentRecorder grapevineIncidentRecorder() {
        return new IncidentRecorder(SystemEnvironment.wallClock());
    }

    @Bean
    InstanceReporter grapevineInstanceReporter(
            Grapevine node,
            IncidentRecorder recorder,
            ObjectProvider<ScheduledTasks> tasks,
            ObjectProvider<HealthDetails> details,
            Environment environment) {
        return new InstanceReporter(
                node, recorder, tasks, details, environment.getProperty("spring.application.version"));
    }

    @Bean
    ActionArbiter grapevineActionArbiter(Grapevine node) {
        return new ActionArbiter(node);
    }

    /** Does not wait for the registrations, and ignores a node that is stopping or already serves another context. */
    @Bean
    GrapevineLifecycle grapevineConsoleLifecycle(ManagedNode node, InstanceReporter reporter, ActionArbiter arbiter) {
        Runnable serve = () -> Mono.whenDelayError(arbiter.serve(), reporter.serve())
                .onErrorComplete()
                .subscribe();
        return GrapevineLifecycle.companion("console", node.step(same -> Mono.fromRunnable(serve)), Mono.empty());
    }

    @Bean
    @ConditionalOnWebApplication
    @ConditionalOnMissingBean
    ConsoleEndpoint grapevineConsoleEndpoint(
            InstanceReporter reporter,
            ActionArbiter arbiter,
            EndpointAccessResolver access,
            ApplicationContext context) {
        Binder properties = Binder.get(context.getEnvironment());
        Show values = properties.bind(PREFIX + "show-values", Show.class).orElseGet(() -> Show.NEVER);
        Set<String> roles =
                properties.bind(PREFIX + "roles", Bindable.setOf(String.class)).orElseGet(Set::of);
        return new ConsoleEndpoint(
                reporter.node,
                new StatusReader(reporter, SystemEnvironment.wallClock()),
                arbiter,
                path(context),
                access.accessFor(EndpointId.of(ConsoleEndpoint.ID), Access.NONE) == Access.UNRESTRICTED,
                user -> values.isShown(user, roles));
    }

    /** Avoids {@code PathMappedEndpoints}, which would create every endpoint before the handler mappings. */
    private static String path(ApplicationContext context) {
        String root = PathMapper.getRootPath(
                context.getBeanProvider(PathMapper.class).orderedStream().toList(), EndpointId.of(ConsoleEndpoint.ID));
        return context.getBean(WebEndpointProperties.class).getBasePath() + "/" + root.replaceAll("^/|/$", "");
    }

    static final class Hints implements RuntimeHintsRegistrar {
        @Override
        public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
            hints.resources().registerPattern(ConsolePage.FILES + "*");
        }
    }
}
