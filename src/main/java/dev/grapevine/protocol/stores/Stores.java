package dev.grapevine.protocol.stores;

import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The stores that a member holds, by name, and what is asked of all of them together. One that holds nothing is let go as soon
 * as a peer has applied the same, and opened again when somebody writes to it.
 */
final class Stores implements Readiness.Stores {

    /** Most stores that are named as diverged. */
    private static final int MOST_NAMED = 16;

    /** How long the writer of a value that is hidden has for removing it; then others do, one after the other by chance. */
    private static final long GRACE_MILLIS = 30_000;

    /**
     * One store: what it holds, how it is kept equal to those of the peers, and what is being handed to them.
     *
     * @param since when it came to be here
     */
    record Store(StoreReplica replica, StoreSync sync, OutgoingTransfers transfers, long since) {}

    private final AntiEntropySettings settings;
    private final Forgetting.Limits named;
    private final RandomGenerator random;
    private final HybridClock clock;
    private final LogBudget logs;
    private final Emptied emptied;
    private final Writers writers;
    private final PeerCapabilities capabilities;
    private final TreeMap<String, Store> byName = new TreeMap<>();

    /** What this member writes as in stores that it opens from now on. */
    private Origin writer;

    private boolean proceeds;

    Stores(
            Origin self,
            AntiEntropySettings settings,
            Forgetting.Limits named,
            RandomGenerator random,
            HybridClock clock,
            Writers writers,
            Emptied emptied,
            PeerCapabilities capabilities) {
        this.writer = self;
        this.writers = writers;
        this.settings = settings;
        this.logs = new LogBudget(settings.logBytes());
        this.emptied = emptied;
        this.named = named;
        this.random = random;
        this.clock = clock;
        this.capabilities = capabilities;
    }

    /** A store that is open, or null. */
    @Nullable Store get(String name) {
        return byName.get(name);
    }

    /** A store that was ever written to, or null. */
    @Nullable Store known(String name, Time now) {
        return emptied.get(name) == null ? get(name) : open(name, now);
    }

    Store open(String name, Time now) {
        Store store = byName.get(name);
        if (store == null) {
            Emptied.Store before = emptied.remove(name);
            CausalContext applied = before == null ? CausalContext.EMPTY : before.applied();
            long grace = TypedValue.isTyped(name) ? random.nextLong(GRACE_MILLIS, 2 * GRACE_MILLIS) : GRACE_MILLIS;
            StoreReplica replica =
                    new StoreReplica(name, writer, writers, grace, applied, settings, clock, logs.open());
            StoreSync sync = new StoreSync(name, settings, replica, new Forgetting(named), random, now, capabilities);
            long since = before == null ? now.nanos() : before.since();
            store = new Store(replica, sync, new OutgoingTransfers(settings.chunkBytes()), since);
            byName.put(name, store);
        }
        return store;
    }

    /**
     * Whether a peer's frame may make another store. If there are many, those that hold nothing are let go at once: they take no
     * place.
     */
    boolean hasRoom(int most, Time now) {
        if (byName.size() >= most) {
            letGo(store -> true, now);
        }
        return byName.size() < most;
    }

    /** Lets go of the stores that hold nothing and of which peers have all that there is to have. */
    void letGo(boolean alone, Time now) {
        letGo(store -> store.sync.isSettled(alone, now), now);
    }

    private void letGo(Predicate<Store> isSettled, Time now) {
        List<String> settled = new ArrayList<>(0);
        byName.forEach((name, store) -> {
            if (store.sync.isEmptied() && isSettled.test(store)) {
                settled.add(name);
            }
        });
        for (String name : settled) {
            Store store = Objects.requireNonNull(byName.remove(name));
            logs.close(store.replica.log());
            keep(name, store.replica.map().context().toContext(), store.since, now);
        }
    }

    private void keep(String name, CausalContext applied, long since, Time now) {
        if (!applied.equals(CausalContext.EMPTY)) {
            emptied.add(name, applied, since, now, gone -> forgotten(gone, now));
        }
    }

    /**
     * Nobody here knows any more which operations this member made in a store. A peer may, and would take the next one for one
     * that it has: so this member goes on under another epoch.
     */
    private void forgotten(CausalContext applied, Time now) {
        if (applied.runs().get(writer) > 0) {
            writer = DotSet.of(applied).successor(writer, now.wallMillis());
        }
    }

