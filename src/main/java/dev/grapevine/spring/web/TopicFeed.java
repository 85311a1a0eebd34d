package dev.grapevine.spring.web;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.web.ReplayBuffer.Content;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Fills the {@link ReplayBuffer} of one topic from a single subscription, and wakes its clients. It guards the buffer. */
final class TopicFeed<T> {

    private static final Logger log = LoggerFactory.getLogger(TopicFeed.class);

    /** The deliveries that may wait behind the repair of a gap. Later ones stay in the node's backlog. */
    private static final int MAX_WAITING = 256;

    private final Topic<Envelope<Bytes>> topic;
    private final FeedRegistry.Source<T> source;
    private final byte[] scope;
    private final Host host;
    /** With the selection of each client of a keyed topic. */
    private final Map<TopicClient<T, ?>, Optional<KeyIndex.Selection>> clients = new ConcurrentHashMap<>();

    private final Map<String, Set<TopicClient<T, ?>>> clientsByKey = new ConcurrentHashMap<>();
    private final AtomicInteger clientSerials = new AtomicInteger();
    private final Disposable.Swap subscription = Disposables.swap();
    private final ReplayBuffer<T> buffer;
    private final Sinks.Empty<Void> opened = Sinks.empty();
    private boolean isOpen;
    private volatile long idleSince;
    private volatile boolean isClosed;
    private volatile @Nullable Throwable failure;

    /**
     * What the feeds of an instance share.
     *
     * @param onResize called without a lock with each change of a buffer's size
     */
    record Host(String cluster, LongSupplier clock, LongConsumer onResize, StreamCounts counts) {}

    /** Creates a feed that is not subscribed yet. */
    TopicFeed(FeedRegistry.Source<T> source, ReplayBuffer<T> buffer, Host host) {
        // The default options, since a cursor needs every message.
        this.topic = source.topic()
                .with(SubscriberOptions.defaults())
                .withCodec(Codecs.bytes())
                .envelopes();
        this.source = source;
        this.scope = Cursor.scope(host.cluster(), topic.name());
        this.buffer = buffer;
        this.host = host;
        this.idleSince = now();
    }

    long now() {
        return host.clock().getAsLong();
    }

    static boolean isCausal(Topic<?> topic) {
        try {
            Topic<?> unused = topic.from(Start.RETAINED);
            return false;
        } catch (IllegalArgumentException noReplay) {
            return true;
        }
    }

    /**
     * Subscribes to the topic, and completes once the buffer has the history.
     *
     * @param repair copies the messages of departed publishers from a peer, and emits whether it did
     */
    Mono<Void> subscribe(Mono<Boolean> repair) {
        return Mono.create(caughtUp -> {
            boolean isCausal = isCausal(topic);
            Flux<Delivery<Envelope<Bytes>>> deliveries = isCausal
                    ? topic.deliveries()
                    : topic.replay(start -> change(null, () -> buffer.start(start, now())), caughtUp::success);
            subscription.update(deliveries
                    .flatMapSequential(delivery -> prepare(delivery, repair), MAX_WAITING, 1)
                    .subscribe(Runnable::run, this::fail, this::close));
            if (isCausal) {
                caughtUp.success();
            }
        });
    }

    /** Lets the clients start. See {@link ReplayBuffer#horizon()}. */
    void open(long horizon) {
        synchronized (this) {
            buffer.raiseHorizon(horizon);
            isOpen = true;
        }
        clients.keySet().forEach(TopicClient::wake);
        Sinks.EmitResult unused = opened.tryEmitEmpty();
    }

    /** Completes when the feed is opened or closed. */
    Mono<Void> opened() {
        return opened.asMono();
    }

    /** Emits the change that adds a delivery. It is delayed if another instance has to repair a gap. */
    private Mono<Runnable> prepare(Delivery<Envelope<Bytes>> delivery, Mono<Boolean> repair) {
        if (delivery instanceof Message<Envelope<Bytes>> message) {
            Bytes payload = Payloads.pack(message.value());
            return Mono.just(
                    () -> add(message.publisher(), message.priority(), message.sequence(), payload, host.clock()));
        }
        Gap<?> gap = (Gap<?>) delivery;
        return (gap.reason() == Gap.Reason.LOST ? repair : Mono.just(false))
                .map(isCopied -> () -> change(null, () -> add(gap, isCopied)));
    }

    /** A copy has the last messages of a departed publisher. If that has crashed, {@link #crashed} reports it. */
    private void add(Gap<?> gap, boolean isCopied) {
        if (!isCopied || !gap.isOpenEnded() || buffer.members().contains(gap.publisher())) {
            buffer.add(gap, now());
        }
    }

    /** Adds a message, or a gap up to the sequence number if there is no payload. */
    private void add(
            Origin publisher, Priority priority, long sequence, @Nullable Bytes payload, LongSupplier arrival) {
        Content<T> content = payload == null ? Content.gap(null) : decode(payload);
        change(content.key(), () -> buffer.add(publisher, priority, sequence, content, arrival.getAsLong()));
    }

    /** An unreadable message is a gap for all keys. Its payload is kept, since the next version may understand it. */
    private Content<T> decode(Bytes payload) {
        try {
            T value = Payloads.decode(payload, source.topic().codec());
            return new Content<>(value, payload, source.keyOf(value));
        } catch (Throwable error) { // also a LinkageError, or a checked exception of Kotlin
            host.counts().unreadable(topic.name(), error);
            return Content.gap(payload);
        }
    }

    String name() {
        return topic.name();
    }

    synchronized boolean isOpen() {
        return isOpen && !isClosed;
    }

