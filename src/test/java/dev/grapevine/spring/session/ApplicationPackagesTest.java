package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.GenericBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.mock.env.MockEnvironment;

@NullMarked
class ApplicationPackagesTest {

    @ComponentScan("com.acme.billing, ${module}")
    @ComponentScan(basePackageClasses = Test.class)
    private static class Modules {}

    @ComponentScan
    private static class OwnPackage {}

    @ComponentScan({"com.acme.*.web", "shop.**", "com", "org.*", "**.web"})
    private static class Wildcards {}

    /** Its context processes no annotations, so that nothing is scanned. */
    private static List<String> packages(Class<?> bean) {
        try (GenericApplicationContext context = new GenericApplicationContext()) {
            context.setEnvironment(new MockEnvironment().withProperty("module", "com.acme.stock"));
            AutoConfigurationPackages.register(context, "com.acme.app");
            context.registerBean(bean);
            GenericBeanDefinition unloadable = new GenericBeanDefinition();
            unloadable.setBeanClassName("com.acme.Absent");
            unloadable.setLazyInit(true);
            context.registerBeanDefinition("unloadable", unloadable);
            context.refresh();
            return ApplicationPackages.of(context);
        }
    }

    @Test
    void everyScannedPackageBelongsToTheApplication() {
        assertThat(packages(Modules.class))
                .containsExactly("com.acme.app", "com.acme.billing", "com.acme.stock", "org.junit.jupiter.api");
        assertThat(packages(OwnPackage.class)).containsExactly("com.acme.app", "dev.grapevine.spring.session");
    }

    @Test
    void aWildcardStandsForItsParentUnlessThatCoversMostLibraries() {
        assertThat(packages(Wildcards.class)).containsExactly("com.acme.app", "com.acme", "shop");
    }
}
