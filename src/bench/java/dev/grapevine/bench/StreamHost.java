package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.topic.Topic;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.channel.ChannelOption;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.reactor.netty.NettyServerCustomizer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** A Spring Boot instance of {@link StreamBenchmark}, with the controller of the manual. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class StreamHost {

    static final String TOPIC = "prices";

    /** About 100 bytes of JSON. */
    record Price(int number, long publishedNanos, String product) {

        static Price now(int number) {
            return new Price(number, System.nanoTime(), "p".repeat(45));
        }
    }

    @RestController
    static class PriceController {

        private final BrowserStream<Price> prices;

        PriceController(BrowserStreams streams, Topic<Price> topic) {
            this.prices = streams.of(topic);
        }

        @GetMapping("/prices")
        Flux<ServerSentEvent<Price>> prices(ServerWebExchange exchange) {
            return prices.events(exchange);
        }
    }

    /** The cost of WebFlux alone: the same events without cursors or a buffer. A client that does not keep up misses messages. */
    @RestController
    static class PlainController {

        private static final String ID = "i".repeat(28);

        private final Sinks.Many<Price> prices = Sinks.many().multicast().directBestEffort();

        PlainController(Topic<Price> topic) {
            topic.messages().subscribe(message -> prices.tryEmitNext(message.value()));
        }

        @GetMapping("/heartbeats")
        Flux<ServerSentEvent<String>> heartbeats() {
            return Flux.interval(Duration.ZERO, Duration.ofSeconds(15))
                    .map(tick -> ServerSentEvent.builder("").event("heartbeat").build());
        }

        @GetMapping("/plain")
        Flux<ServerSentEvent<Price>> plain() {
            return prices.asFlux()
                    .map(price -> ServerSentEvent.builder(price).id(ID).build())
                    .startWith(
                            ServerSentEvent.<Price>builder().event("heartbeat").build());
        }
    }

    @Bean
    Topic<Price> prices(Grapevine grapevine, GrapevineJson json) {
        return grapevine.topic(TOPIC, json.codec(Price.class));
    }

    /** On loopback the kernel would otherwise take megabytes for each client that does not read. */
    @Bean
    @ConditionalOnProperty("send-buffer")
    NettyServerCustomizer smallSendBuffer() {
        return server -> server.childOption(ChannelOption.SO_SNDBUF, Integer.getInteger("send-buffer"));
    }

    public static void main(String[] args) throws Exception {
        ApplicationContext context = SpringApplication.run(StreamHost.class, args);
        Host.serve(command -> switch (command[0]) {
            case "port" -> context.getEnvironment().getRequiredProperty("local.server.port");
            case "buffered" ->
                Long.toString((long) context.getBean(MeterRegistry.class)
                        .get("grapevine.streams.buffered")
                        .gauge()
                        .value());
            case "resets" ->
                context.getBean(MeterRegistry.class).get("grapevine.streams.resets").functionCounters().stream()
                        .map(counter -> counter.getId().getTag("reason") + " " + (long) counter.count())
                        .toList()
                        .toString();
            case "heap" -> Long.toString(heap());
            case "direct" ->
                Long.toString(((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT)
                        .metric()
                        .usedDirectMemory());
            default -> throw new IllegalArgumentException("Unknown command " + command[0]);
        });
    }

    private static long heap() {
        System.gc();
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
