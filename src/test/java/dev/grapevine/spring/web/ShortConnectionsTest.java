package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** A proxy such as Envoy ends each response before the first periodic heartbeat. */
class ShortConnectionsTest {

    private final StreamCluster site = new StreamCluster(2);

    @Test
    void aFilteredStreamIsNotResetAfterTheRetention() {
        assertNothingIsMissed(node -> site.news(node).filter("mine"::equals));
    }

    @Test
    void aKeyedStreamIsNotResetAfterTheRetention() {
        IntFunction<BrowserStream<String>> stream = node ->
                site.streams(node).keyed(site.topic(node, "news"), text -> text).select("mine");
        site.open(stream.apply(1));
        assertNothingIsMissed(stream);
    }

    private void assertNothingIsMissed(IntFunction<BrowserStream<String>> stream) {
        Browser<String> browser = new Browser<>();
        for (int round = 0; round < 30; round++) {
            site.connect(browser, stream.apply(round % 2));
            site.publish(1, "theirs");
            site.cluster.advance(Duration.ofSeconds(12));
            browser.disconnect();
        }
        site.publish(1, "mine");
        site.connect(browser, stream.apply(0));

        assertThat(browser.seen()).containsExactly("mine");
    }
}
