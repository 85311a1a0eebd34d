package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.shared.Events;
import dev.grapevine.shared.Events.Said;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.test.GrapevineCluster;
import dev.grapevine.topic.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** An application on a simulated node: nothing happens there but while the test lets time pass. */
@SpringBootTest(properties = "grapevine.caches=prices")
@GrapevineCluster(members = 3, simulated = true)
@Tag("ci")
@Tag("real-time")
class SimulatedApplicationTest {

    private static final Duration AT_ONCE = Duration.ofMillis(50);

    @Autowired
    SimulatedCluster cluster;

    @Autowired
    Grapevine grapevine;

    @Autowired
    ApplicationContext application;

    @Autowired
    Seen seen;

    @Autowired
    CacheManager caches;

    @Test
    void theNodeHasJoinedAndMetTheOthers() {
        assertThat(grapevine).isSameAs(cluster.node(0));
        assertThat(grapevine.currentState()).isEqualTo(JoinState.JOINED);
        assertThat(cluster.node(2).members()).hasSize(3);
    }

    @Test
    void theStartAdvancesVirtualTimeUntilTheBrowserStreamsAreReady() {
        assertThat(application.getBean(App.class).wereStreamsReady).isTrue();
    }

    @Test
    void anEventGoesOutAndComesInAsTimePasses() {
        List<String> heard = new ArrayList<>();
        cluster.node(1)
                .topic(GrapevineEventsAutoConfiguration.TOPIC, Codecs.bytes())
                .messages()
                .map(Message::value)
                .subscribe(event -> heard.add(EventFrame.decode(event).payload().utf8()));
        cluster.advance(AT_ONCE);

        application.publishEvent(new Said("application", "hello"));
        assertThat(heard).isEmpty();
        cluster.advance(AT_ONCE);
        assertThat(heard).containsExactly("{\"by\":\"application\",\"what\":\"hello\"}");

        Bytes answer = new EventFrame("said", Bytes.utf8("{\"by\":\"node 1\",\"what\":\"hello too\"}")).encode();
        cluster.node(1)
                .topic(GrapevineEventsAutoConfiguration.TOPIC, Codecs.bytes())
                .publish(answer)
                .subscribe();
        assertThat(seen.count()).isZero();
        cluster.advance(AT_ONCE);
        assertThat(seen.first(1)).containsExactly(new Said("node 1", "hello too"));
    }

    @Test
    void aCacheForgetsWhatAnotherMemberEvictsAndKeepsTheReloadedValue() {
        Cache prices = caches.getCache("prices");
        SharedCache<String> other = new SharedCaches(cluster.node(1), cluster.scheduler())
                .registerTracked("prices", Codecs.utf8(), key -> {}, () -> {});
        cluster.advance(Duration.ofSeconds(5));

        prices.put("apple", "old");
        other.evict("sapple"); // as the key of a Spring cache is written
        assertThat(prices.get("apple")).isNotNull();
        cluster.advance(AT_ONCE);
        assertThat(prices.get("apple")).isNull();

        prices.put("apple", "reloaded");
        cluster.advance(Duration.ofSeconds(5));
        assertThat(prices.get("apple", String.class)).isEqualTo("reloaded");
    }

    @Test
    void theContextClosesAtOnceAlsoWhileSomethingWaitsToBeTold() throws Exception {
        TestContext test = new TestContextManager(Other.class).getTestContext();
        Grapevine node = test.getApplicationContext().getBean(Grapevine.class);
        Objects.requireNonNull(
                        test.getApplicationContext().getBean(CacheManager.class).getCache("prices"))
                .evict("apple");

        assertTimeout(Duration.ofSeconds(20), () -> test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE));

        assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
    }

    @SpringBootTest(classes = App.class, properties = "grapevine.caches=prices")
    @GrapevineCluster(members = 2, simulated = true)
    static class Other {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    @AutoConfigurationPackage(basePackageClasses = Events.class)
    @Import(Seen.class)
    static class App {

        private final Seen seen;
        private boolean wereStreamsReady;

        App(Seen seen) {
            this.seen = seen;
        }

        @EventListener
        void onReady(ApplicationReadyEvent event) {
            BrowserStreams streams = event.getApplicationContext().getBean(BrowserStreams.class);
            wereStreamsReady = streams.ready().toFuture().isDone();
        }

        @EventListener
        void on(RemoteEvent<Said> event) {
            seen.add(event.getPayload());
        }
    }
}
