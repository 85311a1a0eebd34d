package dev.grapevine.spring.support;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.classreading.CachingMetadataReaderFactory;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns of properties that have no effect because AOT processing has fixed the set of beans. It evaluates the
 * conditions again, so it needs no list of the properties that they read. Generated code calls it.
 */
@NullMarked
public final class FrozenConditionDetector implements BeanFactoryPostProcessor {

    private static final Logger log = LoggerFactory.getLogger(FrozenConditionDetector.class);

    private record Frozen(String source, String condition, boolean isMatch) {}

    private final List<Frozen> conditions = new ArrayList<>();

    /**
     * Adds the outcome that a condition had during AOT processing.
     *
     * @param source the name of the annotated class, or {@code class#method}
     * @param condition the name of the condition's class
     */
    public void expect(String source, String condition, boolean isMatch) {
        conditions.add(new Frozen(source, condition, isMatch));
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        Context context = new Context(beans);
        MetadataReaderFactory classes = new CachingMetadataReaderFactory(beans.getBeanClassLoader());
        conditions.stream()
                .flatMap(frozen -> change(frozen, context, classes).stream())
                .distinct()
                .forEach(change -> log.warn(
                        "A property has no effect, because it differed during AOT processing: {}. Set it at build time too.",
                        change));
    }

    private static Optional<String> change(Frozen frozen, Context context, MetadataReaderFactory classes) {
        try {
            ConditionOutcome now = BeanUtils.instantiateClass(
                            ClassUtils.forName(frozen.condition(), context.getClassLoader()), SpringBootCondition.class)
                    .getMatchOutcome(context, metadata(frozen.source(), classes));
            String reason = String.valueOf(now.getMessage());
            // Endpoints, meters and caches can still be left out at run time. Only a switch cannot be turned off.
            boolean isIgnored = now.isMatch() != frozen.isMatch() && (now.isMatch() || reason.contains(".enabled"));
            int method = frozen.source().indexOf('#');
            return isIgnored
                    ? Optional.of(
                            method < 0
                                    ? reason
                                    : reason + ", for " + frozen.source().substring(method + 1))
                    : Optional.empty();
        } catch (IOException
                | ClassNotFoundException
                | RuntimeException failure) { // a diagnosis must not end the start
            log.info(
                    "Cannot check whether {} has changed since AOT processing: {}",
                    frozen.source(),
                    failure.toString());
            return Optional.empty();
        }
    }

    /** Reads the class file, because a class whose condition did not match may not be loadable. */
    private static AnnotatedTypeMetadata metadata(String source, MetadataReaderFactory classes) throws IOException {
        String[] parts = source.split("#");
        AnnotationMetadata type = classes.getMetadataReader(parts[0]).getAnnotationMetadata();
        return parts.length == 1
                ? type
                : type.getDeclaredMethods().stream()
                        .filter(method -> method.getMethodName().equals(parts[1]))
                        .findFirst()
                        .orElseThrow();
    }

    private record Context(ConfigurableListableBeanFactory getBeanFactory) implements ConditionContext {

        @Override
        public BeanDefinitionRegistry getRegistry() {
            return (BeanDefinitionRegistry) getBeanFactory;
        }

        @Override
        public Environment getEnvironment() {
            return getBeanFactory.getBean("environment", Environment.class);
        }

        @Override
        public ResourceLoader getResourceLoader() {
            return new DefaultResourceLoader(getClassLoader());
        }

        @Override
        public @Nullable ClassLoader getClassLoader() {
            return getBeanFactory.getBeanClassLoader();
        }
    }
}
