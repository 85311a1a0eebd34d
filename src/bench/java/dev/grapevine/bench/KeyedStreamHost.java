package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.StreamHost.Price;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.KeyedBrowserStream;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** A Spring Boot instance of {@link KeyedStreamBenchmark}. Its profile selects one controller, so that it pays for no other. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class KeyedStreamHost {

    @RestController
    @Profile("keyed")
    static class KeyedController {

        private final KeyedBrowserStream<Price> prices;

        KeyedController(BrowserStreams streams, Topic<Price> topic) {
            this.prices = streams.keyed(topic, Price::product);
        }

        @GetMapping("/prices/{product}")
        Flux<ServerSentEvent<Price>> prices(@PathVariable("product") String product, ServerWebExchange exchange) {
            return prices.select(product).events(exchange);
        }
    }

    /** The cost of WebFlux alone: the same messages and heartbeats from a sink per key, without cursors or a buffer. */
    @RestController
    @Profile("plain")
    static class PlainController {

        private static final String ID = "i".repeat(28);

        private final Map<String, Sinks.Many<Price>> sinks = new ConcurrentHashMap<>();
        private final Flux<ServerSentEvent<?>> heartbeats;

        PlainController(Topic<Price> topic, @Value("${grapevine.streams.heartbeat}") Duration heartbeat) {
            this.heartbeats = Flux.interval(Duration.ZERO, heartbeat).map(tick -> ServerSentEvent.builder("null")
                    .event("heartbeat")
                    .id(ID)
                    .build());
            topic.messages().subscribe(message -> {
                Sinks.Many<Price> sink = sinks.get(message.value().product());
                if (sink != null) {
                    sink.tryEmitNext(message.value());
                }
            });
        }

        @GetMapping("/prices/{product}")
        Flux<ServerSentEvent<?>> prices(@PathVariable("product") String product) {
            Sinks.Many<Price> sink = sinks.computeIfAbsent(
                    product, absent -> Sinks.many().multicast().directBestEffort());
            return Flux.merge(
                    sink.asFlux()
                            .map(price -> ServerSentEvent.builder(price).id(ID).build()),
                    heartbeats);
        }
    }

    @Bean
    Topic<Price> prices(Grapevine grapevine, GrapevineJson json) {
        return grapevine.topic(StreamHost.TOPIC, json.codec(Price.class));
    }

    public static void main(String[] args) throws Exception {
        ApplicationContext context = SpringApplication.run(KeyedStreamHost.class, args);
        Host.serve(port -> context.getEnvironment().getRequiredProperty("local.server.port"));
    }
}
