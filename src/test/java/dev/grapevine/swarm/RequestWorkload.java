package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.request.Answer;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.OutcomeUnknownException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Calls services by each kind of route. Only a call that a struck responder may have received can fail or be slow. */
@NullMarked
final class RequestWorkload extends Workload {

    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final int MAX_WORK = 800;
    private static final int NARROW_WORK = 30;
    private static final int REPLIES = 5;
    private static final long TIMEOUT = 10_000;

    private enum Route {
        ANY,
        KEY,
        /** A service that only one host offers. */
        HOST,
        /** A service that runs one request at a time on each instance, so that waiting ones move. */
        NARROW
    }

    private enum Kind {
        SINGLE,
        STREAM,
        FAILING,
        /** This kind and the next have a handler that does not end by itself. */
        CANCELLED,
        TIMED_OUT
    }

    private static final class Call {
        final String label;
        final Instance caller;
        final long began;
        final Route route;
        final Kind kind;

        /** The host or the key. */
        final int target;

        @Nullable Instance responder;

        long handledAt = Instance.NEVER;
        boolean isRunning;
        boolean wasRefused;

        Call(int number, Instance caller, long began, Route route, Kind kind, int target) {
            this.label = "request %d (%s, %s %d) of %s at %d".formatted(number, kind, route, target, caller, began);
            this.caller = caller;
            this.began = began;
            this.route = route;
            this.kind = kind;
            this.target = target;
        }

        boolean accepts(Instance other) {
            return route != Route.HOST || other.host == target;
        }

        @Override
        public String toString() {
            return label + (responder == null ? "" : ", run by " + responder + " at " + handledAt);
        }
    }

    private final Routes routes;
    private final List<Call> calls = new ArrayList<>();
    private final Map<Integer, Call> lastByKey = new HashMap<>();
    private final Map<Instance, Call> lastNarrow = new HashMap<>();

    RequestWorkload(SwarmRun run) {
        super(run, Column.REQUESTS);
        routes = new Routes(run);
    }

    @Override
    void start(Instance instance) {
        Flux.just("any", "host-" + instance.host, "narrow")
                .flatMap(name -> service(instance, name)
                        .serve(name.equals("narrow") ? 1 : 1_024, request -> handle(instance, request.value())))
                .mergeWith(service(instance, "all").serve(request -> Mono.just(instance.toString())))
                .onErrorComplete(error -> instance.leftAt <= now())
                .subscribe(null, run::fail);
    }

    private Flux<String> handle(Instance responder, String payload) {
        Call call = calls.get(number(payload));
        audit.check("a request runs at most once", call.responder == null, call::toString);
        call.responder = responder;
        call.handledAt = now();
        checkRoute(call, responder);
        call.isRunning = true;
        run.offer(Fault.Aim.HOLDER, responder);
        Mono<Long> work = responder.delay(call.route == Route.NARROW ? NARROW_WORK : number(payload) * 37L % MAX_WORK);
        Mono<?> end =
                switch (call.kind) {
                    case FAILING -> work.then(Mono.error(new IllegalStateException("bug")));
                    // A stop would otherwise wait for the handlers of lost callers.
                    case CANCELLED, TIMED_OUT ->
                        responder
                                .delay(2 * MAX_WORK)
                                .repeat(() -> responder.leftAt > now())
                                .then();
                    default -> work;
                };
        return end.doOnTerminate(() -> call.isRunning = false)
                .doOnCancel(() -> call.isRunning = false)
                .thenMany(Flux.fromIterable(replies(payload, call.kind)));
    }

    private void checkRoute(Call call, Instance responder) {
        if (call.route == Route.NARROW) {
            Call last = lastNarrow.put(responder, call);
            audit.check("a handler keeps its concurrency", last == null || !last.isRunning, () -> last + "; " + call);
        } else if (call.route == Route.KEY) {
            Call last = lastByKey.put(call.target, call);
            Instance previous = last == null || last.responder == null ? responder : last.responder;
            long since = Math.min(call.began, last == null ? now() : last.began) - Timeline.TRANSFER;
            audit.check(
                    "a key stays with its responder",
                    previous.equals(responder),
                    () -> last + "; " + call,
                    unless(
                            "one of the two joined or left",
                            () -> !previous.served(since, now()) || !responder.served(since, now())),
                    unless(
                            "a caller may have lost one of the two",
                            () -> last != null
                                    && (timeline.mayHaveRemoved(call.caller, previous, since)
                                            || timeline.mayHaveRemoved(last.caller, responder, since)
                                            || !call.caller.served(since, now())
                                            || !last.caller.served(since, last.handledAt))));
        }
    }

    private static List<String> replies(String payload, Kind kind) {
        return IntStream.range(0, kind == Kind.STREAM ? REPLIES : 1)
                .mapToObj(i -> payload + i)
                .toList();
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        if (Pacing.skips(run, instance, random)) {
            return;
        }
        Kind kind = random.nextBoolean() ? Kind.SINGLE : KINDS.get(random.nextInt(KINDS.size()));
        // Mostly a neighbour, since faults separate those.
        int offset = random.nextInt(3) == 0 ? random.nextInt(7) : random.nextInt(2) * 2 - 1;
        switch (random.nextInt(10)) {
            case 0 -> requestAll(instance);
            case 1 -> IntStream.range(0, 4).forEach(i -> request(instance, Route.NARROW, Kind.SINGLE, 0, random));
            case 2, 3 -> request(instance, Route.KEY, kind, random.nextInt(2), random);
            case 4, 5, 6 -> request(instance, Route.ANY, kind, 0, random);
            default ->
                request(instance, Route.HOST, kind, Math.floorMod(instance.host + offset, plan.members()), random);
        }
    }

