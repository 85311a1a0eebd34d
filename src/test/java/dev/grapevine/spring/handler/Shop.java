package dev.grapevine.spring.handler;

import dev.grapevine.queue.Job;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.request.Request;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** An application with a handler for each kind of signature. */
@NullMarked
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class Shop extends Counter<Shop.Price> {

    record Price(String item, long cents) {}

    final List<Object> done = new CopyOnWriteArrayList<>();
    final Sinks.Many<String> started = Sinks.many().replay().all();
    final Sinks.Empty<Void> oven = Sinks.empty();

    @GrapevineWorker("${shop.queue:labels}")
    void label(Price price) {
        done.add(price);
    }

    @GrapevineWorker("deliveries")
    Mono<Void> deliver(Job<List<Price>> job) {
        return job.attempt() == 1
                ? Mono.error(new IOException("nobody at home"))
                : Mono.fromRunnable(() -> done.addAll(job.value()));
    }

    @GrapevineWorker("refunds")
    void refund(long cents) {
        throw new NonRetryableException("no refund of " + cents);
    }

    @GrapevineWorker(value = "loaves", concurrency = "${shop.ovens:1}")
    Mono<Void> bake(String loaf) {
        started.emitNext(loaf, Sinks.EmitFailureHandler.FAIL_FAST);
        return oven.asMono().doOnSuccess(baked -> done.add(loaf));
    }

    @GrapevineResponder("plain")
    @Nullable Price plain(String item) {
        return item.equals("apple") ? new Price(item, 42) : null;
    }

    @GrapevineResponder("optional")
    Optional<Price> optional(String item) {
        return Optional.ofNullable(plain(item));
    }

    @GrapevineResponder("mono")
    Mono<Price> mono(Request<String> request) {
        return Mono.justOrEmpty(plain(request.value()));
    }

    @GrapevineResponder("future")
    CompletableFuture<@Nullable Price> future(String item) {
        return CompletableFuture.completedFuture(plain(item));
    }

    @GrapevineResponder("flux")
    Flux<Price> flux(String item) {
        return Flux.range(1, Integer.MAX_VALUE - 1).map(cents -> new Price(item, cents));
    }

    @GrapevineResponder("void")
    void note(String item) {
        done.add(item);
    }

    @GrapevineResponder("throwing")
    Price throwing(String item) throws IOException {
        throw new IOException("no price list for " + item);
    }

    @GrapevineResponder("null")
    @Nullable Mono<Price> nothing(String item) {
        return item.isEmpty() ? Mono.empty() : null;
    }

    @Override
    long cents(Price price) {
        return price.cents();
    }
}
