package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.shared.Events;
import dev.grapevine.shared.Events.Breaks;
import dev.grapevine.shared.Events.PriceChanged;
import dev.grapevine.spring.event.EventCounts.Outcome;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.ResolvableType;
import org.springframework.core.ResolvableTypeProvider;
import org.springframework.core.annotation.Order;

/** Applications that tell each other their events, over loopback. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
class SharedEventsTest {

    record Private(String item) {}

    record Changed<T>(T value) implements ResolvableTypeProvider {
        @Override
        public ResolvableType getResolvableType() {
            return ResolvableType.forClassWithGenerics(Changed.class, value.getClass());
        }
    }

    private static Seen seen(ConfigurableApplicationContext context) {
        return context.getBean(Seen.class);
    }

    @Test
    void anEventReachesThePlainListenersOfEveryInstanceOnceAndIsNotSentOn() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext[] three = applications.startAll("one", "two", "three");
            PriceChanged apple = new PriceChanged("apple", 42);
            PriceChanged pear = new PriceChanged("pear", 7);

            three[0].publishEvent(new Private("stays here"));
            three[0].publishEvent(apple);
            String one = Applications.node(three[0]).self().origin().toString();
            assertThat(seen(three[1]).first(2)).containsExactly(apple, one);
            assertThat(seen(three[2]).first(2)).containsExactly(apple, one);
            three[1].publishEvent(pear);

            // Had the second one sent on the apple, it would stand before its own pear.
            String two = Applications.node(three[1]).self().origin().toString();
            assertThat(seen(three[0]).first(4)).containsExactly(new Private("stays here"), apple, pear, two);
            assertThat(seen(three[2]).first(4)).containsExactly(apple, one, pear, two);
            assertThat(seen(three[1]).first(3)).containsExactly(apple, one, pear);
            assertThat(three[0].getBean(SimpleMeterRegistry.class)
                            .get("grapevine.events")
                            .tags("topic", "spring.events", "outcome", "sent")
                            .functionCounter()
                            .count())
                    .isEqualTo(1);
        }
    }

    @Test
    @Tag("full")
    void allEventsOfALoopArriveInOrder() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext[] two = applications.startAll("one", "two");

            LongStream.range(0, 100_000).forEach(number -> two[0].publishEvent(new Changed<>(number)));

            assertThat(seen(two[1]).first(100_000, Duration.ofMinutes(2)))
                    .isEqualTo(LongStream.range(0, 100_000)
                            .mapToObj(number -> "number " + number)
                            .toArray());
        }
    }

    @Test
    @Tag("ci")
    void ofAGenericEventTheListenersOfItsOwnTypeAreCalled() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext[] two = applications.startAll("one", "two");

            two[0].publishEvent(new Changed<>("text"));
            two[0].publishEvent(new Changed<>(4711L));
            two[0].publishEvent(new Changed<>(true)); // is not shared
            two[0].publishEvent(new PriceChanged("apple", 1));

            assertThat(seen(two[1]).first(3)).containsExactly("text of 4", "number 4711", new PriceChanged("apple", 1));
        }
    }

    @Test
    @Tag("ci")
    void aListenerThatThrowsIsLoggedOnceAndTheNextEventGoesOn(CapturedOutput output) {
        try (Applications applications = new Applications(App.class, Fragile.class)) {
            ConfigurableApplicationContext[] two = applications.startAll("one", "two");

            two[0].publishEvent(new Breaks(1));
            two[0].publishEvent(new Breaks(2));
            two[0].publishEvent(new PriceChanged("apple", 1));

            assertThat(seen(two[1]).first(1)).containsExactly(new PriceChanged("apple", 1));
            assertThat(Applications.count(two[1], Outcome.LISTENER_FAILED)).isEqualTo(2);
            assertThat(output.getOut().split("A listener failed on event", -1)).hasSize(2);
            assertThat(output).contains("'breaks'").contains("Broken by 1").doesNotContain("Broken by 2");
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Fragile {
        @EventListener
        void on(RemoteEvent<Breaks> event) {
            throw new IllegalStateException("Broken by " + event.getPayload().number());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @AutoConfigurationPackage(basePackageClasses = Events.class)
    @Import(Seen.class)
    static class App {

        private final Seen seen;

        App(Seen seen) {
            this.seen = seen;
        }

        @Order(1)
        @EventListener
        void on(PriceChanged event) {
            seen.add(event);
        }

        @Order(2)
        @EventListener
        void fromElsewhere(RemoteEvent<PriceChanged> event) {
            seen.add(event.getOrigin().toString());
        }

        @EventListener
        void on(Private event) {
            seen.add(event);
        }

        @EventListener
        void onText(Changed<String> event) {
            seen.add("text of " + event.value().length());
        }

        @EventListener
        void onNumber(Changed<Long> event) {
            seen.add("number " + event.value().longValue());
        }

        @Bean
        SharedEvent<Changed<String>> textChanged() {
            return new SharedEvent<>("text-changed", new ParameterizedTypeReference<>() {});
        }

        @Bean
        SharedEvent<Changed<Long>> numberChanged() {
            return new SharedEvent<>("number-changed", new ParameterizedTypeReference<>() {});
        }

        @Bean
        SimpleMeterRegistry registry() {
            return new SimpleMeterRegistry();
        }
    }
}
