package dev.grapevine.spring.test;

import dev.grapevine.test.GrapevineCluster;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** Customizes every test application context if Spring Boot is present. */
final class TestCustomizerFactory implements ContextCustomizerFactory {

    private static final boolean BOOT = ClassUtils.isPresent(
            "org.springframework.boot.origin.OriginLookup", TestCustomizerFactory.class.getClassLoader());

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> test, List<ContextConfigurationAttributes> attributes) {
        return BOOT
                ? new TestCustomizer(TestContextAnnotationUtils.findMergedAnnotation(test, GrapevineCluster.class))
                : null;
    }
}
