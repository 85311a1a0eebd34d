package dev.grapevine.spring.support;

import java.util.Locale;
import java.util.Set;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * This condition holds unless {@code grapevine.enabled} says no, in any word that Spring takes for it.
 *
 * <p>Spring Boot's own condition knows {@code false} alone.
 */
public final class OnEnabled extends SpringBootCondition {

    /** Names the property. */
    public static final String PROPERTY = "grapevine.enabled";

    private static final Set<String> NO = Set.of("false", "off", "no", "0");

    /** Creates the condition; Spring calls this. */
    public OnEnabled() {}

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        boolean off = isOff(context.getEnvironment());
        return new ConditionOutcome(!off, "'" + PROPERTY + "' says " + (off ? "no" : "yes"));
    }

    /**
     * Tells whether the application has no node.
     *
     * @param environment the application's
     * @return true if the property says no
     */
    public static boolean isOff(Environment environment) {
        return NO.contains(PropertyText.text(environment.getProperty(PROPERTY)).toLowerCase(Locale.ROOT));
    }
}
