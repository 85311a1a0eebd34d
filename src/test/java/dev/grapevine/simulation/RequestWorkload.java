package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.request.Answer;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.OutcomeUnknownException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.Request;
import dev.grapevine.request.Service;
import dev.grapevine.simulation.CallHistory.Call;
import dev.grapevine.simulation.CallHistory.Ending;
import dev.grapevine.simulation.CallHistory.Life;
import dev.grapevine.simulation.CallHistory.Outcome;
import dev.grapevine.simulation.CallHistory.Result;
import dev.grapevine.simulation.CallHistory.Run;
import dev.grapevine.simulation.CallHistory.Shape;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Serves two services, makes random calls to them, and records both sides in the history. */
final class RequestWorkload {

    private static final String WIDE = "wide";

    /** A service whose concurrency is so low that bursts wait at the responders. */
    private static final String NARROW = "narrow";

    private static final int NARROW_CONCURRENCY = 2;

    private final CallHistory history;
    private final SimulationRandom random;
    private final Function<Member, Life> lives;
    private final List<Plan> plans = new ArrayList<>();

    /** An empty payload carries no id, so each caller sends only one. */
    private final Map<Life, Plan> empty = new HashMap<>();

    RequestWorkload(CallHistory history, SimulationRandom random, Function<Member, Life> lives) {
        this.history = history;
        this.random = random;
        this.lives = lives;
    }

    private static Service<byte[], byte[]> service(CallMember member, String name) {
        return member.node.service(name, Codecs.byteArray(), Codecs.byteArray());
    }

    static List<List<Member>> responders(CallMember member) {
        return List.of(
                service(member, WIDE).responders(), service(member, NARROW).responders());
    }

    Mono<Void> serve(CallMember member) {
        return Mono.when(
                service(member, WIDE).serve(request -> handle(member, WIDE, request)),
                service(member, NARROW).serve(NARROW_CONCURRENCY, request -> handle(member, NARROW, request)));
    }

    private Flux<byte[]> handle(CallMember member, String service, Request<byte[]> request) {
        Life caller = lives.apply(request.sender());
        Plan plan = request.value().length == 0 ? empty.get(caller) : plans.get(CallPayloads.id(request.value()));
        Call call = plan.call;
        if (caller != call.caller || !Arrays.equals(request.value(), plan.payload())) {
            member.unexpected(new AssertionError("The handler received another sender or payload: " + call));
        }
        Run run = member.begin(service);
        call.runs.add(run);
        member.trace("request", Integer.toString(call.id));
        if (call.fails && call.replies == 0 && plan.work.isZero()) {
            member.end(run, Ending.FAILED);
            throw new PlannedFailure();
        }
        Flux<byte[]> replies = Flux.range(0, call.replies)
                .doOnNext(position -> call.excess = Math.max(call.excess, position + 1 - call.demand))
                .map(position -> CallPayloads.of(call.id, position, plan.replySize))
                .concatWith(call.fails ? Mono.error(new PlannedFailure()) : call.hangs ? Mono.never() : Mono.empty());
        return member.observe(run, replies.delaySubscription(member.delay(plan.work)));
    }

    /** Makes one random call, or a burst of them. */
    void call(CallMember member) {
        Service<byte[], byte[]> service = service(member, WIDE);
        switch (random.nextInt(20)) {
            case 0 -> burst(member);
            case 1, 2 -> gather(member, service);
            case 3, 4, 5, 6 -> stream(member, service);
            default -> {
                Plan plan = plan(member, Shape.REQUEST, work());
                misbehave(plan.call);
                Mono<byte[]> reply = address(member, service, plan.call).request(plan.payload());
                reply.subscribe(new Caller(member, plan, Long.MAX_VALUE, cancelAfter()));
            }
        }
    }

    private void burst(CallMember member) {
        for (int i = random.nextInt(4, 16); i > 0; i--) {
            Plan plan = plan(member, Shape.REQUEST, Duration.ofMillis(random.nextInt(20)));
            plan.call.concurrency = NARROW_CONCURRENCY;
            service(member, NARROW).request(plan.payload()).subscribe(new Caller(member, plan, Long.MAX_VALUE, null));
        }
    }

    private void stream(CallMember member, Service<byte[], byte[]> service) {
        Plan plan = plan(member, Shape.STREAM, work());
        plan.call.timeout = CallHistory.NEVER;
        misbehave(plan.call);
        plan.call.replies = random.nextInt(plan.replySize > 1_000 ? 4 : 16);
        long batch = random.nextInt(4) == 0 ? Long.MAX_VALUE : random.nextInt(1, 6);
        address(member, service, plan.call).stream(plan.payload())
                .subscribe(new Caller(member, plan, batch, cancelAfter()));
    }

    private void gather(CallMember member, Service<byte[], byte[]> service) {
        Plan plan = plan(member, Shape.GATHER, work());
        Call call = plan.call;
        misbehave(call);
        call.demand = 1;
        timed(service, call)
                .requestAll(plan.payload())
                .subscribe(answer -> answered(member, plan, answer), member::unexpected, () -> call.end = member.now());
    }

