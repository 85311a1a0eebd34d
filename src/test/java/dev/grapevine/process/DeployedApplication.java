package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.handler.GrapevineResponder;
import dev.grapevine.spring.handler.GrapevineWorker;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.KeyedBrowserStream;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The WebFlux application of a {@link Deployment}, written as the manual recommends. Each feature has a controller. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({
    CoordinationController.class,
    DeployedApplication.MailController.class,
    DeployedApplication.NoticeController.class,
    DeployedApplication.OrderController.class,
    DeployedApplication.PriceController.class,
    DeployedApplication.SettingController.class,
    DeployedApplication.Errors.class
})
class DeployedApplication {

    /** The property with the file of the {@link EffectLog}. */
    static final String EFFECTS = "deployment.effects";

    /** Reported when the node has begun to join, before the application waits for it. */
    static final String JOINING = "joining";

    record Mail(String id) {}

    record Notice(String key, String id) {}

    record Price(String item) {}

    /** Takes the name of the instance. Reports the membership, and when it is ready its HTTP port and cluster size. */
    public static void main(String[] args) {
        Thread watchdog = new Thread(DeployedApplication::haltAtEndOfInput, "watchdog");
        watchdog.setDaemon(true);
        watchdog.start();
        System.setProperty("deployment.instance", args[0]);
        ApplicationContext context = SpringApplication.run(DeployedApplication.class);
        Grapevine node = context.getBean(Grapevine.class);
        String port = context.getEnvironment().getProperty("local.server.port");
        MemberMain.tell(StoredMember.READY + port + " " + node.members().size(), node.self());
        node.membership().subscribe(event -> MemberMain.tell(event.type().toString(), event.member()));
    }

    /** No instance outlives the test's JVM. */
    private static void haltAtEndOfInput() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            System.err.println("Cannot read the standard input: " + e);
        }
        Runtime.getRuntime().halt(0);
    }

    @Bean
    EffectLog.Writer effects(@Value("${" + EFFECTS + "}") String file, @Value("${deployment.instance}") String name) {
        return new EffectLog.Writer(Path.of(file), name);
    }

    @Bean
    WorkQueue<Mail> mails(Grapevine grapevine, GrapevineJson json) {
        return grapevine.queue("mails", json.codec(Mail.class));
    }

    @Bean
    Topic<Notice> notices(Grapevine grapevine, GrapevineJson json) {
        return grapevine.topic("notices", json.codec(Notice.class));
    }

    @Bean
    KeyedBrowserStream<Notice> noticeStreams(BrowserStreams streams, Topic<Notice> notices) {
        return streams.keyed(notices, Notice::key);
    }

    @Bean
    ReplicatedMap<String, String> orders(Grapevine grapevine, GrapevineJson json) {
        return grapevine.map("orders", json.codec(String.class));
    }

    @Bean
    ReplicatedMap<String, String> settings(Grapevine grapevine, GrapevineJson json) {
        return grapevine.map("settings", json.codec(String.class));
    }

    @Bean
    ApplicationRunner defaults(ReplicatedMap<String, String> settings) {
        return arguments -> settings.update("colour", value -> value == null ? "blue" : value)
                .block();
    }

    @Bean
    ApplicationListener<ApplicationStartedEvent> joining(Grapevine grapevine) {
        return started -> MemberMain.tell(JOINING, grapevine.self());
    }

    @Bean
    RequestService<String, Price> prices(Grapevine grapevine, GrapevineJson json) {
        return grapevine.service("prices", json.codec(String.class), json.codec(Price.class));
    }

    @RestController
    record MailController(WorkQueue<Mail> queue, EffectLog.Writer effects) {

        @PostMapping("/mails/enqueue/{id}")
        Mono<String> enqueue(@PathVariable("id") String id, @RequestParam("delay") Duration delay) {
            return queue.enqueue(new Mail(id), JobOptions.defaults().withDelay(delay));
        }

        @PostMapping("/mails/send/{id}")
        void send(@PathVariable("id") String id) {
            queue.send(new Mail(id)).subscribe();
        }

        @GetMapping("/mails/unfinished")
        long unfinished() {
            QueueStats stats = queue.stats();
            return stats.waiting() + stats.delayed() + stats.retrying() + queue.backlog();
        }

        /** Slow, so that a backlog costs little CPU time and every shutdown meets running jobs. */
        @GrapevineWorker("mails")
        Mono<Void> deliver(Mail mail) {
            effects.record(JobWorkload.STARTED, mail.id());
            return Mono.delay(Duration.ofSeconds(1))
                    .then(Mono.fromRunnable(() -> effects.record(JobWorkload.FINISHED, mail.id())));
        }
    }

    @RestController
    record NoticeController(Topic<Notice> topic, KeyedBrowserStream<Notice> streams) {

        @PostMapping("/notices/{key}/{id}")
        Mono<Void> publish(@PathVariable("key") String key, @PathVariable("id") String id) {
            return topic.publish(new Notice(key, id));
        }

        @GetMapping("/notices")
        Flux<ServerSentEvent<String>> follow(@RequestParam("keys") List<String> keys, ServerWebExchange exchange) {
            return streams.select(keys).map(Notice::id).events(exchange);
        }
    }

    @RestController
    record OrderController(ReplicatedMap<String, String> orders) {

        @PostMapping("/orders/{id}")
        Mono<Void> put(@PathVariable("id") String id, @RequestParam("value") String value) {
            return orders.put(id, value);
        }

        @GetMapping("/orders")
        Map<String, String> all() {
            return orders.snapshot();
        }
    }

    @RestController
    record SettingController(ReplicatedMap<String, String> settings) {

        /** Generous, so that a call fails for lack of a majority and not of processor time. */
        private static final Duration TIMEOUT = Duration.ofSeconds(25);

        @PostMapping("/settings/{key}/write")
        Mono<Void> write(@PathVariable("key") String key, @RequestParam("value") String value) {
            return settings.put(key, value, Replicas.majority(), TIMEOUT);
        }

        @PostMapping("/settings/{key}/read")
        Mono<String> read(@PathVariable("key") String key) {
            return settings.caughtUp(Replicas.majority(), TIMEOUT)
                    .then(Mono.fromCallable(() -> Objects.requireNonNullElse(settings.get(key), "")));
        }
    }

    @RestController
    record PriceController(RequestService<String, Price> service, EffectLog.Writer effects) {

        @PostMapping("/prices/{item}")
        Mono<String> request(@PathVariable("item") String item) {
            return service.request(item).map(Price::item);
        }

        @GrapevineResponder("prices")
        Mono<Price> price(String item) {
            effects.record(RequestWorkload.HANDLED, item);
            return Mono.just(new Price(item)).delayElement(Duration.ofMillis(200));
        }
    }

    /** The ledger needs the type of an error, which the default response omits. */
    @RestControllerAdvice
    static class Errors {

        @ExceptionHandler
        ResponseEntity<String> describe(RuntimeException error) {
            return ResponseEntity.internalServerError().body(error.toString());
        }
    }
}
