package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.internal.Trait;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.runtime.ingress.WriteIngress;
import dev.grapevine.runtime.ingress.WriteScope;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Removes all entries of a store without opening it. The removals are ordinary ones, so they are replicated and stored
 * like any other. Each batch is one step of the core, and waits for the peers and the disk like a write.
 */
public final class StoreDropper {

    private static final Logger log = LoggerFactory.getLogger(StoreDropper.class);

    private static final int BATCH_KEYS = 512;
    private static final int BATCH_BYTES = 60 << 10;

    private final StoreViews views;
    private final WriteIngress ingress;

    public StoreDropper(StoreViews views, WriteIngress ingress) {
        this.views = views;
        this.ingress = ingress;
    }

    /** See {@code Grapevine.dropStore}. */
    public Mono<Boolean> drop(String name) {
        if (Trait.ESSENTIAL.appliesToStore(name)) {
            return Mono.error(new IllegalArgumentException("Cannot drop '" + name + "': it is an internal store"));
        }
        return ingress.inTurn(WriteScope.READ, () -> ingress.onEventLoop(Mono.fromRunnable(views::weighAll)))
                .thenMany(Flux.defer(() -> Flux.fromIterable(storesOf(name))))
                .concatMap(store -> removeAll(store).thenReturn(store))
                .count()
                .map(stores -> stores > 0)
                .doOnNext(isDropped -> {
                    if (isDropped) {
                        log.info("Dropped the store '{}'", LogSanitizer.sanitize(name));
                    }
                });
    }

    /** Returns the stores behind a name that have entries. Presence entries are left, as their members would restore them. */
    private List<String> storesOf(String name) {
        List<String> stores = new ArrayList<>();
        for (String store : List.of(name, TypedValue.store(name))) {
            StoreStats stats = views.catalog().get(store);
            if (stats == null || !stats.name().equals(name)) {
                continue;
            }
            if (!stats.type().equals(StoreType.PRESENCE.label())) {
                stores.add(store);
            } else if (stores.isEmpty()) {
                throw new IllegalArgumentException("Cannot drop '" + LogSanitizer.sanitize(name)
                        + "': it is a presence, whose entries end when their members leave them or stop");
            }
        }
        return stores;
    }

    private Mono<Void> removeAll(String store) {
        Sweep sweep = new Sweep(store);
        return Mono.defer(() -> ingress.update(store, BATCH_BYTES, sweep))
                .repeat(() -> sweep.next != null)
                .then(Mono.defer(() -> ingress.onEventLoop(Mono.fromRunnable(() -> views.weigh(store)))));
    }

    /** One pass over the keys. It ends at the key that was last at its start, so a writer cannot prolong it. */
    private final class Sweep implements Input.Update.Decision {

        private final String store;
        private volatile @Nullable Bytes next = Bytes.EMPTY;
        private @Nullable Bytes last;

        Sweep(String store) {
            this.store = store;
        }

        @Override
        public List<Input.Write> decide(SortedTree<Siblings> visible) {
            SortedTree<Siblings> held = views.held(store);
            if (last == null) {
                last = held.size() == 0 ? Bytes.EMPTY : held.at(held.size() - 1).getKey();
            }
            List<Input.Write> removals = new ArrayList<>();
            Iterator<Map.Entry<Bytes, Siblings>> entries = held.iterator(next);
            next = null;
            for (long bytes = 0; entries.hasNext(); ) {
                Bytes key = entries.next().getKey();
                if (key.compareTo(last) > 0) {
                    break;
                } else if (removals.size() == BATCH_KEYS || bytes >= BATCH_BYTES) {
                    next = key;
                    break;
                }
                removals.add(new Input.Write(store, key, null));
                bytes += key.length();
            }
            return removals;
        }
    }
}
