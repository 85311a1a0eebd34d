package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Arguments;
import dev.grapevine.internal.Durations;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.membership.Member;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketMessage.Kind;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;

/**
 * Connects one store's {@link BucketCore} to its callers, its service and a timer. Each input is a step of the
 * {@link StepQueue} that guards the table. The event loop runs only the steps of a built-in operation.
 */
final class BucketRouter implements BucketStore, BucketCore.Effects {

    private static final Logger log = LoggerFactory.getLogger(BucketRouter.class);

    /** The core cancels the requests to a silent member long before, on a clock that ignores this member's pauses. */
    private static final CallOptions OPTIONS = CallOptions.defaults().withTimeout(Duration.ofMinutes(1));

    private final BucketNode node;
    private final StepQueue steps;
    private final BucketType type;
    private final BucketCore core;
    private final RequestService<BucketMessage, byte[]> service;
    private final Sinks.Empty<Void> handedOver = Sinks.empty();
    private final Mono<Void> opened;

    /** Completes when the other members know that this one holds buckets. */
    final Mono<Void> announced;

    private volatile boolean isOpen;
    private volatile boolean isClosed;
    private @Nullable Disposable timer;
    private long timerAt;

    BucketRouter(BucketNode node, StepQueue steps, BucketType type, BucketTable table) {
        this.node = node;
        this.steps = steps;
        this.type = type;
        this.core = new BucketCore(node.id(), type, table, this, node.maxPayloadBytes(), node.now());
        this.service = node.service(type.name(), BucketMessage.CODEC, type.isBuiltIn());
        // Before its initial sync, a member does not know whom to ask for its buckets.
        Mono<Serving> serving = service.serve(Serving.MAX_CONCURRENCY, this::handle);
        this.announced = once(node.synced().then(serving.cache().then().or(node.delay(BucketCore.DEADLINE_NANOS / 2))));
        // Until then it would decide alone. A long initial sync delays only the first calls.
        this.opened = once(announced.or(node.delay(2 * BucketCore.DEADLINE_NANOS)));
    }

    /** Errors mean that the node has stopped. */
    private Mono<Void> once(Mono<Void> work) {
        return work.onErrorComplete().doOnTerminate(() -> isOpen = true).cache();
    }

    void start() {
        if (!isOpen) {
            announced.doOnSuccess(done -> steps.runOnWorker(step(this::tick))).subscribe();
        }
    }

    /** Completes when the other members have what only this one had. Later commands are forwarded. */
    Mono<Void> leave() {
        steps.runOnWorker(step(core::leave));
        return handedOver.asMono();
    }

    Mono<Long> countUnsent() {
        return Mono.create(sink -> steps.runOnWorker(step(() -> {
            long unsent = core.countUnsent();
            steps.signal(sink, () -> sink.success(unsent));
        })));
    }

    /** Decides all open and later commands here. */
    void close() {
        isClosed = true;
        steps.runOnWorker(step(this::tick));
    }

    @Override
    public Mono<byte[]> execute(String key, byte[] command) {
        List<Item> items =
                List.of(Item.command(BucketKey.of(type.name(), key), Bytes.wrap(command), BucketCore.DEADLINE_NANOS));
        Mono<byte[]> run = Mono.create(sink -> {
            BucketCall call = new BucketCall(1, List.of(), ended -> steps.signal(ended, () -> end(ended, sink)));
            sink.onCancel(() -> call.isCancelled = true);
            steps.run(call, step(() -> core.execute(call, items)));
        });
        return Mono.defer(() -> !isOpen && node.expectsPeers()
                ? opened.publishOn(node.threads()).onErrorComplete().then(run)
                : run);
    }

    @Override
    public Mono<byte[]> execute(String key, byte[] command, Duration timeout) {
        Arguments.positive(timeout, "timeout");
        Mono<Void> delay = node.delay(Durations.toNanos(timeout, StoredBucket.FOREVER));
        return execute(key, command).timeout(delay.onErrorResume(notRunning -> Mono.never()));
    }

    private Mono<byte[]> handle(Request<BucketMessage> request) {
        BucketMessage message = request.value();
        return Mono.create(sink -> {
            int replies = message.kind() == Kind.RUN ? message.items().size() : 1;
            BucketCall call = new BucketCall(replies, message.excluded(), ended -> end(ended, sink));
            sink.onCancel(() -> call.isCancelled = true);
            Runnable step = step(() -> core.onRequest(request.sender(), message, call));
            if (type.isBuiltIn()) {
                steps.runAlone(step);
            } else {
                steps.run(null, step);
            }
        });
    }

    private static void end(BucketCall call, MonoSink<byte[]> sink) {
        if (call.error == null) {
            sink.success(call.reply());
        } else if (!call.isCancelled) {
            sink.error(call.error);
        }
    }

    private Runnable step(Runnable input) {
        return () -> {
            try {
                core.advance(service.responders(), isClosed ? List.of() : node.members(), node.now());
                input.run();
                core.flush();
                if (core.isHandedOver()) {
                    handedOver.tryEmitEmpty();
                }
            } finally {
                planTick();
            }
        };
    }

    private void planTick() {
        if (timer == null || core.timer.tickAt() - timerAt < 0) {
            cancelTimer();
            timerAt = core.timer.tickAt();
            Runnable tick = step(this::tick);
            // The delay counts from the end of this step, and is never 0, so that a scan lets the sockets run.
            timer = node.schedule(
                    type.isBuiltIn() ? () -> steps.runAlone(tick) : () -> steps.runOnWorker(tick),
                    Math.max(1, timerAt - core.timer.now()));
        }
    }

    private void tick() {
        cancelTimer(); // another one, if this tick was already on its way when it was replaced
        core.tick();
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.dispose();
        }
        timer = null;
    }

    /** Replies arrive on a thread for callers, so the first of them needs no further hand-off. */
    @Override
    public void send(Exchange exchange) {
        Mono<byte[]> reply =
                service.with(OPTIONS.withMember(exchange.peer.member.id())).request(exchange.message);
        BucketCall first = exchange.commands.isEmpty() ? null : exchange.commands.get(0).call;
        Disposable request = node.admitAfterDrain(reply)
                .defaultIfEmpty(new byte[0])
                .<Runnable>map(bytes -> {
                    if (exchange.kind() == Kind.RUN) {
                        return () -> core.onDecided(exchange, bytes);
                    }
                    BucketMessage message = BucketMessage.CODEC.decode(Bytes.wrap(bytes));
                    return () -> core.onReply(exchange, message);
                })
                .subscribe(
                        input -> steps.run(first, step(input)),
                        error -> steps.runOnWorker(step(() -> onError(exchange, error))));
        exchange.cancellation = request::dispose;
    }

    private void onError(Exchange exchange, Throwable error) {
        if (error instanceof RequestException && !(error instanceof RemoteFailureException)) {
            core.onLost(exchange);
        } else {
            core.onFailure(exchange, error instanceof RemoteFailureException ? error : null);
        }
    }

    @Override
    public void reportSilence(Member member) {
        String text = "{} does not answer. Other members decide its keys of {} until it does";
        steps.signal(member, () -> log.info(text, member.name(), type.name())); // an appender may block
    }
}
