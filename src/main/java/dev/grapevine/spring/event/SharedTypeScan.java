package dev.grapevine.spring.event;

import java.util.List;
import java.util.Objects;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.filter.AnnotationTypeFilter;

/**
 * Scans for {@link Shared} classes in Spring Boot's auto-configuration packages. It runs while beans are being
 * defined, so ahead-of-time processing captures the names in the bean definition.
 */
final class SharedTypeScan implements ImportBeanDefinitionRegistrar {

    private final BeanFactory beans;
    private final ResourceLoader resources;
    private final Environment environment;

    SharedTypeScan(BeanFactory beans, ResourceLoader resources, Environment environment) {
        this.beans = beans;
        this.resources = resources;
        this.environment = environment;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata importing, BeanDefinitionRegistry registry) {
        List<String> packages = AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
        Scanner scanner = new Scanner(environment);
        scanner.setResourceLoader(resources);
        scanner.addIncludeFilter(new AnnotationTypeFilter(Shared.class, false));
        String[] names = packages.stream()
                .flatMap(name -> scanner.findCandidateComponents(name).stream())
                .map(found -> Objects.requireNonNull(found.getBeanClassName()))
                .distinct()
                .toArray(String[]::new);
        RootBeanDefinition definition = new RootBeanDefinition(ScannedTypes.class);
        definition.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
        definition.getConstructorArgumentValues().addIndexedArgumentValue(0, names);
        registry.registerBeanDefinition("grapevineScannedTypes", definition);
    }

    /** Also finds types that cannot be shared, so that they are reported. */
    private static final class Scanner extends ClassPathScanningCandidateComponentProvider {

        Scanner(Environment environment) {
            super(false, environment);
        }

        @Override
        protected boolean isCandidateComponent(AnnotatedBeanDefinition definition) {
            return true;
        }
    }
}
