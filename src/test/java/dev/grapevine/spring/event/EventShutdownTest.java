package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.test.GrapevineCluster;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.test.annotation.DirtiesContext;

/** An application that stops right after a burst of events, in virtual time. */
@NullMarked
@SpringBootTest(classes = SharedEventsTest.App.class)
@GrapevineCluster(members = 2, simulated = true)
@DirtiesContext
@Tag("real-time")
@Tag("full")
class EventShutdownTest {

    @Test
    void queuedEventsAreSentBeforeTheNodeStops(
            @Autowired SimulatedCluster cluster, @Autowired ConfigurableApplicationContext application) {
        AtomicInteger received = new AtomicInteger();
        cluster.node(1)
                .topic(GrapevineEventsAutoConfiguration.TOPIC, Codecs.bytes())
                .messages()
                .subscribe(event -> received.incrementAndGet());
        cluster.faults().bandwidth(10_000_000);
        cluster.advance(Duration.ofSeconds(2));
        for (int i = 0; i < 100_000; i++) {
            application.publishEvent(new SharedEventsTest.Changed<>("x".repeat(300)));
        }

        // The test framework restarts a stopped context, so only the lifecycles are stopped, in Spring's order.
        application.getBeansOfType(SmartLifecycle.class).values().stream()
                .sorted(Comparator.comparingInt(SmartLifecycle::getPhase).reversed())
                .forEach(SmartLifecycle::stop);

        cluster.advance(Duration.ofSeconds(5));
        assertThat(received).hasValue(100_000);
    }
}