    private void answered(CallMember member, Plan plan, Answer<byte[]> answer) {
        if (answer.value() != null) {
            plan.call.received.add(CallPayloads.position(answer.value(), plan.call.id, plan.replySize, 0));
        }
        Result result = result(member, answer.error());
        plan.call.results.add(
                new Result(result.time(), result.outcome(), lives.apply(answer.member()), result.detail()));
    }

    private Plan plan(CallMember member, Shape shape, Duration work) {
        Call call = new Call(plans.size(), member.life, shape, member.now());
        call.timeout = CallOptions.DEFAULT_TIMEOUT.toNanos();
        boolean isEmpty = !empty.containsKey(member.life) && random.nextInt(10) == 0;
        int replySize = random.nextInt(20) == 0 ? 0 : CallPayloads.size(random);
        Plan plan = new Plan(call, isEmpty ? 0 : CallPayloads.size(random), replySize, work);
        if (isEmpty) {
            empty.put(member.life, plan);
        }
        plans.add(plan);
        history.calls.add(call);
        return plan;
    }

    private Duration work() {
        return Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(random.nextInt(10) == 0 ? 1_500 : 50));
    }

    private void misbehave(Call call) {
        int draw = random.nextInt(40);
        call.fails = draw < 3;
        call.hangs = draw == 3;
        call.replies = draw < 6 ? 0 : 1;
        if (call.hangs) {
            call.timeout = Duration.ofMillis(random.nextInt(200, 3_000)).toNanos();
        }
    }

    private @Nullable Duration cancelAfter() {
        return random.nextInt(10) == 0 ? Duration.ofNanos(random.nextLong(1L << random.nextInt(18, 30))) : null;
    }

    private static Service<byte[], byte[]> timed(Service<byte[], byte[]> service, Call call) {
        return call.hangs ? service.with(CallOptions.defaults().withTimeout(Duration.ofNanos(call.timeout))) : service;
    }

    private Service<byte[], byte[]> address(CallMember member, Service<byte[], byte[]> service, Call call) {
        int draw = random.nextInt(5);
        List<Member> responders = service.responders();
        if (draw == 0) {
            String key = "key " + random.nextInt(20);
            call.keyOwner = service.owner(key).map(lives).orElse(null);
            return timed(service, call).with(CallOptions.defaults().withKey(key));
        } else if (draw == 1) {
            List<Member> candidates =
                    responders.isEmpty() || random.nextInt(5) == 0 ? member.node.members() : responders;
            Member addressee = candidates.get(random.nextInt(candidates.size()));
            call.addressee = lives.apply(addressee);
            return timed(service, call).with(CallOptions.defaults().withMember(addressee));
        }
        return timed(service, call);
    }

    private Result result(CallMember member, @Nullable Throwable error) {
        if (error == null) {
            return new Result(member.now(), Outcome.SUCCESS, null, "");
        } else if (error instanceof RemoteFailureException failure) {
            return new Result(member.now(), Outcome.REMOTE_FAILURE, lives.apply(failure.responder()), error.toString());
        } else if (error instanceof OutcomeUnknownException unknown) {
            return new Result(member.now(), Outcome.UNKNOWN, lives.apply(unknown.responder()), error.toString());
        } else if (!(error instanceof NoResponderException)) {
            member.unexpected(error);
        }
        return new Result(member.now(), Outcome.NO_RESPONDER, null, error.toString());
    }

    private record Plan(Call call, int size, int replySize, Duration work) {
        byte[] payload() {
            return CallPayloads.of(call.id, 0, size);
        }
    }

    /** Requests replies in batches with pauses between them, and may cancel. */
    private final class Caller extends BaseSubscriber<byte[]> {

        private final CallMember member;
        private final Plan plan;
        private final Call call;
        private final long batch;
        private final @Nullable Duration cancelAfter;

        Caller(CallMember member, Plan plan, long batch, @Nullable Duration cancelAfter) {
            this.member = member;
            this.plan = plan;
            this.call = plan.call;
            this.batch = batch;
            this.cancelAfter = cancelAfter;
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            if (cancelAfter != null) {
                member.after(cancelAfter, this::cancel);
            }
            requestBatch();
        }

        private void requestBatch() {
            call.demand += batch;
            request(batch);
        }

        @Override
        protected void hookOnNext(byte[] reply) {
            call.received.add(CallPayloads.position(reply, call.id, plan.replySize, call.received.size()));
            call.excess = Math.max(call.excess, call.received.size() - call.demand);
            if (call.received.size() == call.demand) {
                member.after(Duration.ofMillis(random.nextInt(100)), this::requestBatch);
            }
        }

        @Override
        protected void hookOnComplete() {
            end(result(member, null));
        }

        @Override
        protected void hookOnError(Throwable error) {
            end(result(member, error));
        }

        @Override
        protected void hookOnCancel() {
            end(new Result(member.now(), Outcome.CANCELLED, null, ""));
        }

        private void end(Result result) {
            call.end = result.time();
            call.results.add(result);
            member.trace("call", call.id + " " + result.outcome());
        }
    }
}
