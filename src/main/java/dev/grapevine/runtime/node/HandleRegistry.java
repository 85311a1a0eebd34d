package dev.grapevine.runtime.node;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.PatternSyntax;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.NodeClock;
import dev.grapevine.runtime.ingress.Ingress;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.store.LeasedReader;
import dev.grapevine.runtime.store.MapView;
import dev.grapevine.runtime.store.MergedEntries;
import dev.grapevine.runtime.store.StoreContext;
import dev.grapevine.runtime.store.StoreType;
import dev.grapevine.runtime.store.StoreView;
import dev.grapevine.runtime.support.DecodingErrors;
import dev.grapevine.runtime.topic.AcknowledgeTimeouts;
import dev.grapevine.runtime.topic.Backlog;
import dev.grapevine.runtime.topic.ReplayRegistry;
import dev.grapevine.runtime.topic.TopicChannel;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/** Keeps one handle per name for the topics and maps of a node, and rejects conflicting uses of a name. Thread-safe. */
public final class HandleRegistry {

    private final NodeViews views;
    private final Ingress ingress;
    private final StateBudget budget;
    private final ReplayRegistry replays;
    private final Scheduler delivery;
    private final AcknowledgeTimeouts acknowledgements;
    private final Backlog backlog;
    private final GrapevineObserver observer;
    private final NodeClock clock;
    private final LongSupplier nanos;
    private final NodeStatus status;

    HandleRegistry(
            NodeStatus status,
            NodeViews views,
            Ingress ingress,
            StateBudget budget,
            ReplayRegistry replays,
            AcknowledgeTimeouts acknowledgements,
            Backlog backlog,
            Environment environment,
            GrapevineObserver observer) {
        this.views = views;
        this.ingress = ingress;
        this.budget = budget;
        this.replays = replays;
        this.delivery = environment.delivery();
        this.acknowledgements = acknowledgements;
        this.backlog = backlog;
        this.observer = observer;
        this.clock = environment.clock();
        this.nanos = environment.nanos();
        this.status = status;
    }

    /** Returns the store names of the open maps. */
    Set<String> maps() {
        return views.stores().opened();
    }

    @SuppressWarnings("unchecked") // codecs with the same name are interchangeable
    public <T> Topic<T> topic(String name, Codec<T> codec, boolean isCausal) {
        checkTopic(name);
        TopicChannel<?> channel = channel(name, codec, isCausal);
        checkFormat("Topic", name, channel.codec().name(), codec.name());
        if (channel.isCausal() != isCausal) {
            throw new IllegalArgumentException("Topic '" + name + "' is already open with order " + channel.order()
                    + "; use the same order or another name");
        }
        return (Topic<T>) channel;
    }

    /** Returns the topics that match a pattern as one topic, which is only for subscribing. */
    public <T> Topic<T> pattern(String pattern, Codec<T> codec) {
        String problem = PatternSyntax.problem(Objects.requireNonNull(pattern, "The pattern must not be null"));
        if (problem != null) {
            throw new IllegalArgumentException(
                    "Malformed topic pattern '" + LogSanitizer.sanitize(pattern) + "': " + problem);
        }
        checkTopic(pattern);
        return channel(StreamName.pattern(pattern, false), codec, false)
                .view(Objects.requireNonNull(codec, "codec"), SubscriberOptions.defaults());
    }

    private TopicChannel<?> channel(String name, Codec<?> codec, boolean isCausal) {
        return views.topics()
                .of(
                        name,
                        used -> new TopicChannel<>(
                                name,
                                codec,
                                isCausal,
                                ingress,
                                replays,
                                delivery,
                                acknowledgements,
                                observer,
                                used,
                                backlog));
    }

    /**
     * Opens a store as the given data type.
     *
     * @throws IllegalArgumentException if the name is in use with another type or codec
     */
    @SuppressWarnings("unchecked") // codecs with the same name are interchangeable
    <K, V> MapView<K, V> open(StoreType type, String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        StoreView view = views.stores().of(type.store(name));
        checkType(name, type, views.stores().type(name));
        MapView<?, ?> map = view.openedAs(() -> {
            Codec<K> canonical = keys.forKeys();
            StoreView twin = type.isMap() ? views.stores().of(TypedValue.twin(type.store(name))) : null;
            view.merge(
                    new MergedEntries(type, canonical.equals(keys) ? null : stored -> reencode(canonical, stored)),
                    twin);
            return new MapView<>(
                    type,
                    new StoreContext(
                            type.store(name),
                            view,
                            ingress,
                            budget,
                            views.confirmations(),
                            new LeasedReader(nanos, clock::systemMillis, status::isLeaving),
                            views.quorum(),
                            () -> views.initialSync().get().isReady(),
                            views.initialSync()
                                    .changes(delivery)
                                    .filter(sync -> sync.isReady())
                                    .next(),
                            delivery,
                            observer,
                            clock::wallMillis,
                            new AtomicLong()),
                    keys,
                    values,
                    MapOptions.defaults());
        });
        checkType(name, type, map.type());
        checkFormat("Map", name, map.format(), MapView.format(keys, values));
        return ((MapView<K, V>) map).with(options);
    }

    private static <K> Bytes reencode(Codec<K> canonical, Bytes stored) {
        try {
            Bytes key = canonical.encode(canonical.decode(stored));
            // Reordering keeps the length. A key with fields that this version drops is a different key.
            return key.length() == stored.length() ? key : stored;
        } catch (Throwable error) {
            DecodingErrors.throwIfOutOfMemory(error);
            return stored; // counted when it is read
        }
    }

    private static void checkType(String name, StoreType wanted, @Nullable StoreType used) {
        if (used != null && used != wanted && !(used.isMap() && wanted.isMap())) {
            throw new IllegalArgumentException("'" + name + "' is " + used + ", and cannot be opened as " + wanted);
        }
    }

    private static void checkTopic(String name) {
        checkName("topic or map", name);
        if (!StreamName.isTopic(name)) {
            throw new IllegalArgumentException(
                    "The name of a topic must not begin with U+0001 or U+0002: '" + name + "'");
        }
    }

    /** Validates a name; {@code kind} says what it names. */
    public static void checkName(String kind, String name) {
        if (Objects.requireNonNull(name, () -> "The name of a " + kind + " must not be null")
                        .isBlank()
                || name.length() > StreamName.MAX_TOPIC_LENGTH) {
            throw new IllegalArgumentException("The name of a " + kind + " must have 1 to "
                    + StreamName.MAX_TOPIC_LENGTH + " characters and not be blank: '" + name + "'");
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(name)) {
            throw new IllegalArgumentException(
                    "The name of a " + kind + " must not contain an unpaired surrogate: '" + name + "'");
        }
    }

    private static void checkFormat(String kind, String name, String open, String wanted) {
        if (!open.equals(wanted)) {
            throw new IllegalArgumentException(kind + " '" + name + "' is already open with codec " + open
                    + " and cannot be opened with " + wanted);
        }
    }
}
