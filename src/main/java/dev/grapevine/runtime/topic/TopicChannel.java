package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.runtime.ingress.PublishIngress;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.FeedbackDetector;
import dev.grapevine.runtime.support.ValueEncoder;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Scheduler;

/**
 * The local state of one topic or pattern: its subscribers on this node, and the entry point for publishing to it.
 *
 * @param <T> the type of the values
 */
public final class TopicChannel<T> implements BaseTopic<T> {

    private static final Logger log = LoggerFactory.getLogger(TopicChannel.class);

    private final String name;

    /** The name of the stream of normal priority. */
    private final String stream;

    private final Codec<T> codec;
    private final boolean isCausal;
    private final PublishIngress ingress;
    private final ReplayRegistry replays;
    private final Scheduler delivery;
    private final GrapevineObserver observer;
    private final AcknowledgeTimeouts acknowledgeTimeouts;
    private final SnapshotSet<DeliverySubscription<?>> subscribers = new SnapshotSet<>();
    private final SnapshotSet<DeliverySubscription<?>> replaySubscribers = new SnapshotSet<>();
    private final BiConsumer<TopicChannel<?>, Boolean> onSubscribers;
    private final boolean isPattern;
    private final Backlog backlog;
    private final StreamBacklog normal;
    private final StreamBacklog critical;
    private final AtomicInteger pacingSubscribers = new AtomicInteger();
    private volatile boolean completed;
    private boolean warnedOfBypass;
    private boolean warnedOfOrderMismatch;

