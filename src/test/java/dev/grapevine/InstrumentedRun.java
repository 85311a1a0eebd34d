package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.InitializingBean;
import reactor.core.publisher.Mono;

/** Installs Spring Security's Reactor hook for the execution {@code instrumented}, and checks that it and the agent are active. */
@NullMarked
public final class InstrumentedRun implements BeforeAllCallback {

    /** The bean that {@code @EnableWebSecurity} registers. */
    private static final String REGISTRAR = "org.springframework.security.config.annotation.web.configuration."
            + "SecurityReactorContextConfiguration$SecurityReactorContextSubscriberRegistrar";

    private static volatile boolean isActive;

    /** Returns whether subscribers are wrapped, so that no nesting is certain and a nested call fails after its wait. */
    public static boolean isActive() {
        return isActive;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        ((InitializingBean) BeanUtils.instantiateClass(Class.forName(REGISTRAR))).afterPropertiesSet();
        isActive = true;

        assertThat(Mono.deferContextual(Mono::just).block().toString()).contains("SECURITY_CONTEXT_ATTRIBUTES");
        assertThat(Mono.never().hide().getClass().getSimpleName())
                .as("an operator that the OpenTelemetry agent has wrapped")
                .startsWith("MonoLift");
    }
}
