package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.runtime.support.DecodingErrors;
import dev.grapevine.runtime.support.DrainSubscription;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.SubscriberOverflowException;
import dev.grapevine.topic.UndecodableHandler;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;

/**
 * A subscription to a topic. Critical messages have their own queue, which is drained first. Values are decoded on the
 * delivering thread, so that a slow codec delays only this subscriber.
 *
 * @param <T> the type of the values
 */
final class DeliverySubscription<T> extends DrainSubscription<Delivery<T>> {

    private static final Logger log = LoggerFactory.getLogger(DeliverySubscription.class);

    /**
     * The messages taken from the queue at a time: enough to amortise its lock, and few enough to barely exceed its
     * bound.
     */
    private static final int SLICE = 64;

    /** A dropping buffer up to this size asks for the latest messages, which an extension for bursts would delay. */
    private static final int MAX_UNEXTENDED_BUFFER = 16;

    private final TopicChannel<?> channel;
    private final int buffer;
    private final boolean showGaps;
    private final UndecodableHandler undecodable;
    private final SubscriberOptions options;
    private final DeliveryQueue normal;
    private final DeliveryQueue critical;
    private final Codec<T> codec;
    private final Downstream downstream;
    private final @Nullable ReplayReporter reporter;
    private final AtomicBoolean replayPending = new AtomicBoolean();
    private volatile long replayId;

    /**
     * Counts single messages, because a slow subscriber spends a long time on one slice. Written by the draining thread
     * only.
     */
    private final AtomicLong taken = new AtomicLong();

    /** The value of {@link #taken} at the end of the current slice. */
    private final AtomicLong polled = new AtomicLong();

    private volatile boolean endsIntake;

    /** The messages from before the end of the intake that are still queued, by priority. Draining thread only. */
    private long @Nullable [] admitted;

    DeliverySubscription(
            TopicChannel<?> channel,
            Codec<T> codec,
            CoreSubscriber<? super Delivery<T>> actual,
            SubscriberOptions options,
            boolean showGaps,
            Downstream downstream,
            @Nullable ReplayReporter reporter) {
        super(actual, channel.delivery(options));
        this.channel = channel;
        this.buffer = options.buffer();
        this.showGaps = showGaps;
        UndecodableHandler custom = options.undecodable();
        this.undecodable = custom != null ? custom : (message, error) -> channel.logUndecodable(codec, message, error);
        this.codec = codec;
        this.downstream = downstream;
        this.reporter = reporter;
        this.options = options;
        // Last, because the event loop sees a cursor as soon as it is open.
        this.normal = openQueue(Priority.NORMAL);
        this.critical = openQueue(Priority.CRITICAL);
    }

    private DeliveryQueue openQueue(Priority priority) {
        if (usesBacklog()) {
            return channel.backlog(priority).open(this, options);
        }
        DeliveryBuffer own = new DeliveryBuffer(buffer, options.overflow());
        return buffer <= MAX_UNEXTENDED_BUFFER && options.overflow() != Overflow.ERROR
                ? own
                : new BurstBuffer(own, this, channel.backlog());
    }

    /** Returns whether messages wait in the node's backlog rather than in the subscriber's own buffer. */
    boolean usesBacklog() {
        return buffer == SubscriberOptions.SHARED_BACKLOG || options.stallTimeout() != null;
    }

    boolean showsGaps() {
        return showGaps;
    }

    long taken() {
        return taken.get();
    }

    /** Returns the number of messages that have not been emitted yet. */
    long waiting() {
        return critical.size() + normal.size() + Math.max(0, polled.get() - taken.get());
    }

    /** Returns whether a message is waiting or being processed. Reads in the order in which messages move, so none is missed. */
    boolean isBusy() {
        return !isCancelled() && (waiting() > 0 || isDraining() || downstream.unsettled() > 0);
    }