    /** Returns what a copy need not have. Once the feed is subscribed, that includes all messages of the members. */
    synchronized Map<Long, Long> known(boolean isInitial) {
        Map<Long, Long> known = new HashMap<>();
        if (!isInitial) {
            buffer.streams().forEach(stream -> known.put(stream.key, stream.head));
            for (Origin member : buffer.members().all()) {
                for (Priority priority : Priority.values()) {
                    known.put(Cursor.key(member, priority), Long.MAX_VALUE);
                }
            }
        }
        return known;
    }

    synchronized BufferCopy copy(Map<Long, Long> known) {
        return buffer.copy(known);
    }

    /** Adds a copy of another instance's buffer. Later copies add only to publishers that have just departed. */
    void inherit(BufferCopy copy, boolean isInitial) {
        long now = now();
        Set<BufferCopy.Stream> wanted = new LinkedHashSet<>(copy.streams());
        change(null, () -> {
            if (isInitial) {
                buffer.inherit(copy.lineage(), copy.horizon());
            } else {
                wanted.removeIf(stream -> !buffer.hasJustDeparted(stream, now));
            }
            for (BufferCopy.Stream stream : wanted) {
                long first = stream.evicted() + 1;
                buffer.start(new ReplayStart(stream.publisher(), stream.priority(), first, first), now);
            }
        });
        for (BufferCopy.Item item : copy.items()) {
            BufferCopy.Stream stream = copy.streams().get(item.stream());
            if (wanted.contains(stream)) {
                LongSupplier arrival = isInitial ? item::arrival : host.clock();
                add(stream.publisher(), stream.priority(), item.sequence(), item.payload(), arrival);
            }
        }
        change(null, () -> wanted.forEach(stream -> buffer.inheritDeparture(stream, now())));
    }

    void crashed(Origin member) {
        change(null, () -> buffer.crashed(member, now()));
    }

    void update(MemberHistory members) {
        change(null, () -> buffer.update(members, now()));
    }

    void trim(long maxBytes, long before) {
        change(null, () -> buffer.trim(maxBytes, before));
    }

    /** Changes the buffer and wakes the clients concerned. The key is that of the message, if one is added. */
    private void change(@Nullable String key, Runnable change) {
        long growth;
        boolean hasGrown;
        boolean concernsAll;
        synchronized (this) {
            long bytes = buffer.bytes();
            long version = buffer.version();
            long end = buffer.end();
            change.run();
            if (isClosed) {
                buffer.trim(0, Long.MAX_VALUE);
            }
            growth = buffer.bytes() - bytes;
            hasGrown = buffer.end() != end;
            concernsAll = buffer.version() != version || (hasGrown && source.keyOf() == null);
        }
        if (concernsAll) {
            clients.keySet().forEach(TopicClient::wake);
        } else if (hasGrown && key != null) {
            clientsByKey.getOrDefault(key, Set.of()).forEach(TopicClient::wake);
        }
        host.onResize().accept(growth);
    }

    synchronized long bytes() {
        return buffer.bytes();
    }

    byte[] scope() {
        return scope;
    }

    /** Returns the reader of a client, or null if the feed is not open yet or the client has gone. */
    synchronized @Nullable ReplayReader<T> reader(TopicClient<T, ?> client) {
        Optional<KeyIndex.Selection> selection = clients.get(client);
        if (!isOpen || selection == null) {
            return null;
        }
        KeyIndex.Selection keys = selection.orElse(null);
        String text = client.query().cursor();
        Cursor cursor = text == null ? null : Cursor.decode(text, scope);
        ReplayReader<T> reader = cursor == null
                ? ReplayReader.fromNow(buffer, keys, now())
                : ReplayReader.resume(buffer, keys, cursor, now());
        if (cursor == null && !client.query().isNew()) {
            reader.reset(ResetReason.UNREADABLE);
        }
        return reader;
    }

    synchronized ReplayBuffer.@Nullable Entry<T> peek(ReplayReader<T> reader, long now) {
        return reader.peek(now);
    }

    synchronized ReplayBuffer.@Nullable Entry<T> previous(ReplayReader<T> reader) {
        return reader.previous();
    }

    T valueOf(ReplayBuffer.Entry<T> message) {
        T value = message.value();
        return value != null
                ? value
                : Payloads.decode(
                        Objects.requireNonNull(message.payload()),
                        source.topic().codec());
    }

    int nextClientSerial() {
        return clientSerials.incrementAndGet();
    }

    synchronized void attach(TopicClient<T, ?> client) {
        Set<String> keys = client.query().keys();
        clients.put(client, Optional.ofNullable(keys).map(buffer.keys()::select));
        for (String key : keys == null ? Set.<String>of() : keys) {
            clientsByKey
                    .computeIfAbsent(key, absent -> ConcurrentHashMap.newKeySet(1))
                    .add(client);
        }
    }

    synchronized void detach(TopicClient<T, ?> client) {
        touch();
        Objects.requireNonNull(clients.remove(client)).ifPresent(KeyIndex.Selection::release);
        Set<String> keys = client.query().keys();
        for (String key : keys == null ? Set.<String>of() : keys) {
            clientsByKey.computeIfPresent(key, (same, all) -> all.remove(client) && all.isEmpty() ? null : all);
        }
    }

    void touch() {
        idleSince = now();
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
        Sinks.EmitResult unused = opened.tryEmitEmpty();
        clients.keySet().forEach(TopicClient::wake);
    }

    boolean isClosed() {
        return isClosed;
    }

    @Nullable Throwable failure() {
        return failure;
    }
}
