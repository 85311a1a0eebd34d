package dev.grapevine.spring.web;

import dev.grapevine.spring.support.OnEnabled;
import java.io.IOException;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.http.ResponseEntity;

/**
 * Serves the JavaScript client for browser streams. See {@code docs/spring/browser-streams.md}.
 *
 * @hidden
 */
@AutoConfiguration
@Conditional({OnEnabled.class, GrapevineBrowserClientAutoConfiguration.OnClientEnabled.class})
@ConditionalOnClass(ResponseEntity.class)
@ConditionalOnWebApplication
@ImportRuntimeHints(ClientModuleController.Hints.class)
public class GrapevineBrowserClientAutoConfiguration {

    @Bean
    @ConditionalOnMissingBean
    ClientModuleController grapevineClientModuleController() throws IOException {
        return new ClientModuleController();
    }

    static final class OnClientEnabled extends OnEnabled {
        OnClientEnabled() {
            super("grapevine.streams.client.enabled");
        }
    }
}