    private void request(Instance caller, Route route, Kind kind, int target, SimulationRandom random) {
        String payload = payload(calls.size(), random);
        Call call = new Call(calls.size(), caller, now(), route, kind, target);
        calls.add(call);
        long timeout = kind == Kind.TIMED_OUT ? MAX_WORK : TIMEOUT;
        CallOptions options = kind == Kind.TIMED_OUT
                ? CallOptions.defaults().withTimeout(Duration.ofMillis(timeout))
                : CallOptions.defaults();
        RequestService<String, String> service = service(
                        caller, route == Route.HOST ? "host-" + target : route == Route.NARROW ? "narrow" : "any")
                .with(route == Route.KEY ? options.withKey("key" + target) : options);
        Flux<String> replies = kind == Kind.STREAM || kind == Kind.CANCELLED
                ? service.stream(payload).limitRate(2)
                : service.request(payload).flux().doFinally(end -> checkDeadline(call, timeout));
        Mono<?> result = replies.collectList()
                .doOnNext(got -> audit.check(
                        "a request gets its own replies",
                        kind != Kind.FAILING && got.equals(replies(payload, kind)),
                        call::toString))
                .takeUntilOther(kind == Kind.CANCELLED ? caller.delay(random.nextInt(MAX_WORK)) : Mono.never())
                .doOnError(error -> checkError(call, error))
                .onErrorComplete(error -> (kind == Kind.FAILING && error instanceof RemoteFailureException)
                        || (kind == Kind.TIMED_OUT && isTimeout(call, error)))
                .doOnTerminate(() -> expectEndOfHandler(call))
                .onErrorMap(error -> new IllegalStateException(call + ": " + error));
        call(
                caller,
                "request",
                MAX_WORK + PROMPT,
                result,
                unless("a struck responder may have received it", () -> mayHaveReachedStruck(call)),
                unless("no responder stayed", () -> timeline.servingSince(call.began).stream()
                        .noneMatch(call::accepts)));
    }

    /** What a fault may cost can exceed the short timeout, so that the request ends before it has started. */
    private boolean isTimeout(Call call, Throwable error) {
        long took = now() - call.began;
        return (error instanceof OutcomeUnknownException && call.responder != null && took >= MAX_WORK - 10)
                || (took > MAX_WORK / 2 && timeline.cost(Column.REQUESTS, call.began) > 0);
    }

    /** A request that starts late may have waited at another responder, which then returned it. */
    private boolean mayHaveReachedStruck(Call call) {
        Instance responder = call.responder;
        if (responder != null && call.handledAt - call.began < NARROW_WORK) {
            return !timeline.isHealthy(responder, call.began);
        }
        return call.route == Route.ANY
                ? routes.mayHaveChosenStruck(call.began)
                : routes.hasStruck(call::accepts, call.began);
    }

    private void checkError(Call call, Throwable error) {
        call.wasRefused = error instanceof NoResponderException;
        audit.check(
                "a request fails with a typed error",
                error instanceof RequestException
                        && (call.kind == Kind.FAILING || !(error instanceof RemoteFailureException)),
                () -> call + ": " + error);
    }

    private void checkDeadline(Call call, long timeout) {
        audit.check(
                "a request ends by its deadline",
                now() - call.began <= timeout + 100,
                () -> call + " ended at " + now(),
                unless("its caller was paused or starved", () -> call.caller.pausedUntil + PROMPT >= call.began));
    }

    private void expectEndOfHandler(Call call) {
        long ended = now();
        Instance responder = call.responder;
        if (call.isRunning && responder != null) {
            afterCost(
                    ended,
                    PROMPT,
                    () -> audit.check(
                            "the end of a call cancels its handler",
                            !call.isRunning,
                            call::toString,
                            timeline.unlessUnhealthy(call.began, call.caller, responder)));
        }
    }

    private void requestAll(Instance caller) {
        long began = now();
        long since = Math.min(began, caller.leftAt) - Timeline.TRANSFER;
        Mono<?> answers = service(caller, "all")
                .requestAll("")
                .mapNotNull(Answer::value)
                .collectList()
                .doOnNext(got -> timeline.servingSince(since)
                        .forEach(responder -> audit.check(
                                "requestAll reaches each responder once",
                                Collections.frequency(got, responder.toString()) == 1,
                                () -> caller + " got " + got + " from " + began + " to " + now(),
                                timeline.unlessUnhealthy(since, caller, responder),
                                unless(
                                        "responders spread by gossip",
                                        () -> run.hasPartialViews() && caller.readyAt > since))));
        call(
                caller,
                "requestAll",
                PROMPT,
                answers,
                unless("it waited for a struck responder", () -> routes.hasStruck(any -> true, began)),
                unless("no responder stayed", () -> timeline.servingSince(since).isEmpty()));
    }

    @Override
    void verify() {
        for (Call call : calls) {
            audit.check(
                    "a request without a responder has not run",
                    !call.wasRefused || call.responder == null,
                    call::toString);
            audit.check(
                    "no handler outlives its call",
                    !call.isRunning || call.responder == null || !call.responder.isRunning(),
                    call::toString);
        }
    }

    private static RequestService<String, String> service(Instance instance, String name) {
        return instance.node.service(name, Codecs.utf8(), Codecs.utf8());
    }
}
