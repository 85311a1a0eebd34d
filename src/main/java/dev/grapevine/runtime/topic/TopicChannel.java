package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.runtime.ingress.PublishIngress;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.runtime.support.FeedbackDetector;
import dev.grapevine.runtime.support.LogSanitizer;
import dev.grapevine.runtime.support.ValueEncoder;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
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
 * The local state of one topic: its subscribers on this node, and the entry point for publishing to it.
 *
 * @param <T> the type of the values
 */
public final class TopicChannel<T> implements BaseTopic<T> {

    private static final Logger log = LoggerFactory.getLogger(TopicChannel.class);

    private final String name;
    private final Codec<T> codec;
    private final boolean isCausal;
    private final PublishIngress ingress;
    private final ReplayRegistry replays;
    private final Scheduler delivery;
    private final GrapevineObserver observer;
    private final AcknowledgeTimeouts acknowledgeTimeouts;
    private final List<DeliverySubscription<?>> subscribers = new CopyOnWriteArrayList<>();
    private final List<DeliverySubscription<?>> replaySubscribers = new CopyOnWriteArrayList<>();
    private final Set<TopicChannel<?>> subscribed;
    private final Backlog backlog;
    private final StreamBacklog normal;
    private final StreamBacklog critical;
    private final AtomicInteger pacingSubscribers = new AtomicInteger();
    private volatile boolean completed;
    private boolean warnedOfBypass;
    private boolean warnedOfOrderMismatch;

