package dev.grapevine.spring.tracing;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.event.RemoteEvent;
import dev.grapevine.spring.event.SharedEvent;
import dev.grapevine.spring.handler.GrapevineResponder;
import dev.grapevine.spring.handler.GrapevineWorker;
import dev.grapevine.topic.Topic;
import io.micrometer.observation.Observation;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.TracingObservationHandler.TracingContext;
import io.r2dbc.spi.ConnectionFactories;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** An application without tracing code, whose front instance takes HTTP requests and whose back instance logs. */
final class TracedShop {

    static final Logger log = LoggerFactory.getLogger(TracedShop.class);

    static final String BRAVE =
            "org.springframework.boot.micrometer.tracing.brave.autoconfigure.BraveAutoConfiguration";
    static final String OPEN_TELEMETRY =
            "org.springframework.boot.micrometer.tracing.opentelemetry.autoconfigure.OpenTelemetryTracingAutoConfiguration";

    record Changed(String item) {}

    private TracedShop() {}

    static SpringApplicationBuilder application(String excluded, Class<?>... sources) {
        return new SpringApplicationBuilder(Common.class)
                .sources(sources)
                .web(WebApplicationType.NONE)
                .registerShutdownHook(false)
                .properties("spring.autoconfigure.exclude=" + excluded);
    }

    static ConfigurableApplicationContext run(SpringApplicationBuilder application, String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "--grapevine.cluster=traced-shop",
                "--grapevine.bind=127.0.0.1:0",
                "--grapevine.advertise=127.0.0.1",
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--logging.level." + log.getName() + "=info",
                "--spring.main.banner-mode=off",
                "--management.tracing.sampling.probability=1",
                "--management.tracing.baggage.remote-fields=tenant",
                "--management.opentelemetry.tracing.export.schedule-delay=5ms"));
        arguments.addAll(List.of(more));
        return application.run(arguments.toArray(String[]::new));
    }

    static Topic<String> orders(Grapevine node) {
        return node.topic("orders", Codecs.utf8());
    }

    @EnableAutoConfiguration
    static class Common {

        @Bean
        SharedEvent<Changed> changed() {
            return new SharedEvent<>("changed", new ParameterizedTypeReference<Changed>() {});
        }
    }

    @RestController
    static class Front {

        final Topic<String> orders;
        final RequestService<String, String> prices;
        final WorkQueue<String> mails;
        private final ApplicationEventPublisher events;
        private final TransactionalOperator transaction = TransactionalOperator.create(
                new R2dbcTransactionManager(ConnectionFactories.get("r2dbc:h2:mem:///traced")));

        Front(Grapevine node, GrapevineJson json, ApplicationEventPublisher events) {
            this.orders = orders(node);
            this.prices = node.service("prices", json.codec(String.class), json.codec(String.class));
            this.mails = node.queue("mails", json.codec(String.class));
            this.events = events;
        }

        @GetMapping("/{call}/{value}")
        Mono<Void> call(@PathVariable("call") String call, @PathVariable("value") String value) {
            return switch (call) {
                case "publish" -> orders.publish(value);
                case "publishAll" -> orders.publishAll(Flux.just(value));
                case "request" -> prices.request(value).then();
                case "stream" -> prices.stream(value).then();
                case "requestAll" -> prices.requestAll(value).then();
                case "send" -> mails.send(value);
                case "sendAll" -> mails.sendAll(Flux.just(value)).then();
                case "enqueue" -> mails.enqueue(value).then();
                case "enqueueAll" -> mails.enqueueAll(Flux.just(value)).then();
                case "commit" ->
                    mails.enqueue(value).as(transaction::transactional).then();
                case "detached" -> Mono.fromRunnable(() -> orders.publish(value).subscribe());
                case "event" -> Mono.fromRunnable(() -> events.publishEvent(new Changed(value)));
                default -> throw new IllegalArgumentException(call);
            };
        }
    }

    static class Back {

        private final Tracer tracer;

        Back(Grapevine node, Tracer tracer) {
            this.tracer = tracer;
            orders(node).handle(message -> work(message.value())).subscribe();
        }

        @GrapevineResponder("prices")
        Mono<String> price(String value) {
            return work(value).thenReturn("42");
        }

        @GrapevineWorker("mails")
        Mono<Void> mail(Job<String> job) {
            boolean fails = job.value().startsWith("flaky") && job.attempt() == 1;
            return fails ? Mono.error(new IllegalStateException("No mail server")) : work(job.value());
        }

        @EventListener
        Mono<Void> on(RemoteEvent<Changed> event) {
            return work(event.getPayload().item());
        }

        private Mono<Void> work(String value) {
            log.info("called {}", value);
            log.info("tenant {} {}", value, tracer.getAllBaggage().get("tenant"));
            return Mono.fromRunnable(() -> log.info("subscribed {}", value))
                    .then(Mono.just(value).publishOn(Schedulers.parallel()))
                    .flatMap(hopped -> Mono.deferContextual(context -> {
                        Observation observation = context.get("micrometer.observation");
                        TracingContext tracing = observation.getContext().getRequired(TracingContext.class);
                        log.info(
                                "context {} {}",
                                value,
                                tracing.getSpan().context().spanId());
                        return Mono.empty();
                    }));
        }
    }
}
