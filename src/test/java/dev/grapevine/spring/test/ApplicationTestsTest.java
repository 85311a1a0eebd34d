package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.test.GrapevineCluster;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Message;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import reactor.test.StepVerifier;

/** Tests of applications as people write them, with the contexts that Spring keeps for them. */
@SpringBootTest(properties = "grapevine.metadata.stage=test")
@GrapevineCluster(members = 3)
@Tag("ci")
@Tag("real-time")
class ApplicationTestsTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    @Autowired
    Grapevine grapevine;

    @Autowired
    LoopbackCluster cluster;

    @Test
    void theApplicationIsTheFirstMemberOfAClusterThatHasMet() {
        assertThat(cluster.node(0)).isSameAs(grapevine);
        assertThat(cluster.size()).isEqualTo(3);
        assertThat(grapevine.members()).hasSize(3);
        assertThat(cluster.node(2).members()).hasSize(3);
    }

    @Test
    void theOthersAreBuiltOfItsProperties() {
        assertThat(cluster.node(1).self().metadata()).containsEntry("stage", "test");
        assertThat(cluster.node(1).cluster()).isEqualTo(grapevine.cluster()).startsWith("test-");
        assertThat(grapevine.members().stream().map(Member::name)).contains("node-1", "node-2");
    }

    @Test
    void whatTheApplicationPublishesReachesTheOthers() {
        StepVerifier.create(cluster.node(2)
                        .topic("prices", Codecs.utf8())
                        .messages()
                        .map(Message::value)
                        .next())
                .then(() ->
                        grapevine.topic("prices", Codecs.utf8()).publish("42").block(SOON))
                .expectNext("42")
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void contextsThatAreOpenAtOnceAreStrangers() throws Exception {
        TestContext one = new TestContextManager(Plain.class).getTestContext();
        TestContext same = new TestContextManager(PlainToo.class).getTestContext();
        TestContext other = new TestContextManager(Other.class).getTestContext();
        try {
            Grapevine first = node(one.getApplicationContext());
            Grapevine second = node(other.getApplicationContext());

            assertThat(node(same.getApplicationContext())).isSameAs(first);
            assertThat(first.cluster()).isNotEqualTo(second.cluster());
            assertThat(first.self().address().host()).isEqualTo("127.0.0.1");
            assertThat(first.self().address()).isNotEqualTo(second.self().address());
            assertThat(first.members()).hasSize(1);
        } finally {
            one.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
            other.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
        }
    }

    private static Grapevine node(ApplicationContext context) {
        return context.getBean(Grapevine.class);
    }

    @SpringBootTest(classes = App.class)
    static class Plain {}

    @SpringBootTest(classes = App.class)
    static class PlainToo {}

    @SpringBootTest(classes = App.class, properties = "colour=green")
    static class Other {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}
}
