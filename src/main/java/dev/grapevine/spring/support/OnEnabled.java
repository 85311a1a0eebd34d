package dev.grapevine.spring.support;

import java.util.Locale;
import java.util.Set;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * A condition that matches unless {@code grapevine.enabled} is a value that Spring converts to false.
 *
 * <p>Spring Boot's own property condition recognizes only the literal {@code false}.
 */
public class OnEnabled extends SpringBootCondition {

    /** The property name. */
    public static final String PROPERTY = "grapevine.enabled";

    private static final Set<String> NO = Set.of("false", "off", "no", "0");

    private final String property;

    /** Creates the condition; Spring calls this. */
    public OnEnabled() {
        this(PROPERTY);
    }

    /** Creates the condition for another switch. */
    protected OnEnabled(String property) {
        this.property = property;
    }

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        boolean off = isOff(context.getEnvironment(), property);
        return new ConditionOutcome(!off, "'" + property + "' is " + (off ? "off" : "on"));
    }

    /**
     * Returns whether the node is disabled.
     *
     * @param environment the application's environment
     * @return true if the property is false, off, no or 0
     */
    public static boolean isOff(Environment environment) {
        return isOff(environment, PROPERTY);
    }

    private static boolean isOff(Environment environment, String property) {
        return NO.contains(PropertyText.text(environment.getProperty(property)).toLowerCase(Locale.ROOT));
    }
}
