package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.grapevine.Grapevine;
import dev.grapevine.queue.Job;
import dev.grapevine.request.Request;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.aot.generate.GenerationContext;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.beans.factory.aot.AotServices;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Which methods are accepted, and how their beans are called, in a context without {@code SpringApplication}. */
@NullMarked
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // the signatures are what is tested
@Tag("ci")
@Tag("real-time")
class HandlerMethodsTest {

    private final ApplicationContextRunner withoutJson = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(GrapevineAutoConfiguration.class, GrapevineHandlersAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=methods", "grapevine.bind=127.0.0.1:0");

    private final ApplicationContextRunner runner =
            withoutJson.withConfiguration(AutoConfigurations.of(GrapevineJsonAutoConfiguration.class));

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMethodIsCalledThroughItsBeansProxy(boolean cglib) {
        runner.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class))
                .withPropertyValues("spring.aop.proxy-target-class=" + cglib)
                .withUserConfiguration(Transactions.class)
                .withBean("ledger", Ledger.class)
                .run(context -> {
                    assertThat(AopUtils.isCglibProxy(context.getBean("ledger"))).isEqualTo(cglib);
                    assertReply(context, "tea in a transaction: true");
                });
    }

    @Test
    void aLazyBeanIsFound() {
        runner.withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withBean(Ledger.class)
                .run(context -> assertReply(context, "tea in a transaction: false"));
    }

    @Test
    void aScopedBeanIsOneHandlerThatIsResolvedForEachCall() {
        runner.withUserConfiguration(Scoped.class).run(context -> {
            assertReply(context, "tea 1");
            assertReply(context, "tea 1");
        });
    }

    private static void assertReply(ApplicationContext context, String reply) {
        GrapevineJson json = context.getBean(GrapevineJson.class);
        StepVerifier.create(context.getBean(Grapevine.class)
                        .service("ledger", json.codec(String.class), json.codec(String.class))
                        .request("tea"))
                .expectNext(reply)
                .expectComplete()
                .verify(Duration.ofSeconds(20));
    }

    static Stream<Arguments> invalid() {
        return Stream.of(
                arguments(NoParameter.class, "it has 0 parameters"),
                arguments(RawJob.class, "a Job<T> with the value's type"),
                arguments(WrongEnvelope.class, "its parameter is a dev.grapevine.request.Request<java.lang.String>"),
                arguments(ReactiveParameter.class, "its parameter is a reactor.core.publisher.Flux"),
                arguments(PlainFuture.class, "Return a CompletableFuture"),
                arguments(BlankName.class, "name"),
                arguments(UnknownPlaceholder.class, "Could not resolve placeholder 'nowhere'"),
                arguments(WordAsConcurrency.class, "from 1 to 65536, but was 'many'"),
                arguments(NotInTheInterface.class, "Declare it in an interface"),
                arguments(FinalMethod.class, "neither private nor final"));
    }

    @ParameterizedTest
    @MethodSource("invalid")
    void anInvalidMethodFailsTheStartUnderItsName(Class<?> bean, String reason) {
        runner.withUserConfiguration(Transactions.class).withBean(bean).run(context -> assertThat(context)
                .getFailure()
                .hasMessageContainingAll("method " + bean.getName() + ".handle: ", reason));
    }

    @Test
    void twoMethodsForOneNameFailTheStartUnderBothNames() {
        runner.withBean(Ledger.class).withBean(Tally.class).run(context -> assertThat(context)
                .getFailure()
                .hasMessageContainingAll("Ledger.handle", "Tally.handle", "service 'ledger' is already handled"));
    }

    @Test
    void jsonIsRequiredOnlyByAnApplicationThatHasAHandler() {
        withoutJson.run(context -> assertThat(context).hasNotFailed());
        withoutJson.withBean(Ledger.class).run(context -> assertThat(context)
                .getFailure()
                .hasMessageContainingAll("Ledger.handle", "jackson-databind"));
    }

    @Test
    void anApplicationStartsWithAMockedNodeAndWithNone() {
        Grapevine mock = (Grapevine) Proxy.newProxyInstance(
                Grapevine.class.getClassLoader(),
                new Class<?>[] {Grapevine.class},
                (proxy, method, arguments) -> method.getReturnType() == Mono.class ? Mono.never() : null);
        ApplicationContextRunner ledger = runner.withBean(Ledger.class);
        ledger.withBean(Grapevine.class, () -> mock)
                .run(context -> assertThat(context).hasNotFailed());
        ledger.withPropertyValues("grapevine.enabled=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aNativeImageCanCallTheMethodsAndSerializeTheirValues() throws NoSuchMethodException {
        RuntimeHints hints = new RuntimeHints();
        GenerationContext generation = (GenerationContext) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {GenerationContext.class},
                (proxy, method, arguments) -> hints);
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("quotes", new RootBeanDefinition(Quotes.class));

        AotServices.factories().load(BeanRegistrationAotProcessor.class).stream()
                .filter(HandlerHints.class::isInstance)
                .map(ours -> ours.processAheadOfTime(RegisteredBean.of(beans, "quotes")))
                .forEach(contribution -> contribution.applyTo(generation, null));

        assertThat(RuntimeHintsPredicates.reflection()
                        .onMethodInvocation(Quotes.class.getDeclaredMethod("handle", Request.class)))
                .accepts(hints);
        assertThat(Stream.of(Query.class, Shop.Price.class)).allMatch(type -> RuntimeHintsPredicates.reflection()
                .onType(type)
                .withMemberCategory(MemberCategory.INVOKE_DECLARED_CONSTRUCTORS)
                .test(hints));
    }

    record Query(String item) {}

    static class Quotes {
        @GrapevineResponder("quotes")
        Flux<Shop.Price> handle(Request<Query> request) {
            return Flux.empty();
        }
    }

    public interface Book<T> {
        String handle(T entry);
    }

    static class Ledger implements Book<String> {
        @Override
        @Transactional
        @GrapevineResponder("ledger")
        public String handle(String entry) {
            return entry + " in a transaction: " + TransactionSynchronizationManager.isActualTransactionActive();
        }
    }

    static class Tally {
        private int calls;

        @GrapevineResponder("ledger")
        String handle(String entry) {
            return entry + " " + ++calls;
        }
    }

    static class NoParameter {
        @GrapevineWorker("q")
        void handle() {}
    }

    static class RawJob {
        @GrapevineWorker("q")
        @SuppressWarnings("rawtypes")
        void handle(Job job) {}
    }

    static class WrongEnvelope {
        @GrapevineWorker("q")
        void handle(Request<String> request) {}
    }

    static class ReactiveParameter {
        @GrapevineResponder("s")
        void handle(Flux<String> requests) {}
    }

    static class PlainFuture {
        @GrapevineWorker("q")
        Future<String> handle(String job) {
            return CompletableFuture.completedFuture(job);
        }
    }

    static class BlankName {
        @GrapevineWorker(" ")
        void handle(String job) {}
    }

    static class UnknownPlaceholder {
        @GrapevineResponder("${nowhere}")
        void handle(String request) {}
    }

    static class WordAsConcurrency {
        @GrapevineWorker(value = "q", concurrency = "many")
        void handle(String job) {}
    }

    @Transactional
    static class NotInTheInterface implements Runnable {
        @Override
        public void run() {}

        @GrapevineWorker("q")
        public void handle(String job) {}
    }

    @Transactional
    static class FinalMethod {
        @GrapevineWorker("q")
        public final void handle(String job) {}
    }

    @Configuration(proxyBeanMethods = false)
    static class Scoped {
        @Bean
        @Scope(scopeName = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
        Tally tally() {
            return new Tally();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    static class Transactions {
        @Bean
        NoDatabase transactionManager() {
            return new NoDatabase();
        }
    }

    @SuppressWarnings("serial")
    static class NoDatabase extends AbstractPlatformTransactionManager {
        @Override
        protected Object doGetTransaction() {
            return new Object();
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {}

        @Override
        protected void doCommit(DefaultTransactionStatus status) {}

        @Override
        protected void doRollback(DefaultTransactionStatus status) {}
    }
}
