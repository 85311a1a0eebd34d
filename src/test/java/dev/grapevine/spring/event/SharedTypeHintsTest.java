package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.shared.Events;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import org.springframework.aot.generate.GenerationContext;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.beans.factory.aot.AotServices;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.ParameterizedTypeReference;

/** What a native image is told of the types that are shared. */
class SharedTypeHintsTest {

    record Stock(int left) {}

    record Counted<T>(T what) {}

    @Test
    void sharedTypesAndWhatTheyAreMadeOfCanBeWrittenAndRead() {
        RuntimeHints hints = new RuntimeHints();
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            AutoConfigurationPackages.register(context, Events.class.getPackageName());
            context.register(App.class);
            context.refresh();
            contribute(context, hints);
        }

        for (Class<?> type : new Class<?>[] {Events.PriceChanged.class, Counted.class, Stock.class}) {
            assertThat(RuntimeHintsPredicates.reflection()
                            .onType(type)
                            .withMemberCategory(MemberCategory.INVOKE_DECLARED_CONSTRUCTORS))
                    .accepts(hints);
        }
    }

    @Test
    void cacheKeysAndSrvSeedsHaveHints() throws ClassNotFoundException {
        RuntimeHints hints = new RuntimeHints();

        AotServices.factories().load(RuntimeHintsRegistrar.class).stream()
                .filter(registrar -> registrar.getClass().getName().startsWith("dev.grapevine."))
                .forEach(registrar -> registrar.registerHints(hints, null));

        assertThat(RuntimeHintsPredicates.reflection().onFieldAccess(SimpleKey.class, "params"))
                .accepts(hints);
        assertThat(RuntimeHintsPredicates.reflection()
                        .onType(Class.forName("com.sun.jndi.dns.DnsContextFactory"))
                        .withMemberCategory(MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS))
                .accepts(hints);
    }

    /** As Spring does for each bean, with the processors that it finds on the class path. */
    private static void contribute(AnnotationConfigApplicationContext context, RuntimeHints hints) {
        GenerationContext generation = (GenerationContext) Proxy.newProxyInstance(
                SharedTypeHintsTest.class.getClassLoader(),
                new Class<?>[] {GenerationContext.class},
                (proxy, method, arguments) -> method.getName().equals("getRuntimeHints") ? hints : null);
        BeanRegistrationAotProcessor ours = AotServices.factories().load(BeanRegistrationAotProcessor.class).stream()
                .filter(SharedTypeHints.class::isInstance)
                .findFirst()
                .orElseThrow();
        for (String bean : context.getBeanDefinitionNames()) {
            BeanRegistrationAotContribution contribution =
                    ours.processAheadOfTime(RegisteredBean.of(context.getDefaultListableBeanFactory(), bean));
            if (contribution != null) {
                contribution.applyTo(generation, null);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Import(SharedTypeScan.class)
    static class App {
        @Bean
        SharedEvent<Counted<Stock>> counted() {
            return new SharedEvent<>("counted", new ParameterizedTypeReference<>() {});
        }
    }
}
