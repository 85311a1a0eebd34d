package dev.grapevine.spring.restart;

import dev.grapevine.membership.Member;
import dev.grapevine.request.Answer;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A service that forwards to the application's current node. */
record RestartableService<Q, R>(NodeScoped<RequestService<Q, R>> service) implements RequestService<Q, R> {

    @Override
    public String name() {
        return service.get().name();
    }

    @Override
    public Mono<Serving> serve(Function<? super Request<Q>, ? extends Publisher<? extends R>> handler) {
        return service.get().serve(handler);
    }

    @Override
    public Mono<Serving> serve(
            int concurrency, Function<? super Request<Q>, ? extends Publisher<? extends R>> handler) {
        return service.get().serve(concurrency, handler);
    }

    @Override
    public Mono<R> request(Q value) {
        return service.get().request(value);
    }

    @Override
    public Flux<R> stream(Q value) {
        return service.stream(now -> now.stream(value));
    }

    @Override
    public Flux<Answer<R>> requestAll(Q value) {
        return service.stream(now -> now.requestAll(value));
    }

    @Override
    public RequestService<Q, R> with(CallOptions options) {
        return new RestartableService<>(service.then(now -> now.with(options)));
    }

    @Override
    public List<Member> responders() {
        return service.get().responders();
    }

    @Override
    public Optional<Member> owner(String key) {
        return service.get().owner(key);
    }
}
