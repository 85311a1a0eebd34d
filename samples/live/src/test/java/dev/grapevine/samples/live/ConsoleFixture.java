package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.spring.GrapevineBuilderCustomizer;
import dev.grapevine.spring.handler.GrapevineScheduled;
import java.io.UncheckedIOException;
import java.net.UnknownHostException;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Gives the instances of {@link ConsolePageTest} a queue and a task that fail during an outage of their mail server. */
@NullMarked
@RestController
@ConditionalOnProperty("console-fixture")
class ConsoleFixture {

    private static final String ERROR = "Connection refused: smtp.internal:25";

    private final Grapevine grapevine;
    private final ReplicatedFlag outage;

    /** The other instances get a new id at each start. */
    @Bean
    @ConditionalOnProperty(name = "grapevine.name", havingValue = "live-3")
    static GrapevineBuilderCustomizer fixedId() {
        return builder -> builder.memberId(new MemberId(0, 3));
    }

    ConsoleFixture(Grapevine grapevine) {
        this.grapevine = grapevine;
        this.outage = grapevine.flag("mail-outage");
    }

    @EventListener(ApplicationReadyEvent.class)
    void work() {
        grapevine
                .queue("mails", Codecs.utf8())
                .work(job -> outage.isEnabled()
                        ? Mono.error(new NonRetryableException(job.value().startsWith("<") ? job.value() : ERROR))
                        : Mono.empty())
                .block();
        grapevine
                .queue("invoices", Codecs.utf8())
                .work(job -> Mono.error(new UncheckedIOException(
                        "I/O error on POST request for \"https://api.billing.example.com/v3/shops/main/invoices/drafts\"",
                        new UnknownHostException("api.billing.example.com"))))
                .block();
    }

    @GrapevineScheduled(name = "daily-digest", fixedRate = "24h")
    void digest() {
        if (outage.isEnabled()) {
            throw new IllegalStateException(ERROR);
        }
    }

    @GrapevineScheduled(name = "sync-prices", fixedRate = "1h")
    Mono<Void> syncPrices() {
        return Flux.range(0, 1_200)
                .flatMap(item -> grapevine.map("prices", Codecs.utf8()).put("item-" + item, "9.90"))
                .then();
    }

    @PostMapping("/fixture/outage")
    Mono<Void> outage(@RequestParam boolean on) {
        return (on ? outage.enable() : outage.disable()).then(outage.awaitConverged(Duration.ofSeconds(30)));
    }

    @PostMapping("/fixture/invoice")
    Mono<String> enqueueFailing() {
        Duration backoff = Duration.ofHours(1);
        return grapevine
                .queue(
                        "invoices",
                        Codecs.utf8(),
                        QueueOptions.<String>defaults().withBackoff(backoff, backoff))
                .enqueue("draft", JobOptions.defaults().withId("invoice-1"));
    }

    @PostMapping("/fixture/mails")
    Mono<Void> enqueue(@RequestParam String id, @RequestParam int count, @RequestParam(defaultValue = "0") int hours) {
        return Flux.range(1, count)
                .concatMap(number -> grapevine
                        .queue("mails", Codecs.utf8())
                        .enqueue(
                                id,
                                JobOptions.defaults().withId(id + "-" + number).withDelay(Duration.ofHours(hours))))
                .then();
    }
}
