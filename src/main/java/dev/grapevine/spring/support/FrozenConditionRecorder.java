package dev.grapevine.spring.support;

import java.util.ArrayList;
import java.util.List;
import javax.lang.model.element.Modifier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.generate.GeneratedMethod;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotContribution;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport.ConditionAndOutcome;

/**
 * Generates a {@link FrozenConditionDetector} with the outcomes that Grapevine's conditions had during AOT processing.
 * It is not a bean, because a condition may have left out all of them.
 */
@NullMarked
final class FrozenConditionRecorder implements BeanFactoryInitializationAotProcessor {

    private record Evaluation(String source, Class<?> condition, boolean isMatch) {}

    @Override
    public @Nullable BeanFactoryInitializationAotContribution processAheadOfTime(
            ConfigurableListableBeanFactory beans) {
        List<Evaluation> evaluations = evaluations(beans);
        if (evaluations.isEmpty()) {
            return null;
        }
        return (generation, code) -> {
            GeneratedMethod initializer = code.getMethods().add("checkGrapevineConditions", method -> {
                method.addModifiers(Modifier.PRIVATE).addParameter(DefaultListableBeanFactory.class, "beans");
                method.addStatement("$1T detector = new $1T()", FrozenConditionDetector.class);
                for (Evaluation each : evaluations) {
                    method.addStatement(
                            "detector.expect($S, $S, $L)",
                            each.source(),
                            each.condition().getName(),
                            each.isMatch());
                }
                method.addStatement("beans.registerSingleton($S, detector)", "grapevineFrozenConditionDetector");
            });
            code.addInitializer(initializer.toMethodReference());
            for (Evaluation each : evaluations) {
                generation
                        .getRuntimeHints()
                        .resources()
                        .registerType(TypeReference.of(each.source().split("#")[0]));
                generation
                        .getRuntimeHints()
                        .reflection()
                        .registerType(each.condition(), MemberCategory.INVOKE_DECLARED_CONSTRUCTORS);
            }
        };
    }

    private static List<Evaluation> evaluations(ConfigurableListableBeanFactory beans) {
        List<Evaluation> evaluations = new ArrayList<>();
        ConditionEvaluationReport.get(beans).getConditionAndOutcomesBySource().forEach((source, outcomes) -> {
            for (ConditionAndOutcome each : outcomes) {
                // The import filters are the conditions on classes, beans and the type of application.
                if (source.startsWith("dev.grapevine.spring.")
                        && !(each.getCondition() instanceof AutoConfigurationImportFilter)) {
                    evaluations.add(new Evaluation(
                            source,
                            each.getCondition().getClass(),
                            each.getOutcome().isMatch()));
                }
            }
        });
        return evaluations;
    }
}
