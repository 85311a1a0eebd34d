package dev.grapevine.spring.session;

import dev.grapevine.spring.support.UnquotingBindHandler;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/** Matches if sessions are turned on. A missing dependency fails the start, because sessions would stay local. */
final class OnSessionsEnabled extends SpringBootCondition {

    static final String PROPERTY = "grapevine.sessions.enabled";

    static boolean isOn(Environment environment) {
        return UnquotingBindHandler.bind(environment, PROPERTY, Boolean.class).orElseGet(() -> false);
    }

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        boolean isOn = isOn(context.getEnvironment());
        if (isOn
                && !ClassUtils.isPresent(
                        "org.springframework.boot.session.autoconfigure.SessionTimeout", context.getClassLoader())) {
            throw new IllegalStateException(
                    "'" + PROPERTY + "' needs the dependency org.springframework.boot:spring-boot-session");
        }
        return new ConditionOutcome(isOn, "'" + PROPERTY + "' is " + (isOn ? "on" : "off"));
    }
}