    /** Returns whether the subscriber acknowledges or applies backpressure, which marks its messages as work. */
    @SuppressWarnings("ReferenceEquality") // a singleton
    boolean isConsumer() {
        return downstream != Downstream.UNACKNOWLEDGED || options.stallTimeout() != null;
    }

    /** Makes the subscription skip the messages of other members that arrive after it next has demand. */
    void endIntake() {
        endsIntake = true;
        wake();
    }

    private boolean isAdmitted(Priority priority, MessageBatch batch) {
        long[] remaining = admitted;
        if (remaining == null) {
            return true;
        }
        int queue = priority == Priority.CRITICAL ? 0 : 1;
        boolean isEarlier = remaining[queue] > 0;
        remaining[queue] -= batch.messages();
        return isEarlier || batch.isGap() || channel.isOwn(batch);
    }

    Downstream downstream() {
        return downstream;
    }

    @Override
    public @Nullable TopicChannel<?> pacedTopic() {
        return options.stallTimeout() != null ? channel : null;
    }

    /** Returns the name of the topic, or the stream name of the pattern. */
    String topic() {
        return channel.stream();
    }

    /** Queues a replayed batch of a stream. */
    void offer(String stream, MessageBatch batch) {
        offer(TopicChannel.priority(stream), channel.labelled(stream, batch));
    }

    /** Queues the start of a stream's replay, which precedes its batches. */
    void offer(Effect.ReplayStarted start) {
        if (reporter != null) {
            reporter.started(
                    new ReplayStart(start.origin(), TopicChannel.priority(start.topic()), start.first(), start.live()));
            wake();
        }
    }

    /** Queues the end of the history, which follows its batches. */
    void historyEnded() {
        if (reporter != null) {
            reporter.historyEnded();
            wake();
        }
    }

    private String topicOf(MessageBatch batch) {
        return batch.topic() != null ? batch.topic() : channel.name();
    }

    /** Queues a batch without waking the subscription. Called on the event loop. */
    void offer(Priority priority, MessageBatch batch) {
        if (hasOverflowed() || (!options.ownMessages() && channel.isOwn(batch))) {
            return;
        }
        if (batch.isGap() && !showGaps) {
            if (options.start() == Start.RETAINED) {
                channel.warnOfHiddenGap(batch);
            }
            return;
        }
        if (reporter != null) {
            reporter.queued(priority, batch);
        }
        missed((priority == Priority.CRITICAL ? critical : normal).offer(batch), DeliveryWarnings.Cause.BUFFER);
    }

    /** Reports messages that were dropped for this subscriber. Called on the event loop. */
    void missed(long count, DeliveryWarnings.Cause cause) {
        if (count > 0) {
            channel.observer().subscriberMissed(channel.name(), count);
            if (!showGaps && (usesBacklog() || !hasOverflowed())) {
                channel.warnings().add(channel.name(), cause, count);
            }
        }
    }

    /** Returns the id of this subscription's replay, or 0 if it did not request retained messages. */
    long replayId() {
        return replayId;
    }

    void replayId(long id) {
        replayId = id;
    }

    /** Grants credit for further retained messages, either now or once the queue has capacity for them. */
    void onReplayPending() {
        if (pacedTopic() != null) {
            channel.backlog(Priority.NORMAL).replaying();
        }
        replayPending.set(true);
        grantReplayCredit();
    }

    private void grantReplayCredit() {
        if (replayPending.get()) {
            int credit = Math.min(
                    normal.replayCapacity(), critical.isEmpty() ? Integer.MAX_VALUE : critical.replayCapacity());
            if (credit > 0 && replayPending.compareAndSet(true, false)) {
                channel.replays().grant(replayId, credit);
            }
        }
    }

