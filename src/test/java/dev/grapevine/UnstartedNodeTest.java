package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.support.StartReminder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

@NullMarked
@Tag("real-time")
@Tag("ci")
class UnstartedNodeTest {

    private final Logger logger = (Logger) LoggerFactory.getLogger(StartReminder.class);
    private final List<Grapevine> nodes = new ArrayList<>();
    private final Sinks.Many<String> lines = Sinks.many().replay().all();

    @AfterEach
    void close() {
        logger.detachAndStopAllAppenders();
        logger.setLevel(null);
        nodes.forEach(Grapevine::close);
    }

    /** The calls that must log nothing come first, so that their lines would too. */
    @Test
    void onlyTheCallsThatWaitForTheStartLogTheRemedy() {
        recordLines();

        call("put", node -> node.map("m", Codecs.utf8()).put("k", "v"));
        call("work", node -> node.queue("q", Codecs.utf8()).work(job -> Mono.empty()));
        call("leases", node -> Mono.just(node.leases(Replicas.all())));
        call("evict", node -> node.topic("grapevine.cache.users", Codecs.utf8()).publish("k"));
        call("cancelled", node -> node.topic("t", Codecs.utf8()).publish("m").take(Duration.ofMillis(1)));
        call("started", node -> node.ready().and(node.start()));
        call("update", node -> node.map("m", Codecs.utf8()).putIfAbsent("k", "v"));
        call("publish", node -> node.topic("t", Codecs.utf8()).publish("m"));
        call("request", node -> node.service("s", Codecs.utf8(), Codecs.utf8()).request("q"));
        call("ready", Grapevine::ready);
        call("feed", node -> node.topic("t", Codecs.utf8()).publishAll(Flux.never()));

        assertThat(lines.asFlux().take(5).collectList().block(Duration.ofSeconds(30)))
                .containsExactlyInAnyOrder("WARN update", "WARN publish", "WARN request", "INFO ready", "INFO feed");
    }

    private void call(String cluster, Function<Grapevine, Mono<?>> call) {
        Grapevine node = Grapevine.builder(cluster).bind("127.0.0.1:0").build();
        nodes.add(node);
        call.apply(node).onErrorComplete().subscribe();
    }

    private void recordLines() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.tryEmitNext(event.getLevel() + " " + event.getArgumentArray()[0]);
            }
        };
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.INFO);
    }
}
