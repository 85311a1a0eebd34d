package dev.grapevine.runtime.node;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.internal.SortingCodec;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.runtime.store.CounterView;
import dev.grapevine.runtime.store.FlagView;
import dev.grapevine.runtime.store.KeyedCountersView;
import dev.grapevine.runtime.store.MapView;
import dev.grapevine.runtime.store.PresenceView;
import dev.grapevine.runtime.store.RegisterView;
import dev.grapevine.runtime.store.SetView;
import dev.grapevine.runtime.store.StoreType;
import dev.grapevine.runtime.store.StoreView;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the replicated data types of a node. See the methods of the same names in {@code Grapevine}. */
public final class DataTypeFactory {

    private static final Logger log = LoggerFactory.getLogger(DataTypeFactory.class);

    private final NodeComponents node;
    private final NodeStatus status;
    private final LocalMember self;
    private final AtomicLong counterParts = new AtomicLong();

    public DataTypeFactory(NodeComponents node) {
        this.node = node;
        this.status = node.status();
        this.self = node.self();
    }

    public <K, V> ReplicatedMap<K, V> map(String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        StoreType type = options.timeToLive() == null ? StoreType.MAP : StoreType.EXPIRING_MAP;
        return open(type, name, asKeys(keys), values, options);
    }

    public <E> ReplicatedSet<E> set(String name, Codec<E> elements) {
        return new SetView<>(open(StoreType.SET, name, asKeys(elements), Codecs.bytes(), MapOptions.defaults()));
    }

    public ReplicatedFlag flag(String name) {
        return new FlagView(open(StoreType.FLAG, name, Codecs.bytes(), Codecs.bytes(), MapOptions.defaults()));
    }

    public ReplicatedCounter counter(String name) {
        MapView<Bytes, Bytes> totals =
                open(StoreType.COUNTER, name, Codecs.bytes(), Codecs.bytes(), MapOptions.defaults());
        return new CounterView(totals, () -> self.member().origin(), counterParts);
    }

    public <K> KeyedCounters<K> counters(String name, Codec<K> keys, Duration timeToLive) {
        MapOptions<KeyedCountersView.Part> options =
                KeyedCountersView.OPTIONS.withTimeToLive(Objects.requireNonNull(timeToLive, "timeToLive"));
        return new KeyedCountersView<>(
                open(StoreType.KEYED_COUNTERS, name, Codecs.bytes(), KeyedCountersView.CODEC, options),
                keys.forKeys(),
                timeToLive.toMillis(),
                () -> self.member().origin());
    }

    public <V> ReplicatedRegister<V> register(String name, Codec<V> values) {
        return new RegisterView<>(open(StoreType.REGISTER, name, Codecs.bytes(), values, MapOptions.defaults()));
    }

    public <K, V> Presence<K, V> presence(String name, Codec<K> keys, Codec<V> values) {
        return new PresenceView<>(
                open(
                        StoreType.PRESENCE,
                        name,
                        new PresenceView.MemberKeyCodec<>(asKeys(keys)),
                        values,
                        MapOptions.defaults()),
                node.config().id(),
                node.views().stores().tracker());
    }

    /** Returns the codec that writes keys as they are stored if they are not canonical. */
    @SuppressWarnings("unchecked") // it is a codec of the same type
    private static <K> Codec<K> asKeys(Codec<K> keys) {
        return keys.forKeys() instanceof SortingCodec sorting ? (Codec<K>) sorting.unsorted() : keys;
    }

    <K, V> MapView<K, V> open(StoreType type, String name, Codec<K> keys, Codec<V> values, MapOptions<V> options) {
        HandleRegistry.checkName("topic or map", name);
        boolean isOpen = node.views().stores().isOpened(type.store(name));
        MapView<K, V> map = node.handles().open(type, name, keys, values, options);
        StoreView view = node.views().stores().of(type.store(name));
        Duration timeToLive = type == StoreType.EXPIRING_MAP ? options.timeToLive() : null;
        if ((timeToLive != null
                        && view.expireAfter(
                                timeToLive.toMillis(), options.conflicts().isTold()))
                || !isOpen) {
            openStore(type.store(name), view);
        }
        return map;
    }

    private void openStore(String store, StoreView view) {
        BoundResources bound = status.bound();
        if (bound == null) {
            return; // the bind opens the stores of all maps
        }
        try {
            bound.scheduler().schedule(() -> node.commands().accept(new Input.OpenStore(store, view.expiry())));
        } catch (RejectedExecutionException e) {
            log.debug("Store '{}' was opened after the node stopped", store);
        }
    }
}
