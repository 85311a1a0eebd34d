package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.web.BrowserStream;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.EventListener;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;

/**
 * The manual's controller on default settings. The test publishes to the topic "numbers", and each instance to "ticks".
 * The profile hides it from the sample's component scan.
 */
@Profile(NumbersApplication.NAME)
@EnableAutoConfiguration
@RestController
class NumbersApplication {

    static final String NAME = "numbers";

    private final Grapevine grapevine;
    private final Topic<String> tickTopic;
    private final BrowserStream<String> numbers;
    private final BrowserStream<String> ticks;

    NumbersApplication(Grapevine grapevine, BrowserStreams streams) {
        this.grapevine = grapevine;
        this.tickTopic = grapevine.topic("ticks", Codecs.utf8());
        this.numbers = streams.of(grapevine.topic("numbers", Codecs.utf8()));
        this.ticks = streams.of(tickTopic);
    }

    public static void main(String[] args) {
        ParentProcessWatcher.start();
        SpringApplication.run(NumbersApplication.class, args);
    }

    /** Starts an instance in a child process, without the sample's properties. */
    static Process start(String name, String seed, Path log) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx192m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        NumbersApplication.class.getName(),
                        "--spring.config.name=" + NAME,
                        "--spring.profiles.active=" + NAME,
                        "--spring.application.name=" + NAME,
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--grapevine.name=" + name,
                        "--grapevine.bind=127.0.0.1:0",
                        "--grapevine.seeds=" + seed)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    @EventListener(ApplicationReadyEvent.class)
    void tick() {
        Flux<String> own = Flux.interval(Duration.ofMillis(50))
                .onBackpressureDrop()
                .index((number, tick) -> grapevine.self().name() + " " + number);
        tickTopic.publishAll(own).onErrorComplete(IllegalStateException.class).subscribe();
    }

    @GetMapping(path = "/page", produces = MediaType.TEXT_HTML_VALUE)
    String page() {
        return "<!doctype html><title>Numbers</title>";
    }

    @GetMapping("/numbers")
    Flux<ServerSentEvent<String>> numbers(ServerWebExchange exchange) {
        return numbers.events(exchange);
    }

    @GetMapping("/ticks")
    Flux<ServerSentEvent<String>> ticks(ServerWebExchange exchange) {
        return ticks.events(exchange);
    }
}
