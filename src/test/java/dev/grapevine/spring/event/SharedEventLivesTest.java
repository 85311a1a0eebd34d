package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.shared.Events;
import dev.grapevine.shared.Events.Said;
import dev.grapevine.spring.event.EventCounts.Outcome;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/** Events at all times of an application's life. */
@Tag("ci")
@Tag("real-time")
class SharedEventLivesTest {

    @Test
    void whatAnInstanceSaysWhileItStartsAndAsItStopsIsHeard() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext one = applications.start("one");
            ConfigurableApplicationContext two = applications.start("two");
            applications.stop(two);

            assertThat(one.getBean(Seen.class).first(2))
                    .containsExactly(new Said("two", "starts"), new Said("two", "stops"));
        }
    }

    @Test
    void anEventOfAChildContextIsSentOnceAndOneOfOthersHeardOnce() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext[] two = applications.startAll("one", "two");
            try (ConfigurableApplicationContext child = new SpringApplicationBuilder(App.class)
                    .parent(two[0])
                    .web(WebApplicationType.NONE)
                    .properties("spring.application.name=events", "grapevine.name=child")
                    .run()) {
                child.publishEvent(new Said("child", "something"));
                two[1].getBean(Seen.class).await(new Said("child", "something"));
                two[1].publishEvent(new Said("two", "last"));
                two[0].getBean(Seen.class).await(new Said("two", "last"));
            }
            two[0].publishEvent(new Said("one", "last"));
            two[1].getBean(Seen.class).await(new Said("one", "last"));

            assertThat(two[1].getBean(Seen.class).first(5))
                    .containsExactly(
                            new Said("child", "starts"),
                            new Said("child", "something"),
                            new Said("child", "stops"),
                            new Said("one", "stops"), // the parent is told of the end of its child
                            new Said("one", "last"));
            assertThat(two[0].getBean(Seen.class).count()).isEqualTo(2);
        }
    }

    @Test
    void anInstanceAloneHasNoTroubleWithItsEvents() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext alone = applications.start("alone");

            alone.publishEvent(new Said("alone", "something"));

            Applications.awaitCount(alone, Outcome.SENT, 2);
            for (Outcome outcome : Outcome.values()) {
                assertThat(Applications.count(alone, outcome)).isEqualTo(outcome == Outcome.SENT ? 2 : 0);
            }
        }
    }

    @Test
    @Tag("full")
    void instancesThatAreReplacedOneByOneHearEachOther() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext old = applications.startAll("0", "0b")[0];
            for (int i = 1; i <= 3; i++) {
                ConfigurableApplicationContext next = applications.start(Integer.toString(i));
                Applications.awaitMembers(old, 3);
                Applications.awaitMembers(next, 3);
                Said toOld = new Said("next", "to " + i);
                Said toNext = new Said("old", "to " + i);
                next.publishEvent(toOld);
                old.publishEvent(toNext);
                old.getBean(Seen.class).await(toOld);
                next.getBean(Seen.class).await(toNext);
                applications.stop(old);
                Applications.awaitMembers(next, 2);
                old = next;
            }
        }
    }

    @Test
    void aContextThatWasStoppedAndStartedAgainHearsAndIsHeard() {
        try (Applications applications = new Applications(App.class)) {
            ConfigurableApplicationContext[] two = applications.startAll("one", "two");
            two[1].stop();
            two[1].start();
            Applications.awaitMembers(two[0], 2);
            Applications.awaitMembers(two[1], 2);

            two[0].publishEvent(new Said("one", "again"));
            two[1].publishEvent(new Said("two", "again"));

            two[1].getBean(Seen.class).await(new Said("one", "again"));
            two[0].getBean(Seen.class).await(new Said("two", "again"));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @AutoConfigurationPackage(basePackageClasses = Events.class)
    @Import(Seen.class)
    static class App implements InitializingBean {

        private final Seen seen;
        private final ApplicationEventPublisher publisher;
        private final String name;

        App(Seen seen, ApplicationEventPublisher publisher, @Value("${grapevine.name}") String name) {
            this.seen = seen;
            this.publisher = publisher;
            this.name = name;
        }

        @Override
        public void afterPropertiesSet() {
            publisher.publishEvent(new Said(name, "starts"));
        }

        @EventListener
        void stops(ContextClosedEvent event) {
            publisher.publishEvent(new Said(name, "stops"));
        }

        @EventListener
        void on(RemoteEvent<Said> event) {
            seen.add(event.getPayload());
        }
    }
}
