package dev.grapevine.spring.web;

import dev.grapevine.codec.Codec;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;

/** Fills the {@link ReplayBuffer} of one topic from a single subscription, and wakes its clients. It guards the buffer. */
final class TopicFeed<T> {

    private static final Logger log = LoggerFactory.getLogger(TopicFeed.class);

    /** The size assumed for a value whose codec only decodes. */
    private static final int UNKNOWN_SIZE = 1024;

    private final Topic<T> topic;
    private final Codec<T> codec;
    private final byte[] scope;
    private final LongSupplier clock;
    private final LongConsumer onResize;
    private final Set<TopicClient<T, ?>> clients = ConcurrentHashMap.newKeySet();
    private final Disposable.Swap subscription = Disposables.swap();
    private final ReplayBuffer<T> buffer;
    private volatile long idleSince;
    private volatile boolean isClosed;
    private volatile @Nullable Throwable failure;

    /**
     * Creates a feed that is not subscribed yet.
     *
     * @param onResize called without a lock with each change of the buffer's size
     */
    TopicFeed(Topic<T> topic, byte[] scope, ReplayBuffer<T> buffer, LongSupplier clock, LongConsumer onResize) {
        this.topic = topic.with(SubscriberOptions.DEFAULT); // a cursor needs every message
        this.codec = topic.codec();
        this.scope = scope;
        this.buffer = buffer;
        this.clock = clock;
        this.onResize = onResize;
        this.idleSince = clock.getAsLong();
    }

    static boolean isCausal(Topic<?> topic) {
        try {
            Topic<?> unused = topic.from(Start.RETAINED);
            return false;
        } catch (IllegalArgumentException noReplay) {
            return true;
        }
    }

    void subscribe() {
        Flux<Delivery<T>> deliveries = isCausal(topic)
                ? topic.deliveries()
                : topic.replay(start -> change(() -> buffer.start(start, clock.getAsLong())));
        subscription.update(deliveries.subscribe(this::add, this::fail, this::close));
    }

    private void add(Delivery<T> delivery) {
        if (delivery instanceof Message<T> message) {
            int size = size(message.value());
            change(() -> buffer.add(message, size, clock.getAsLong()));
        } else if (delivery instanceof Gap<T> gap) {
            change(() -> buffer.add(gap, clock.getAsLong()));
        }
    }

    private int size(T value) {
        try {
            return codec.encode(value).length();
        } catch (RuntimeException cannotEncode) {
            return UNKNOWN_SIZE;
        }
    }

    void update(MemberHistory members) {
        change(() -> buffer.update(members, clock.getAsLong()));
    }

    void trim(long maxBytes, long before) {
        change(() -> buffer.trim(maxBytes, before));
    }

    private void change(Runnable change) {
        long growth;
        boolean isNews;
        synchronized (this) {
            long bytes = buffer.bytes();
            long state = buffer.version() + buffer.end();
            change.run();
            if (isClosed) {
                buffer.trim(0, Long.MAX_VALUE);
            }
            growth = buffer.bytes() - bytes;
            isNews = buffer.version() + buffer.end() != state;
        }
        if (isNews) {
            clients.forEach(TopicClient::wake);
        }
        onResize.accept(growth);
    }

    synchronized long bytes() {
        return buffer.bytes();
    }

    byte[] scope() {
        return scope;
    }

    /** Returns a reader for a cursor from a client. Null or empty text means none. */
    synchronized ReplayReader<T> reader(@Nullable String text, int recent) {
        long now = clock.getAsLong();
        boolean isNew = text == null || text.isEmpty();
        Cursor cursor = text == null ? null : Cursor.decode(text, scope);
        ReplayReader<T> reader = cursor == null
                ? ReplayReader.fromNow(buffer, isNew ? recent : 0, now)
                : ReplayReader.resume(buffer, cursor, now);
        if (cursor == null && !isNew) {
            reader.reset(ResetReason.UNREADABLE);
        }
        return reader;
    }

    synchronized ReplayBuffer.@Nullable Entry<T> peek(ReplayReader<T> reader, long now) {
        return reader.peek(now);
    }

    void attach(TopicClient<T, ?> client) {
        clients.add(client);
    }

    void detach(TopicClient<T, ?> client) {
        touch();
        clients.remove(client);
    }

    void touch() {
        idleSince = clock.getAsLong();
    }

    /** Returns whether the feed has had no client since the given time. */
    boolean isIdleSince(long time) {
        return clients.isEmpty() && idleSince <= time;
    }

    private void fail(Throwable error) {
        log.error("The browser streams of topic '{}' failed", topic.name(), error);
        failure = error;
        close();
    }

    /** Ends the subscription and all clients, and empties the buffer. */
    void close() {
        isClosed = true;
        subscription.dispose();
        trim(0, Long.MAX_VALUE);
        clients.forEach(TopicClient::wake);
    }

    boolean isClosed() {
        return isClosed;
    }

    @Nullable Throwable failure() {
        return failure;
    }
}