    @Override
    protected long emit(long max) {
        if (endsIntake && admitted == null) {
            admitted = new long[] {critical.size(), normal.size()};
        }
        // Hidden gaps and undecodable messages consume no demand, so continue until something is emitted.
        while (true) {
            int slice = (int) Math.min(SLICE, max);
            Priority priority = Priority.CRITICAL;
            MessageBatch batch = critical.poll(slice, downstream.remainingLargeBytes());
            if (batch == null) {
                priority = Priority.NORMAL;
                batch = normal.poll(slice, downstream.remainingLargeBytes());
            }
            if (reporter != null) {
                reporter.reportStarts(); // after the poll, so that no batch overtakes its start
                if (batch == null) {
                    reporter.reportEnd(this::isEmpty);
                }
            }
            if (batch == null) {
                return 0;
            }
            if (!isAdmitted(priority, batch)) {
                continue;
            }
            grantReplayCredit();
            long emitted = batch.gap() != null ? emitGap(priority, batch, batch.gap()) : emitMessages(priority, batch);
            if (reporter != null && !isCancelled()) {
                reporter.delivered(priority, batch);
                reporter.reportEnd(this::isEmpty);
            }
            if (emitted > 0 || isCancelled()) {
                return emitted;
            }
        }
    }

    private long emitGap(Priority priority, MessageBatch batch, Gap.Reason reason) {
        if (!showGaps) {
            return 0;
        }
        next(new Gap<>(topicOf(batch), batch.origin(), priority, batch.first(), batch.last(), reason));
        return 1;
    }

    private long emitMessages(Priority priority, MessageBatch batch) {
        long sequence = batch.first();
        long emitted = 0;
        int messages = batch.messages();
        polled.lazySet(taken.getPlain() + messages);
        for (int i = 0; i < messages; i++) {
            if (isCancelled()) {
                return emitted;
            }
            taken.lazySet(taken.getPlain() + 1);
            Bytes payload = batch.message(i);
            T value = decode(priority, batch, sequence, payload);
            if (value != null) {
                downstream.taken(batch.largeBytes(i));
                next(new Message<>(topicOf(batch), batch.origin(), priority, sequence, value));
                emitted++;
            } else if (showGaps) {
                next(new Gap<>(topicOf(batch), batch.origin(), priority, sequence, sequence, Gap.Reason.UNDECODABLE));
                emitted++;
            }
            sequence++;
        }
        return emitted;
    }

    private @Nullable T decode(Priority priority, MessageBatch batch, long sequence, Bytes payload) {
        try {
            return EnvelopeCodec.decode(codec, payload);
        } catch (Throwable error) {
            DecodingErrors.throwIfOutOfMemory(error);
            channel.observer()
                    .rejected(RejectReason.UNDECODABLE, topicOf(batch) + ": " + CodecException.describe(error));
            notifyUndecodable(
                    new Message<>(topicOf(batch), batch.origin(), priority, sequence, HeaderedBytes.strip(payload)),
                    headersOf(payload),
                    error);
            return null;
        }
    }

    private static Headers headersOf(Bytes payload) {
        try {
            return Headers.fromBytes(HeaderedBytes.headersOf(payload));
        } catch (IllegalArgumentException malformed) {
            return Headers.EMPTY;
        }
    }

    private void notifyUndecodable(Message<Bytes> message, Headers headers, Throwable error) {
        try {
            undecodable.undecodable(message, headers, error);
        } catch (Throwable e) {
            DecodingErrors.throwIfOutOfMemory(e);
            // Redacted, because a handler may rethrow the codec's error.
            log.warn(
                    "The UndecodableHandler of a subscriber of topic '{}' failed",
                    channel.name(),
                    CodecException.redact(e));
        }
    }

    @Override
    protected boolean isEmpty() {
        return critical.isEmpty() && normal.isEmpty();
    }

    @Override
    protected void clear() {
        critical.clear();
        normal.clear();
    }

    @Override
    protected void onCancel() {
        channel.remove(this);
        clear(); // immediately, because a blocked subscriber must not keep applying backpressure
    }

    private boolean hasOverflowed() {
        return critical.hasOverflowed() || normal.hasOverflowed();
    }

    @Override
    protected @Nullable Throwable failure() {
        return hasOverflowed() ? new SubscriberOverflowException(channel.name(), buffer) : null;
    }
}
