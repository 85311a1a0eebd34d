package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Arguments;
import dev.grapevine.internal.Durations;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;

/**
 * Connects one store's {@link BucketCore} to its callers, its service and a timer. Each input is a step under the lock
 * of the table, on the thread that brings it. The event loop runs only the steps of a built-in operation.
 */
final class BucketRouter implements BucketStore {

    private static final Logger log = LoggerFactory.getLogger(BucketRouter.class);

    /** The core cancels the requests to a silent member long before, on a clock that ignores this member's pauses. */
    private static final CallOptions OPTIONS = CallOptions.defaults().withTimeout(Duration.ofMinutes(1));

    private final BucketNode node;
    private final BucketScheduler scheduler;
    private final BucketType type;
    private final RequestService<BucketMessage, byte[]> service;
    private final Mono<Void> announced;
    private final Mono<Void> opened;
    private final Sinks.Empty<Void> handedOver = Sinks.empty();
    private volatile boolean isOpen;
    private volatile boolean isClosed;

    /** Guards the fields below. */
    private final Lock lock;

    private final BucketCore core;
    private @Nullable Disposable timer;
    private long timerAt;

    BucketRouter(BucketNode node, BucketScheduler scheduler, BucketType type, BucketTable table, Lock lock) {
        this.node = node;
        this.scheduler = scheduler;
        this.type = type;
        this.lock = lock;
        this.core = new BucketCore(node.id(), type, table, node.maxPayloadBytes(), node.now());
        this.service = node.service(type.name(), BucketMessage.CODEC, type.isBuiltIn());
        // Before its initial sync, a member does not know whom to ask for its buckets.
        Mono<Serving> serving = service.serve(Serving.MAX_CONCURRENCY, this::handle);
        this.announced = once(node.synced().then(serving.cache().then().or(scheduler.delay(BucketCore.TIMEOUT / 2))));
        // Until then it would decide alone. A long initial sync delays only the first calls.
        this.opened = once(announced.or(scheduler.delay(2 * BucketCore.TIMEOUT)));
    }

    /** Errors mean that the node has stopped. */
    private Mono<Void> once(Mono<Void> work) {
        return work.onErrorComplete().doOnTerminate(() -> isOpen = true).cache();
    }

    void start() {
        announced.doOnSuccess(done -> refresh()).subscribe();
    }

    /** Decides all open and later commands here. */
    void close() {
        isClosed = true;
        refresh();
    }

    private void refresh() {
        scheduler.threads.execute(() -> step(core::tick));
    }

    /** Completes when the other members know that this one holds buckets. */
    Mono<Void> announced() {
        return announced;
    }

    /** Completes when the other members have what only this one had. Later commands are forwarded. */
    Mono<Void> leave() {
        step(core::leave);
        return handedOver.asMono();
    }

