package dev.grapevine.spring;

import dev.grapevine.spring.support.OnEnabled;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import tools.jackson.databind.json.JsonMapper;

/**
 * Auto-configures {@link GrapevineJson} with the application's mapper if Jackson 3 is present.
 *
 * @hidden
 */
@AutoConfiguration(
        after = GrapevineAutoConfiguration.class,
        afterName = "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration")
@ConditionalOnClass(name = "tools.jackson.databind.json.JsonMapper")
@Conditional(OnEnabled.class)
public class GrapevineJsonAutoConfiguration {

    /** Uses Jackson's defaults if the application has no mapper. */
    @Bean
    @ConditionalOnMissingBean
    GrapevineJson grapevineJson(ObjectProvider<JsonMapper> mapper) {
        return new GrapevineJson(mapper.getIfAvailable(JsonMapper::shared));
    }
}
