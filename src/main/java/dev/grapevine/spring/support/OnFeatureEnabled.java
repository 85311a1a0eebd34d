package dev.grapevine.spring.support;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/** Matches if a feature is turned on. A missing dependency fails the start, because the feature would silently be off. */
@NullMarked
public abstract class OnFeatureEnabled extends SpringBootCondition {

    private final String property;
    private final String dependency;
    private final List<String> classes;

    protected OnFeatureEnabled(String property, String dependency, String... classes) {
        this.property = property;
        this.dependency = dependency;
        this.classes = List.of(classes);
    }

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        boolean isOn = UnquotingBindHandler.bind(context.getEnvironment(), property, Boolean.class)
                .orElseGet(() -> false);
        if (isOn && !classes.stream().allMatch(type -> ClassUtils.isPresent(type, context.getClassLoader()))) {
            throw new IllegalStateException("'" + property + "' needs the dependency " + dependency);
        }
        return new ConditionOutcome(isOn, "'" + property + "' is " + (isOn ? "on" : "off"));
    }
}