    public TopicChannel(
            String name,
            Codec<T> codec,
            boolean isCausal,
            PublishIngress ingress,
            ReplayRegistry replays,
            Scheduler delivery,
            AcknowledgeTimeouts acknowledgeTimeouts,
            GrapevineObserver observer,
            Set<TopicChannel<?>> subscribed,
            Backlog backlog) {
        this.name = name;
        this.codec = codec;
        this.isCausal = isCausal;
        this.ingress = ingress;
        this.replays = replays;
        this.delivery = delivery;
        this.acknowledgeTimeouts = acknowledgeTimeouts;
        this.observer = observer;
        this.subscribed = subscribed;
        this.backlog = backlog;
        this.normal = new StreamBacklog(stream(), backlog);
        this.critical = new StreamBacklog(StreamName.critical(name), backlog);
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
                    .doOnSubscribe(source -> loops.compareAndSet(false, FeedbackDetector.isFedBy(this, source)))
                    .map(value -> encode(format, value));
            return ingress.publishAll(streamFor(priority), priority, payloads, loops::get);
        });
    }

    /** Defers a publish call, and passes it whether it is {@linkplain FeedbackDetector feedback}. */
    private Mono<Void> call(Function<Boolean, Mono<Void>> action) {
        return new Mono<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Void> actual) {
                Mono.defer(() -> action.apply(
                                pacingSubscribers.get() > 0 && FeedbackDetector.isFeedback(TopicChannel.this, actual)))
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

    /** Returns the name of the stream of normal priority. */
    private String stream() {
        return isCausal ? StreamName.causal(name) : name;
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
        return SubscriberOptions.DEFAULT;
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
        Flux<? extends Delivery<V>> messages = open(format, options, false, LargeMessageQuota.UNLIMITED);
        return (Flux<Message<V>>) messages;
    }

    <V> Flux<Delivery<V>> deliveries(Codec<V> format, SubscriberOptions options) {
        return open(format, options, true, LargeMessageQuota.UNLIMITED);
    }

    private <V> Flux<Delivery<V>> open(
            Codec<V> format, SubscriberOptions options, boolean showGaps, LargeMessageQuota quota) {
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
                DeliverySubscription<V> subscription =
                        new DeliverySubscription<>(TopicChannel.this, format, actual, options, showGaps, quota);
                // Registers before onSubscribe, in which the subscriber may already cancel.
                if (options.start() == Start.NOW) {
                    subscribers.add(subscription);
                    updateSubscribed();
                } else if (replays.begin(subscription)) {
                    replaySubscribers.add(subscription);
                    updateSubscribed();
                } else {
                    subscription.clear();
                    removeIfPacing(subscription);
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
                acknowledgeTimeouts.nanos(),
                count -> observer.subscriberMissed(name, count),
                () -> completed,
                acknowledgeTimeouts::remove);
        acknowledgeTimeouts.add(subscription);
        subscription.begin(open(format, options, true, subscription.largeQuota()));
    }

    /** The default handler for undecodable messages. */
    void logUndecodable(Codec<?> format, Message<Bytes> message, Throwable error) {
        log.warn(
                "Failed to decode message {} from {} on topic '{}' with codec {}: {}",
                message.sequence(),
                message.publisher(),
                LogSanitizer.sanitize(message.topic()),
                format.name(),
                LogSanitizer.sanitize(error.toString()));
    }

    /**
     * Like {@link #offer(Priority, MessageBatch, Consumer)}, but rejects the batch if its stream has a different
     * delivery order from this topic.
     */
    void offer(String stream, MessageBatch batch, Consumer<? super DrainSubscription<?>> toWake) {
        if (StreamName.isCausal(stream) == isCausal) {
            offer(priority(stream), batch, toWake);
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
        if (subscribers.isEmpty()) {
            return;
        }
        backlog(priority).append(batch);
        for (DeliverySubscription<?> subscriber : subscribers) {
            if (!subscriber.usesBacklog()) {
                subscriber.offer(priority, batch);
                toWake.accept(subscriber);
            } else if (subscriber.hasDemand()) { // otherwise its next request wakes it
                toWake.accept(subscriber);
            }
        }
        if (batch.isGap() && !subscribers.stream().allMatch(DeliverySubscription::showsGaps)) {
            warnOfHiddenGap(batch);
        }
    }

    void warnOfHiddenGap(MessageBatch gap) {
        if (gap.isOpenEnded()) {
            warnings().add(name, DeliveryWarnings.Cause.PUBLISHER_GONE, 1);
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
        if (pacingSubscribers.get() == 0 && !backlog.addBackpressureTopic()) {
            return false;
        }
        pacingSubscribers.incrementAndGet();
        return true;
    }

    private synchronized void removeIfPacing(DeliverySubscription<?> subscription) {
        if (subscription.pacedTopic() != null && pacingSubscribers.decrementAndGet() == 0) {
            backlog.removeBackpressureTopic();
        }
    }

    /**
     * Notifies the live subscribers that a publisher's last messages may be missing. Called on the event loop. The core
     * notifies replaying subscribers itself, because they may still have earlier messages to receive.
     */
    void offer(Effect.TailLoss unheard, Consumer<? super DrainSubscription<?>> toWake) {
        offer(Priority.NORMAL, unheard.nextOf(stream()), unheard.publisher(), toWake);
        offer(Priority.CRITICAL, unheard.nextOf(StreamName.critical(name)), unheard.publisher(), toWake);
    }

    private void offer(
            Priority priority, @Nullable Long next, Origin publisher, Consumer<? super DrainSubscription<?>> toWake) {
        if (next != null) {
            offer(priority, MessageBatch.openEndedGap(publisher, next), toWake);
        }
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

    /** Keeps this topic strongly reachable while it has subscribers. */
    private synchronized void updateSubscribed() {
        if (subscribers.isEmpty() && replaySubscribers.isEmpty()) {
            subscribed.remove(this);
        } else {
            subscribed.add(this);
        }
    }

    void complete() {
        completed = true;
        subscribers.forEach(DrainSubscription::complete);
        replaySubscribers.forEach(DrainSubscription::complete);
    }

    /** Returns the priority of a stream's messages. */
    static Priority priority(String stream) {
        return StreamName.isCritical(stream) ? Priority.CRITICAL : Priority.NORMAL;
    }
}
