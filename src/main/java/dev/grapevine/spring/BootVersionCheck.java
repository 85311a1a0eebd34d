package dev.grapevine.spring;

import dev.grapevine.spring.support.OnEnabled;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfigurationImportEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationImportListener;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;

/**
 * Fails startup on Spring Boot 3 before any auto-configuration is imported, so it may use only API that Boot 3 has.
 * Unlike a context initializer, it spares contexts that get no node, such as test slices and Spring Cloud's bootstrap
 * context.
 */
final class BootVersionCheck implements AutoConfigurationImportListener, EnvironmentAware {

    private boolean disabled;

    @Override
    public void setEnvironment(Environment environment) {
        disabled = OnEnabled.isOff(environment);
    }

    @Override
    public void onAutoConfigurationImportEvent(AutoConfigurationImportEvent event) {
        String found = SpringBootVersion.getVersion();
        if (!disabled
                && found.matches("[23]\\..*")
                && event.getCandidateConfigurations().contains(GrapevineAutoConfiguration.class.getName())) {
            throw new IllegalStateException(
                    "Grapevine requires Spring Boot 4 and Netty 4.2, but found Spring Boot " + found
                            + ". Upgrade to Spring Boot 4, which includes Netty 4.2, or set grapevine.enabled=false to start without a node.");
        }
    }
}
