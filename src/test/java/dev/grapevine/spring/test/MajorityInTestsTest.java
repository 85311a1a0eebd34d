package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.test.GrapevineCluster;
import java.time.Duration;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** An application's tests run under production's rule, but without its number of instances. */
@NullMarked
@Tag("ci")
class MajorityInTestsTest {

    private static final Duration WAIT = Duration.ofSeconds(30);

    @Test
    void onlyTheLargerSideOfAPartitionSellsTheLastSeat() {
        run(Simulated.class, context -> {
            SimulatedCluster cluster = context.getBean(SimulatedCluster.class);
            Leases leases = context.getBean(Leases.class);
            IntFunction<AtomicMap<String, String>> seats =
                    member -> cluster.node(member).atomicMap("seats", Codecs.utf8(), leases.rule());
            cluster.await(seats.apply(0).put("A1", "free"), WAIT);
            cluster.partition(Set.of(0), Set.of(1, 2));
            cluster.advance(Duration.ofSeconds(40));

            assertThat(Stream.of(0, 1)
                            .map(member -> seats.apply(member).compareAndSet("A1", "free", "buyer" + member))
                            .map(sale -> cluster.await(sale.onErrorReturn(false), WAIT)))
                    .containsExactly(false, true);
        });
    }

    @Test
    @Tag("real-time")
    void aLoneNodeLocksAlthoughACustomizerExpectsThree() {
        run(Customized.class, context -> StepVerifier.create(
                        context.getBean(Leases.class).tryRun("a", lease -> Mono.empty()))
                .expectNext(true)
                .expectComplete()
                .verify(Await.PATIENCE));
    }

    @Test
    @Tag("real-time")
    void aTestKeepsItsOwnExpectedMembers() {
        run(Sized.class, context -> assertThat(
                        context.getBean(Grapevine.class).currentQuorum().expected())
                .isEqualTo(3));
    }

    private static void run(Class<?> test, Consumer<ApplicationContext> check) {
        TestContext context = new TestContextManager(test).getTestContext();
        try {
            check.accept(context.getApplicationContext());
        } finally {
            context.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
        }
    }

    @SpringBootTest(classes = App.class)
    @GrapevineCluster(members = 3, simulated = true)
    static class Simulated {}

    @SpringBootTest(classes = {App.class, Production.class})
    static class Customized {}

    @SpringBootTest(
            classes = {App.class, Production.class},
            properties = "grapevine.expected-members=3")
    static class Sized {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}

    @Configuration(proxyBeanMethods = false)
    static class Production {
        @Bean
        GrapevineBuilderCustomizer size() {
            return builder -> builder.expectedMembers(3);
        }
    }
}