    /** The last operation that this member has made in a store; counter 0 if none. */
    Dot lastOwn(String name) {
        Store store = byName.get(name);
        Emptied.Store before = emptied.get(name);
        return store != null
                ? store.replica.dots().last()
                : new Dot(writer, before == null ? 0 : before.applied().runs().get(writer));
    }

    /**
     * A peer's store holds nothing, and neither does this member's, which is not open: what either has applied counts as applied.
     *
     * @param there what the peer told of it
     */
    void agree(Origin peer, StoreDigest there, Time now, Effects out) {
        Emptied.Store before = emptied.get(there.store());
        CausalContext here = before == null ? CausalContext.EMPTY : before.applied();
        if (!here.equals(there.context())) {
            DotSet both = DotSet.of(here);
            both.addAll(DotSet.of(there.context()));
            here = both.origins() > AntiEntropyFrame.MAX_ORIGINS ? here : both.toContext();
            keep(there.store(), here, before == null ? now.nanos() : before.since(), now);
        }
        if (there.request() && !here.equals(CausalContext.EMPTY)) {
            tell(peer, there.store(), here, out);
        }
    }

    private static void tell(Origin peer, String name, CausalContext applied, Effects out) {
        out.add(new Effect.Send(peer, Lane.BULK, new StoreDigest(name, applied, false, 0L)));
    }

    /** A link to a peer is open: what an absent member may bring back has to outlive those who know that it was removed. */
    void linkUp(Origin peer, Effects out) {
        byName.values().forEach(store -> store.sync.linkUp(peer, out));
        emptied.forEachThatMayComeBack((name, store) -> tell(peer, name, store.applied(), out));
    }

    /** Goes on with the first store that is taking in a state: one step at a time, however many stores do. */
    void proceed(Time now, Effects out) {
        proceeds = false;
        for (Store store : byName.values()) {
            if (store.replica.isUnfinished()) {
                store.sync.proceed(now, out);
                break;
            }
        }
        askToProceed(out);
    }

    /** Asks for another turn if there is long work left, unless one has been asked for. */
    void askToProceed(Effects out) {
        if (!proceeds && byName.values().stream().anyMatch(store -> store.replica.isUnfinished())) {
            proceeds = true;
            out.add(new Effect.Unfinished());
        }
    }

    Collection<Store> all() {
        return byName.values();
    }

    private DotSet applied(String name) {
        Store store = byName.get(name);
        Emptied.Store before = emptied.get(name);
        return store != null
                ? store.replica.map().context()
                : DotSet.of(before == null ? CausalContext.EMPTY : before.applied());
    }

    boolean holds(String name, Dot dot) {
        return applied(name).contains(dot);
    }

    /** Whether all that a member has written up to a dot was applied. */
    boolean hasRun(String name, Dot upTo) {
        return applied(name).run(upTo.origin()) >= upTo.counter();
    }

    /** What was applied of a store so far. */
    DotSet copy(String name) {
        return DotSet.of(applied(name).toContext());
    }

    boolean hasApplied(String name, DotSet operations) {
        return applied(name).containsAll(operations);
    }

    @Override
    public boolean hasApplied(String name, CausalContext context) {
        return applied(name).containsAll(DotSet.of(context));
    }

    @Override
    public long entries(String name) {
        Store store = byName.get(name);
        return store == null ? 0 : store.replica.map().entries().size();
    }

    /** What a peer is told when its link opens. */
    StoreList list(boolean ready) {
        List<StoreList.Held> held = new ArrayList<>();
        byName.forEach((name, store) -> {
            if (!store.replica.map().context().isEmpty() && held.size() < StoreList.MAX_STORES) {
                held.add(new StoreList.Held(name, entries(name)));
            }
        });
        return new StoreList(ready, held);
    }

    /** How many operations no peer of a kind is known to have applied. */
    long heldAlone(Predicate<Origin> kind) {
        long alone = 0;
        for (Store store : byName.values()) {
            alone += store.sync.peers().missing(store.replica.map().context(), kind);
        }
        return alone;
    }

    /** Names of the stores that hold other content than those of a peer that has applied the same operations. */
    List<String> diverged() {
        List<String> names = new ArrayList<>(0);
        byName.forEach((name, store) -> {
            if (names.size() < MOST_NAMED && store.sync.isDiverged()) {
                names.add(TypedValue.name(name));
            }
        });
        return names;
    }
}
