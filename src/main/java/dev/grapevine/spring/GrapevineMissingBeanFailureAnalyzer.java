package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.support.OnEnabled;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.analyzer.AbstractInjectionFailureAnalyzer;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Explains why a Grapevine bean is missing. Spring Boot's own analyzer has lost the condition report by the time
 * startup has failed.
 */
final class GrapevineMissingBeanFailureAnalyzer extends AbstractInjectionFailureAnalyzer<NoSuchBeanDefinitionException>
        implements Ordered {

    private static final Set<String> OURS =
            Set.of(Grapevine.class.getName(), SharedCaches.class.getName(), GrapevineJson.class.getName());

    private final Environment environment;

    GrapevineMissingBeanFailureAnalyzer(Environment environment) {
        this.environment = environment;
    }

    @Override
    public int getOrder() {
        return 0;
    }

    @Override
    protected @Nullable FailureAnalysis analyze(
            Throwable rootFailure, NoSuchBeanDefinitionException cause, @Nullable String description) {
        ResolvableType type = cause.getResolvableType();
        String name = type == null ? "" : type.toClass().getName();
        if (!OURS.contains(name) || cause.getNumberOfBeansFound() > 0) {
            return null;
        }
        String missing = (description == null ? "A component" : description) + " requires a bean of type " + name
                + ", but none is available: ";
        if (OnEnabled.isOff(environment)) {
            return new FailureAnalysis(
                    missing + "the node is disabled by 'grapevine.enabled="
                            + environment.getProperty(OnEnabled.PROPERTY) + "'.",
                    "Enable the node, or inject an ObjectProvider where the bean is optional.",
                    cause);
        }
        if (name.equals(GrapevineJson.class.getName())
                && !ClassUtils.isPresent(
                        "tools.jackson.databind.json.JsonMapper", getClass().getClassLoader())) {
            return new FailureAnalysis(
                    missing + "Jackson 3 is not on the class path.", "Add tools.jackson.core:jackson-databind.", cause);
        }
        return null;
    }
}