    long unsentBuckets() {
        lock.lock();
        try {
            return core.unsentBuckets();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public Mono<byte[]> execute(String key, byte[] command) {
        Item item = new Item(BucketKey.of(type.name(), key), Bytes.wrap(command));
        Mono<byte[]> run = Mono.create(sink -> {
            BucketCall call = new BucketCall(1, List.of(), true, ended -> end(ended, sink));
            sink.onCancel(() -> call.isCancelled = true);
            lock.lock();
            finish(stepAndUnlock(() -> core.execute(call, item)), call);
        });
        return Mono.defer(() -> !isOpen && node.expectsPeers()
                ? opened.publishOn(node.threads()).onErrorComplete().then(run)
                : run);
    }

    @Override
    public Mono<byte[]> execute(String key, byte[] command, Duration timeout) {
        Arguments.positive(timeout, "timeout");
        Mono<Void> delay = scheduler.delay(Durations.toNanos(timeout, StoredBucket.FOREVER));
        return execute(key, command).timeout(delay.onErrorResume(notRunning -> Mono.never()));
    }

    private Mono<byte[]> handle(Request<BucketMessage> request) {
        BucketMessage message = request.value();
        return Mono.create(sink -> {
            int replies = message.type() == BucketMessage.RUN ? message.items().size() : 1;
            BucketCall call = new BucketCall(replies, message.excluded(), false, ended -> end(ended, sink));
            sink.onCancel(() -> call.isCancelled = true);
            Runnable input = () -> core.receive(request.sender(), message, call);
            if (!type.isBuiltIn()) {
                step(input);
            } else if (message.excluded().contains(request.sender().id())) {
                scheduler.threads.execute(() -> step(input)); // a leave scans the table
            } else {
                stepFromEventLoop(input);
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

    private void step(Runnable input) {
        lock.lock();
        finish(stepAndUnlock(input), null);
    }

    /** The event loop neither waits for an application's operation, nor scans the table for a new responder. */
    private void stepFromEventLoop(Runnable input) {
        if (type.isBuiltIn() && tryLock()) {
            if (core.knows(service.responders(), node.members())) {
                finish(stepAndUnlock(input), null);
                return;
            }
            lock.unlock();
        }
        scheduler.threads.execute(() -> step(input));
    }

    private boolean tryLock() {
        try {
            return lock.tryLock(1, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Sends under the lock, which keeps the requests in order. Returns the calls that have ended. */
    private List<BucketCall> stepAndUnlock(Runnable input) {
        try {
            core.advance(service.responders(), isClosed ? List.of() : node.members(), node.now());
            input.run();
            BucketCore.Output output = core.takeOutput();
            planTick();
            output.sends.forEach(this::send);
            output.cancellations.forEach(exchange -> exchange.cancellation.run());
            output.silent.forEach(member -> log.info(
                    "{} does not answer. Other members decide its keys of {} until it does",
                    member.name(),
                    type.name()));
            if (core.isHandedOver()) {
                handedOver.tryEmitEmpty();
            }
            return output.ended;
        } finally {
            lock.unlock();
        }
    }

    private void planTick() {
        if (timer == null || core.tickAt() - timerAt < 0) {
            if (timer != null) {
                timer.dispose();
            }
            timerAt = core.tickAt();
            timer = node.schedule(() -> stepFromEventLoop(this::tick), Math.max(0, timerAt - node.now()));
        }
    }

    private void tick() {
        if (timer != null) {
            timer.dispose(); // another one, if this tick was already on its way when it was replaced
        }
        timer = null;
        core.tick();
    }

    /** A caller may block the thread that it continues on, so only one of them continues on this. */
    private void finish(List<BucketCall> ended, @Nullable BucketCall here) {
        BucketCall last = null;
        for (BucketCall call : ended) {
            if (call.equals(here)) {
                last = call;
            } else if (call.isLocal) {
                scheduler.threads.add(() -> call.onEnd.accept(call));
            } else {
                call.onEnd.accept(call);
            }
        }
        scheduler.threads.flush();
        if (last != null) {
            last.onEnd.accept(last);
        }
    }

    private void send(Exchange exchange) {
        Disposable request = service.with(OPTIONS.withMember(exchange.peer.id))
                .request(exchange.message)
                .defaultIfEmpty(new byte[0])
                .<Runnable>map(bytes -> {
                    if (exchange.message.type() == BucketMessage.RUN) {
                        return () -> core.decided(exchange, bytes);
                    }
                    BucketMessage reply = BucketMessage.CODEC.decode(Bytes.wrap(bytes));
                    return () -> core.replied(exchange, reply);
                })
                .subscribe(
                        this::onReply, error -> scheduler.threads.execute(() -> step(() -> failed(exchange, error))));
        exchange.cancellation = request::dispose;
    }

    /** Replies arrive on a thread for callers, so the first of them needs no further hand-off. */
    private void onReply(Runnable input) {
        lock.lock();
        List<BucketCall> ended = stepAndUnlock(input);
        finish(ended, ended.isEmpty() ? null : ended.get(0));
    }

    private void failed(Exchange exchange, Throwable error) {
        if (error instanceof RemoteFailureException) {
            core.failed(exchange, error);
        } else if (error instanceof RequestException) {
            core.lost(exchange);
        } else {
            core.failed(exchange, null);
        }
    }
}
