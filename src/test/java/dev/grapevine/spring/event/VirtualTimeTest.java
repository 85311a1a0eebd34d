package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

/** One bean is the clock of whatever the plugin does by itself. */
@SpringBootTest
@Tag("real-time")
class VirtualTimeTest {

    @Autowired
    SharedCaches caches;

    @Autowired
    VirtualTimeScheduler time;

    @Autowired
    @Qualifier(EventSupport.SCHEDULER) Scheduler events;

    @Test
    void stepVerifierLetsTheTimeOfCachesPass() {
        Sinks.Many<String> evicted = Sinks.many().unicast().onBackpressureBuffer();
        caches.registerTracked("prices", Codecs.utf8(), evicted::tryEmitNext, () -> evicted.tryEmitNext("all"));
        String markOfALostEviction = new MemberId(0, 1) + " 1 prices 1";

        StepVerifier.withVirtualTime(evicted::asFlux, () -> time, Long.MAX_VALUE)
                .then(() -> caches.awaitEvictions(markOfALostEviction).subscribe())
                .expectNoEvent(Duration.ofMillis(900))
                .thenAwait(Duration.ofSeconds(2))
                .expectNext("all")
                .thenCancel()
                .verify(Applications.SOON);
    }

    @Test
    void eventsAndTheBusTakeTheirThreadsFromItToo() {
        assertThat(events).isSameAs(time);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {
        @Bean(GrapevineAutoConfiguration.SCHEDULER)
        VirtualTimeScheduler time() {
            return VirtualTimeScheduler.create();
        }
    }
}
