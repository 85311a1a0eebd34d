package dev.grapevine.spring;

import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.support.OnEnabled;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.util.ClassUtils;

/**
 * Auto-configures the {@link GrapevineTracing} bean, which traces if the application has a tracer and
 * {@code grapevine.tracing.enabled} is not false.
 *
 * @hidden
 */
@AutoConfiguration(before = GrapevineAutoConfiguration.class)
@Conditional(OnEnabled.class)
public class GrapevineTracingAutoConfiguration {

    /** The bean exists without a tracer too, so that an application which injects it starts either way. */
    @Bean
    @ConditionalOnMissingBean
    GrapevineTracing grapevineTracing(ObjectProvider<GrapevineProperties> provider, ApplicationContext context) {
        GrapevineProperties properties = provider.getIfAvailable();
        boolean isWanted = (properties == null || properties.tracing().enabled())
                && ClassUtils.isPresent("io.micrometer.tracing.Tracer", context.getClassLoader());
        return isWanted ? DeferredTracing.of(context) : GrapevineTracing.NONE;
    }
}
