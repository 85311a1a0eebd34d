package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.request.Answer;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.simulation.SimulationRandom;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Calls a service that all instances offer, and one that only a single host does, which forces the route. */
final class RequestWorkload extends Workload {

    private static final int MAX_WORK = 800;
    private static final int REPLIES = 5;

    private final BitSet handled = new BitSet();
    private final BitSet refused = new BitSet();
    private int requests;

    RequestWorkload(SwarmRun run) {
        super(run, Column.REQUESTS);
    }

    @Override
    void start(Instance instance) {
        Flux.just("any", "host-" + instance.host)
                .flatMap(name -> service(instance, name).serve(request -> handle(instance, request)))
                .mergeWith(service(instance, "all").serve(request -> Mono.just(instance.toString())))
                .onErrorComplete(error -> instance.leftAt <= now())
                .subscribe(null, run::fail);
    }

    private Flux<String> handle(Instance responder, Request<String> request) {
        int number = number(request.value());
        audit.check("a request runs at most once", !handled.get(number), () -> "request " + number);
        handled.set(number);
        return responder
                .delay(number * 37L % MAX_WORK)
                .thenMany(
                        fails(number)
                                ? Flux.error(new IllegalStateException("bug"))
                                : Flux.fromIterable(replies(request.value(), request.isStream())));
    }

    private static boolean fails(int number) {
        return number % 11 == 0;
    }

    private static List<String> replies(String payload, boolean isStream) {
        return IntStream.range(0, isStream ? REPLIES : 1)
                .mapToObj(i -> payload + i)
                .toList();
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        if (random.nextInt(10) == 0) {
            requestAll(instance);
            return;
        }
        int number = ++requests;
        // Mostly a neighbour, since faults separate those.
        int host = Math.floorMod(
                instance.host + (random.nextInt(3) == 0 ? random.nextInt(7) : random.nextInt(2) * 2 - 1),
                plan.members());
        boolean isAny = random.nextInt(3) == 0;
        boolean isStream = random.nextInt(5) == 0;
        String payload = payload(number, random);
        long began = now();
        RequestService<String, String> service = service(instance, isAny ? "any" : "host-" + host);
        Mono<?> request = (isStream
                        ? service.stream(payload).limitRate(2)
                        : service.request(payload).flux())
                .collectList()
                .doOnNext(got -> audit.check(
                        "a request gets its own replies",
                        !fails(number) && got.equals(replies(payload, isStream)),
                        () -> "request " + number))
                .doOnError(NoResponderException.class, error -> refused.set(number))
                .doOnError(error -> audit.check(
                        "a request fails with a typed error", error instanceof RequestException, error::toString))
                .onErrorComplete(error -> fails(number) && error instanceof RemoteFailureException);
        call(
                instance,
                "request",
                MAX_WORK + PROMPT,
                request,
                unless(
                        "no responder stayed",
                        () -> timeline.servingSince(Math.min(began, instance.leftAt)).stream()
                                        .noneMatch(responder -> isAny || responder.host == host)
                                && (refused.get(number) || handled.get(number))));
    }

    private void requestAll(Instance caller) {
        long since = Math.min(now(), caller.leftAt) - Timeline.TRANSFER;
        call(
                caller,
                "requestAll",
                PROMPT,
                service(caller, "all")
                        .requestAll("")
                        .mapNotNull(Answer::value)
                        .collectList()
                        .doOnNext(answers -> timeline.servingSince(since)
                                .forEach(responder -> audit.check(
                                        "requestAll reaches each responder once",
                                        Collections.frequency(answers, responder.toString()) == 1,
                                        () -> caller + " got " + answers + " at " + now(),
                                        timeline.unlessSeparatedSince(since),
                                        unless(
                                                "responders spread by gossip",
                                                () -> run.hasPartialViews() && caller.readyAt > since)))),
                unless("no responder stayed", () -> timeline.servingSince(since).isEmpty()),
                unless(
                        "it dialled a responder that was leaving",
                        () -> run.hasPartialViews()
                                && timeline.instances.stream()
                                        .anyMatch(other -> since <= other.leftAt && other.leftAt <= now())));
    }

    @Override
    void verify() {
        refused.stream()
                .forEach(number -> audit.check(
                        "a request without a responder has not run", !handled.get(number), () -> "request " + number));
    }

    private static RequestService<String, String> service(Instance instance, String name) {
        return instance.node.service(name, Codecs.utf8(), Codecs.utf8());
    }
}