    /** Creates the channel for a topic name, or for the stream name of a pattern. */
    public TopicChannel(
            String name,
            Codec<T> codec,
            boolean isCausal,
            PublishIngress ingress,
            ReplayRegistry replays,
            Scheduler delivery,
            AcknowledgeTimeouts acknowledgeTimeouts,
            GrapevineObserver observer,
            BiConsumer<TopicChannel<?>, Boolean> onSubscribers,
            Backlog backlog) {
        this.isPattern = StreamName.isPattern(name);
        this.name = StreamName.topic(name);
        this.stream = isCausal ? StreamName.causal(name) : name;
        this.codec = codec;
        this.isCausal = isCausal;
        this.ingress = ingress;
        this.replays = replays;
        this.delivery = delivery;
        this.acknowledgeTimeouts = acknowledgeTimeouts;
        this.observer = observer;
        this.onSubscribers = onSubscribers;
        this.backlog = backlog;
        this.normal = new StreamBacklog(stream, backlog);
        this.critical = new StreamBacklog(StreamName.priorities(name).get(1), backlog);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Codec<T> codec() {
        return codec;
    }

    public boolean isCausal() {
        return isCausal;
    }

    /** Returns the name of the delivery order, for log and error messages. */
    public String order() {
        return isCausal ? "CAUSAL" : "PUBLISHER";
    }

    AcknowledgeTimeouts acknowledgeTimeouts() {
        return acknowledgeTimeouts;
    }

    ReplayRegistry replays() {
        return replays;
    }

    GrapevineObserver observer() {
        return observer;
    }

    Backlog backlog() {
        return backlog;
    }

    StreamBacklog backlog(Priority priority) {
        return priority == Priority.CRITICAL ? critical : normal;
    }

    DeliveryWarnings warnings() {
        return backlog.warnings();
    }

    boolean isOwn(MessageBatch batch) {
        return backlog.isOwn(batch);
    }

    <V> Mono<Void> publish(Codec<V> format, V value, Priority priority) {
        return call(feedback -> ingress.publish(streamFor(priority), priority, encode(format, value), feedback));
    }

    <V> Mono<Void> publishAll(Codec<V> format, Publisher<? extends V> values, Priority priority) {
        return call(feedback -> {
            // The source may itself be a subscription to this topic, which is detectable only once subscribed.
            AtomicBoolean loops = new AtomicBoolean(feedback);
            Flux<Bytes> payloads = NullCheckingFlux.<V>wrap(values)
                    .doOnSubscribe(source -> loops.compareAndSet(false, FeedbackDetector.isFedBy(this::feeds, source)))
                    .map(value -> encode(format, value));
            return ingress.publishAll(streamFor(priority), priority, payloads, loops::get);
        });
    }

    /** Defers a publish call, and passes it whether it is {@linkplain FeedbackDetector feedback}. */
    private Mono<Void> call(Function<Boolean, Mono<Void>> action) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Void> actual) {
                Mono.defer(() -> action.apply((pacingSubscribers.get() > 0 || backlog.hasBackpressurePatterns())
                                && FeedbackDetector.isFeedback(TopicChannel.this::feeds, actual)))
                        .subscribe(actual);
            }
        };
    }

    /** Returns the stream name for a publish call, without the marker for critical messages. */
    private String streamFor(Priority priority) {
        if (isCausal && priority == Priority.CRITICAL) {
            throw new IllegalArgumentException("Cannot publish with Priority.CRITICAL to causal topic '" + name
                    + "': the message could overtake those it depends on");
        }
        return stream();
    }

    String stream() {
        return stream;
    }

    boolean isPattern() {
        return isPattern;
    }

    /** Labels a batch with the topic of its stream if the subscribers need that. */
    MessageBatch labelled(String source, MessageBatch batch) {
        return isPattern && !StreamName.isPattern(source) ? batch.on(StreamName.topic(source)) : batch;
    }

    /** Returns whether a subscription to the given topic or pattern receives the messages of this topic. */
    private boolean feeds(@Nullable Topic<?> other) {
        return other instanceof TopicChannel<?> channel
                && (channel == this
                        || (channel.isPattern
                                && channel.backlog == backlog
                                && StreamName.matches(channel.stream, stream)));
    }

    private <V> Bytes encode(Codec<V> format, V value) {
        return ingress.withinLimit(stream(), ValueEncoder.encode(format, value, "topic", name));
    }

    @Override
    public TopicChannel<T> channel() {
        return this;
    }

    @Override
    public SubscriberOptions options() {
        return SubscriberOptions.defaults();
    }

    public <V> Topic<V> view(Codec<V> format, SubscriberOptions options) {
        if (options.start() == Start.RETAINED && isCausal) {
            throw new IllegalArgumentException("Cannot use Start.RETAINED on causal topic '" + name
                    + "': retained messages are not replayed in causal order");
        }
        return new TopicView<>(this, format, options);
    }

    /** Returns the scheduler on which subscribers with these options are called. */
    Scheduler delivery(SubscriberOptions options) {
        Scheduler custom = options.scheduler();
        return custom != null ? custom : delivery;
    }

    @SuppressWarnings("unchecked") // without gaps all deliveries are messages, so no filter is needed
    <V> Flux<Message<V>> messages(Codec<V> format, SubscriberOptions options) {
        Flux<? extends Delivery<V>> messages = open(format, options, false, Downstream.UNACKNOWLEDGED);
        return (Flux<Message<V>>) messages;
    }

    <V> Flux<Delivery<V>> deliveries(Codec<V> format, SubscriberOptions options) {
        return open(format, options, true, Downstream.UNACKNOWLEDGED);
    }

    <V> Flux<Delivery<V>> replay(
            Codec<V> format, SubscriberOptions options, Consumer<? super ReplayStart> onStart, Runnable onCaughtUp) {
        SubscriberOptions retained = options.withStart(Start.RETAINED);
        Topic<V> unused = view(format, retained); // rejects a causal topic
        return Flux.defer(
                () -> open(format, retained, true, Downstream.UNACKNOWLEDGED, new ReplayReporter(onStart, onCaughtUp)));
    }

    private <V> Flux<Delivery<V>> open(
            Codec<V> format, SubscriberOptions options, boolean showGaps, Downstream downstream) {
        return open(format, options, showGaps, downstream, null);
    }

    private <V> Flux<Delivery<V>> open(
            Codec<V> format,
            SubscriberOptions options,
            boolean showGaps,
            Downstream downstream,
            @Nullable ReplayReporter reporter) {
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Delivery<V>> actual) {
                if (options.stallTimeout() != null && !addPacingSubscriber()) {
                    Operators.error(
                            actual,
                            new IllegalStateException("Cannot subscribe to '" + name
                                    + "': a node applies backpressure to at most " + Demand.MAX_TOPICS + " topics"));
                    return;
                }
                DeliverySubscription<V> subscription = new DeliverySubscription<>(
                        TopicChannel.this, format, actual, options, showGaps, downstream, reporter);
                // Registers before onSubscribe, in which the subscriber may already cancel.
                register(subscription, options.start());
                if (options.start() == Start.RETAINED && !replays.begin(subscription)) {
                    subscription.clear();
                    remove(subscription);
                    Operators.error(actual, ReplayRegistry.tooMany(name));
                    return;
                }
                if (completed) {
                    subscription.complete();
                }
                subscription.begin();
            }
        };
    }

    <V> Flux<Acknowledgeable<V>> acknowledgeable(Codec<V> format, SubscriberOptions options) {
        return new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Acknowledgeable<V>> actual) {
                acknowledge(format, actual, options);
            }
        };
    }

    private <V> void acknowledge(
            Codec<V> format, CoreSubscriber<? super Acknowledgeable<V>> actual, SubscriberOptions options) {
        AcknowledgeSubscription<V> subscription = new AcknowledgeSubscription<>(
                actual,
                options,
                options.stallTimeout() != null ? this : null,
                delivery(options),
                acknowledgeTimeouts,
                count -> observer.subscriberMissed(name, count),
                () -> completed);
        acknowledgeTimeouts.add(subscription);
        subscription.begin(open(format, options, true, subscription.downstream()));
    }

    /** The default handler for undecodable messages. */
    void logUndecodable(Codec<?> format, Message<Bytes> message, Throwable error) {
        log.warn(
                "Failed to decode message {} from {} on topic '{}' with codec {}: {}",
                message.sequence(),
                message.publisher(),
                LogSanitizer.sanitize(message.topic()),
                format.name(),
                LogSanitizer.sanitize(CodecException.describe(error)));
    }

    /**
     * Like {@link #offer(Priority, MessageBatch, Consumer)}, but rejects the batch if its stream has a different
     * delivery order from this topic.
     */
    void offer(String source, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        if (isPattern || StreamName.isCausal(source) == isCausal) {
            offer(priority(source), labelled(source, batch), toWake);
            return;
        }
        observer.rejected(RejectReason.OTHER_ORDER, name + " of " + batch.origin());
        if (!warnedOfOrderMismatch) {
            warnedOfOrderMismatch = true;
            log.warn(
                    "Delivery order mismatch: topic '{}' has order {} on this node and a different one at {}, whose messages are dropped."
                            + " Open it with topic() everywhere, or with causalTopic() everywhere",
                    name,
                    order(),
                    batch.origin());
        }
    }

    /**
     * Queues a batch for the live subscribers, and passes those that must be woken to {@code toWake}. Called on the
     * event loop.
     */
    void offer(Priority priority, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        if (subscribers.snapshot().isEmpty()) {
            return;
        }
        backlog(priority).append(batch);
        List<DeliverySubscription<?>> live = subscribers.snapshot(); // after the append, which a new cursor may see
        for (DeliverySubscription<?> subscriber : live) {
            if (!subscriber.usesBacklog()) {
                subscriber.offer(priority, batch);
                toWake.accept(subscriber);
            } else if (subscriber.hasDemand()) { // otherwise its next request wakes it
                toWake.accept(subscriber);
            }
        }
        if (batch.isGap() && !live.stream().allMatch(DeliverySubscription::showsGaps)) {
            warnOfHiddenGap(batch);
        }
    }

    void warnOfHiddenGap(MessageBatch gap) {
        if (gap.isOpenEnded()) {
            warnings().publisherGone(name, gap.origin());
        } else {
            warnings().add(name, DeliveryWarnings.Cause.NETWORK, gap.last() - gap.first() + 1);
        }
    }

    void bypassed(Effect.BackpressureBypassed bypass) {
        backlog(priority(bypass.stream())).bypassed();
        if (!warnedOfBypass) {
            warnedOfBypass = true;
            log.warn(
                    "{}: Backpressure on topic '{}' does not reach all publishers: {}. Their messages wait in the backlog and are dropped if its budget is exhausted",
                    warnings().node(),
                    LogSanitizer.sanitize(name),
                    bypass.cause());
        }
    }

    private synchronized boolean addPacingSubscriber() {
        if (pacingSubscribers.get() == 0 && !backlog.addBackpressureTopic(isPattern)) {
            return false;
        }
        pacingSubscribers.incrementAndGet();
        return true;
    }

    private synchronized void removeIfPacing(DeliverySubscription<?> subscription) {
        if (subscription.pacedTopic() != null && pacingSubscribers.decrementAndGet() == 0) {
            backlog.removeBackpressureTopic(isPattern);
        }
    }

    /** Records the time first, so that the subscriber receives nothing that a resume takes to predate it. */
    private synchronized void register(DeliverySubscription<?> subscription, Start start) {
        normal.subscribed(true);
        (start == Start.NOW ? subscribers : replaySubscribers).add(subscription);
        updateSubscribed();
    }

    void remove(DeliverySubscription<?> subscription) {
        if (subscribers.remove(subscription)) {
            removeIfPacing(subscription);
        } else if (replaySubscribers.remove(subscription)) {
            replays.end(subscription);
            removeIfPacing(subscription);
        }
        updateSubscribed();
    }

    /** Keeps this topic strongly reachable, and its streams unmuted, while it has subscribers. */
    private synchronized void updateSubscribed() {
        boolean hasAny = !subscribers.isEmpty() || !replaySubscribers.isEmpty();
        onSubscribers.accept(this, hasAny);
        normal.subscribed(hasAny);
    }

    Stream<DeliverySubscription<?>> subscriptions() {
        return Stream.concat(subscribers.snapshot().stream(), replaySubscribers.snapshot().stream());
    }

    void complete() {
        completed = true;
        subscribers.snapshot().forEach(DrainSubscription::complete);
        replaySubscribers.snapshot().forEach(DrainSubscription::complete);
    }

    /** Returns the priority of a stream's messages. */
    static Priority priority(String stream) {
        return StreamName.isCritical(stream) ? Priority.CRITICAL : Priority.NORMAL;
    }
}
