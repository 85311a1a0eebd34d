package dev.grapevine.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.event.Shared;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Service;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The example of docs/operations/from-redis.md as it is after the change, and an event in place of a listener's message. */
@Tag("real-time")
class FromRedisGuideTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private static ConfigurableApplicationContext start(String seeds) {
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .properties(Map.of(
                        "spring.application.name", "shop", "grapevine.bind", "127.0.0.1:0", "grapevine.seeds", seeds))
                .run();
    }

    @Test
    void whatOneInstanceTellsTheOtherHears() {
        try (ConfigurableApplicationContext one = start("")) {
            Grapevine node = one.getBean(Grapevine.class);
            try (ConfigurableApplicationContext two =
                    start(node.self().address().toString())) {
                node.views().takeUntil(members -> members.size() == 2).blockLast(SOON);
                Price apple = new Price("apple", 42);
                StepVerifier.create(two.getBean(PriceFeed.class).all())
                        .then(() -> assertThat(one.getBean(PriceFeed.class)
                                        .changed(apple)
                                        .block(SOON))
                                .isEqualTo(apple))
                        .expectNext(apple)
                        .thenCancel()
                        .verify(SOON);

                one.publishEvent(new PriceChanged("apple", 43));
                Map<String, Long> shown = two.getBean(PriceListener.class).shown;
                Flux.interval(Duration.ofMillis(10))
                        .takeUntil(tick -> !shown.isEmpty())
                        .blockLast(SOON);
                assertThat(shown).containsExactly(Map.entry("apple", 43L));
            }
        }
    }

    @Test
    void theGuideQuotesThisFile() throws IOException {
        String here = squeezed(Files.readString(Path.of("src/test/java/dev/grapevine/guide/FromRedisGuideTest.java")));
        String after = Guides.blocks("from-redis.md", "diff").get(0).replaceAll("(?m)^-.*|^\\+", "");
        assertThat(here).contains(squeezed(after));
    }

    private static String squeezed(String code) {
        return code.replaceAll("\\s+", "");
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({PriceFeed.class, PriceListener.class})
    static class App {}
}

record Price(String item, long cents) {}

@Service
class PriceFeed {

    private final Topic<Price> prices;

    PriceFeed(Grapevine grapevine, GrapevineJson json) {
        prices = grapevine.topic("prices", json.codec(Price.class));
    }

    Mono<Price> changed(Price price) {
        return prices.publish(price).thenReturn(price);
    }

    Flux<Price> all() {
        return prices.messages().map(Message::value);
    }
}

@Shared("price-changed")
record PriceChanged(String item, long cents) {}

class PriceListener {

    final Map<String, Long> shown = new ConcurrentHashMap<>();

    @EventListener
    void on(PriceChanged event) {
        shown.put(event.item(), event.cents());
    }
}
