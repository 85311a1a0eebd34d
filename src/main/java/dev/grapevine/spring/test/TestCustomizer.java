package dev.grapevine.spring.test;

import dev.grapevine.test.GrapevineCluster;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Isolates a test's node from all others, and provides the requested cluster. Tests that request the same cluster share
 * a cached context as usual.
 *
 * @param cluster the test's annotation, if any
 */
record TestCustomizer(@Nullable GrapevineCluster cluster) implements ContextCustomizer {

    /** Defers the settings until all of the test's property sources are present. */
    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
        BeanDefinitionRegistryPostProcessor settings =
                beans -> TestSettings.apply(context.getEnvironment(), test.getActiveProfiles());
        context.addBeanFactoryPostProcessor(settings);
        context.addBeanFactoryPostProcessor(beans -> TestSettings.overrideCustomizers(context.getEnvironment(), beans));
        if (cluster != null) {
            Class<?> kind = cluster.simulated() ? SimulatedApplication.class : LoopbackApplication.class;
            RootBeanDefinition configuration = new RootBeanDefinition(kind);
            configuration.getConstructorArgumentValues().addIndexedArgumentValue(0, cluster.members());
            ((BeanDefinitionRegistry) context.getBeanFactory())
                    .registerBeanDefinition("grapevineTestCluster", configuration);
        }
    }
}
