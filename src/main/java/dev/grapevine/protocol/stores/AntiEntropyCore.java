package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.step.Capability;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.PeerSearch;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreRegistry.Store;
import dev.grapevine.protocol.stores.replica.Absentees;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Replicated stores: every member holds every store whole, writes locally, sends each write to every linked peer at once
 * and compares with a random peer from time to time, so that what was lost arrives all the same.
 *
 * <p>Members that have applied the same operations hold the same content (strong eventual consistency). A single-threaded
 * state machine: time and chance are arguments, effects are the result, and nothing that a peer sends makes it throw.
 */
public final class AntiEntropyCore {

    private static final long FORGET_NANOS = 1_000_000_000L;

    /** Ticks come more often than this in any case. */
    private static final long LONGEST_REST_MILLIS = 60_000;

    private final Origin self;
    private final AntiEntropySettings settings;
    private final RandomGenerator random;
    private final StoreRegistry stores;
    private final InitialSyncTracker readiness;
    private final List<Origin> links = new ArrayList<>();
    private final StoreFrameHandler frames;
    private final ConfirmationCoordinator confirmations;
    private final ClockSkewDetector clocks;
    private final LocalWriter own;
    private final Absentees absentees = new Absentees();
    private final WriterRegistry writers;
    private final RecoveryTracker recovery;
    private final InventorySync inventories;
    private final PeerCapabilities capabilities;
    private long forgotAt;

    /**
     * A core without stores or links.
     *
     * @param self this member's origin; a restarted member is another origin
     * @param settings the bounds
     * @param random source of chance
     */
    public AntiEntropyCore(
            Origin self,
            AntiEntropySettings settings,
            RandomGenerator random,
            Time now,
            PeerCapabilities capabilities) {
        this(self, settings, OriginPruner.Limits.DEFAULT, random, now, capabilities);
    }

    /** A core whose stores name as many origins as a test wants. */
    AntiEntropyCore(
            Origin self,
            AntiEntropySettings settings,
            OriginPruner.Limits named,
            RandomGenerator random,
            Time now,
            PeerCapabilities capabilities) {
        this.self = self;
        this.settings = settings;
        this.random = random;
        this.forgotAt = now.nanos();
        HybridClock clock = new HybridClock(settings.maxDrift().toMillis());
        // The first stamp is not before the start, whatever the first input brings.
        clock.now(now.wallMillis());
        this.writers = new WriterRegistry(self, absentees, now);
        this.recovery = new RecoveryTracker(writers);
        this.capabilities = capabilities;
        this.stores = new StoreRegistry(
                self,
                settings,
                named,
                random,
                clock,
                writers,
                new StoreTombstones(absentees, named.emptied()),
                capabilities);
        this.readiness = new InitialSyncTracker(settings, stores);
        this.confirmations = new ConfirmationCoordinator(stores, links, recovery, capabilities);
        this.inventories = new InventorySync(stores, recovery);
        this.clocks = new ClockSkewDetector(settings.maxDrift().toMillis());
        this.own = new LocalWriter(self, settings, stores, links);
        this.frames = new StoreFrameHandler(inventories, stores, readiness, confirmations, clocks, links);
    }

    /**
     * Makes sure that a store is there. Stores that peers write to are there without it, within the limit of stores;
     * those that this member opens or writes to do not count against the limit. Does not tell what the store holds
     * already: each change was told when it happened.
     */
    public void open(String name, Time now, Effects out) {
        stores.open(name, now).sync().tick(links, random, now, out);
    }

    /** Opens a store and records how its entries expire. */
    public void open(Input.OpenStore open, Time now, Effects out) {
        Input.Expiry expiry = open.expiry();
        if (expiry != null) {
            stores.configure(open.store(), expiry, now);
        }
        open(open.store(), now, out);
    }

    /**
     * How many open stores a member accepts from peers. Each member enforces {@code maxStores} only on its own writes, so
     * concurrent writers and both sides of a partition together can exceed that.
     */
    public static long maxOpenStores(int maxStores) {
        return 64L * Math.max(maxStores, AntiEntropySettings.DEFAULT.maxStores());
    }

    /** Sets the configured size of the cluster; 0 if there is none. */
    public void expect(int members) {
        writers.expect(members);
    }

    /** This member joins: from now on it is to be filled with what others hold. */
    public void join(Time now) {
        readiness.join(now);
    }

    /**
     * Writes or removes a key. Removing a key that is not there does nothing.
     *
     * @param key the key
     * @param value the value, or null to remove the key; key and value above the limit of an entry are rejected
     * @param out effects: the change, and the operation to every linked peer
     * @return the operation, or null if there was nothing to do or it was rejected
     */
    public @Nullable Operation write(String name, Bytes key, @Nullable Bytes value, Time now, Effects out) {
        List<Operation> made = write(name, List.of(new Input.Write(name, key, value)), now, out);
        return made.isEmpty() ? null : made.get(0);
    }

    /**
     * Writes or removes several keys, as {@link #write(String, Bytes, Bytes, Time, Effects)} does.
     *
     * @param writes what to write to it, in this order
     * @param out effects: the changes, and the operations to every linked peer
     * @return the operations
     */
    public List<Operation> write(String name, List<Input.Write> writes, Time now, Effects out) {
        return own.write(name, writes, now, out);
    }

    /** Applies pending confirmed writes of the same keys, and returns the removals that these writes imply in the map's other store. */
    public List<Input.Write> prepareWrite(String name, List<Input.Write> writes) {
        writes.forEach(write -> confirmations.beforeWrite(name, write.key()));
        return own.replacedInTwin(name, writes);
    }

    /** Applies the confirmed writes that are still reading from their replicas. */
    public void flushWrites() {
        confirmations.flush();
    }

    /** Like {@link #flushWrites()}, for one key. */
    public void flushWrites(String name, Bytes key) {
        confirmations.beforeWrite(name, key);
    }

    /** Whether no store is held, of this member's own or of a peer's. */
    public boolean isEmpty() {
        return stores.all().isEmpty();
    }

    /**
     * A link to a peer is open: tells the peer which stores are held here, so that a newcomer knows what it waits for. To be
     * called before {@link #linkUp}.
     */
    public void greet(Origin peer, Time now, Effects out) {
        readiness.linkUp(peer, now);
        out.add(new Effect.Send(peer, Lane.DATA, storeList()));
    }

    private StoreList storeList() {
        return stores.list(readiness.filling().isReady(), readiness.isRefused());
    }

    /** A link to a peer is open: tells the peer what every store has applied. */
    public void linkUp(Origin peer, Time now, Effects out) {
        int index = Collections.binarySearch(links, peer);
        if (index < 0) {
            links.add(-index - 1, peer);
        }
        stores.linkUp(peer, out);
        if (capabilities.supports(peer, Capability.INVENTORY)) {
            inventories.linkUp(peer, now, out);
        } else {
            recovery.synced(peer, true); // an older release offers no more than the initial sync
        }
    }

    /** The link to a peer is gone: what was asked of it is asked of another. */
    public void linkDown(Origin peer, Time now, Effects out) {
        links.remove(peer);
        readiness.linkDown(peer, now);
        confirmations.linkDown(peer);
        inventories.linkDown(peer);
        recovery.linkDown(peer);
        for (Store store : stores.all()) {
            store.transfers().end(peer);
            store.sync().linkDown(peer, links.isEmpty(), now);
        }
    }

    /** A peer told which stores it holds. */
    public void receive(Origin from, StoreList list) {
        readiness.list(from, list);
    }

    /** A frame arrived. One that a correct peer would not send is rejected whole, and changes nothing. */
    public void receive(Origin from, AntiEntropyFrame frame, Time now, Effects out) {
        frames.receive(from, frame, now, out);
        own.restorePresence(stores.get(frame.store()), now, out);
    }

    /**
     * Begins to wait for members that have applied the same; ends with {@link Effect.Confirmed}.
     *
     * @param wanted what is waited for
     * @param members all members, this one too
     * @param isPartial whether there are links to a few of them only
     */
    public void confirm(Input.Confirm wanted, Set<Origin> members, boolean isPartial, Time now, Effects out) {
        if (isPartial && wanted.ofAll()) {
            out.add(new Effect.Confirmed(wanted.id(), Effect.Confirmed.Verdict.NOT_KNOWN, Set.of(), 0));
        } else {
            confirmations.begin(wanted, null, null, members, now, out);
        }
    }

    /** Begins a confirmed write. {@code write} applies it, and is run exactly once, in this step or a later one. */
    public void confirm(
            Input.ConfirmedWrite call, Runnable write, Set<Origin> members, boolean isPartial, Time now, Effects out) {
        if (isPartial && call.wanted().ofAll()) {
            write.run();
            confirm(call.wanted(), members, true, now, out);
        } else {
            confirmations.begin(call.wanted(), call.key(), write, members, now, out);
        }
    }

    /**
     * A peer has applied what it was asked for.
     *
     * @param from who says so
     * @param answer to which question
     * @param members all members, this one too
     */
    public void receive(Origin from, Applied answer, Set<Origin> members, Time now, Effects out) {
        String problem = FrameValidator.problem(answer.context());
        if (problem == null) {
            confirmations.answered(from, answer, members, now, out);
        } else {
            out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, answer.store() + ": " + problem));
        }
    }

    /**
     * Looks whether what is waited for has come, or the time is over.
     *
     * @param members all members, this one too
     */
    public void lookForConfirmations(Set<Origin> members, Time now, Effects out) {
        if (!confirmations.isEmpty()) {
            confirmations.look(members, now, out);
        }
    }

    /** Goes on with long work: the answer to {@link Effect.Unfinished}. */
    public void proceed(Time now, Effects out) {
        own.restorePresence(stores.proceed(now, out), now, out);
    }

    /** Whether an operation was applied here. */
    public boolean holds(String name, Dot dot) {
        return stores.holds(name, dot);
    }

    /**
     * How long the next tick may take to come, as things stand: it is to come at once while this member is being filled,
     * something is fetched or has changed, and when a value of a typed store is over. Rounds of stores that were equal when last
     * compared need no tick of their own.
     *
     * @return nanoseconds
     */
    public long untilTick(Time now) {
        boolean idle = confirmations.isEmpty()
                && inventories.isIdle()
                && !readiness.isUnderWay()
                && stores.all().stream().allMatch(store -> store.sync().isIdle());
        long due = Long.MAX_VALUE;
        for (Store store : idle ? stores.all() : List.<Store>of()) {
            due = Math.min(due, store.replica().nextDue());
        }
        if (due == Long.MAX_VALUE) {
            return idle ? due : 0;
        }
        return Math.min(Math.max(0, due - now.wallMillis()), LONGEST_REST_MILLIS) * 1_000_000;
    }

    /** Time has passed: rounds that are due, and transfers that stand still. */
    public void tick(Time now, Effects out) {
        writers.tick(now);
        inventories.tick(now, out);
        recovery.evaluate();
        long idle = 2 * settings.transferTimeout().toNanos();
        for (Store store : stores.all()) {
            store.transfers().expire(now, idle);
            store.sync().tick(links, random, now, out);
            own.tidy(store, now, out);
        }
        stores.askToProceed(out);
        stores.letGo(links.isEmpty(), now);
    }

    /** Whether this member has joined and is not ready yet. */
    public boolean isFilling() {
        return readiness.isUnderWay();
    }

    /** Whether readiness is waiting for unreached peers, as of the latest {@link #fill}. */
    public boolean isInGracePeriod() {
        return readiness.isInGracePeriod();
    }

    /**
     * Looks how far this member has been filled with what others hold, and tells if that has changed.
     *
     * @param knowsMembers whether all members that a peer knows are known here
     */
    public void fill(PeerSearch search, Predicate<Origin> knowsMembers, Time now, Effects out) {
        boolean wasRefused = readiness.isRefused();
        if (readiness.look(
                search,
                knowsMembers.and(peer -> !inventories.isPending(peer)),
                now,
                (peer, name) -> stores.open(name, now).sync().question(peer, out))) {
            Filling filling = readiness.filling();
            out.add(new Effect.FillingChanged(filling));
            if (filling.isReady()) {
                recovery.ready();
            }
            if (filling.isReady() || readiness.isRefused() != wasRefused) {
                StoreList list = storeList();
                links.forEach(peer -> out.add(new Effect.Send(peer, Lane.DATA, list)));
            }
        }
    }

    /** How many stores are open. */
    int open() {
        return stores.all().size();
    }

    /** How many origins a store names. */
    int named(String name) {
        Store store = stores.get(name);
        return store == null ? 0 : store.replica().map().context().origins();
    }

    /** A member came, went or was lost. */
    public void memberChanged(Origin member, MemberStatus status, Time now) {
        absentees.memberChanged(member, status, now);
        writers.memberChanged(member, status);
        stores.all().forEach(store -> store.replica().memberChanged(member));
    }

    /**
     * Forgets members that went for good where a store names too many, if all others are linked and agree. To be called from
     * time to time in a full mesh.
     *
     * @param members all members, this one too
     */
    public void forget(Set<Origin> members, Time now, Effects out) {
        boolean decides = members.stream().findFirst().filter(self::equals).isPresent();
        if (now.nanos() - forgotAt < FORGET_NANOS || !decides) {
            return;
        }
        forgotAt = now.nanos();
        List<Store> full = stores.all().stream()
                .filter(store -> store.sync().isForgetful())
                .toList();
        if (!full.isEmpty()
                && links.size() == members.size() - 1
                && members.containsAll(links)
                && absentees.areFewerThan(members.size(), now)) {
            full.forEach(store -> store.sync().forget(members, absentees.all(), links, out));
        }
    }

    /** Copies the applied operations of each store, as the fixed target of a handover. */
    public Map<String, DotSet> snapshot() {
        return stores.snapshot();
    }

    /**
     * How many operations of a snapshot would be lost with this member.
     *
     * @param stays whether a peer stays in the cluster
     * @return how many none of the linked peers that stay is known to have applied
     */
    public long heldAlone(Map<String, DotSet> snapshot, Predicate<Origin> stays) {
        return stores.heldAlone(snapshot, stays, true);
    }

    /** Like {@link #heldAlone}, without the stores that have no content to lose. */
    public long leftBehind(Map<String, DotSet> snapshot, Predicate<Origin> stays) {
        return stores.heldAlone(snapshot, stays, false);
    }

    /**
     * Asks peers what they have applied of stores of which this member holds something alone. Who lacks some of it asks for it.
     *
     * @param stays whether a peer stays in the cluster
     */
    public void handOver(Map<String, DotSet> snapshot, Predicate<Origin> stays, Effects out) {
        List<Origin> staying = links.stream().filter(stays).toList();
        if (staying.isEmpty()) {
            return;
        }
        snapshot.forEach((name, applied) -> {
            Store store = stores.get(name);
            if (store != null && store.sync().heldAlone(applied, stays) > 0) {
                store.sync().question(staying.get(random.nextInt(staying.size())), out);
            }
        });
    }

    /**
     * Stores whose content differs from that of a peer, although both have applied the same operations.
     *
     * @return at most 16 names
     */
    public List<String> diverged() {
        return stores.diverged();
    }

    /**
     * Members whose clocks are ahead of this member's by more than stamps may be.
     *
     * @return those whose writes of late have shown it, in order
     */
    public List<Origin> clocksAhead(Time now) {
        return clocks.members(now);
    }

    /**
     * What readers see of a store, concurrent writes that lost included.
     *
     * @return a version that does not change; empty if there is no such store
     */
    public SortedTree<Siblings> entries(String name) {
        Store store = stores.get(name);
        return store == null ? SortedTree.empty() : store.replica().shown();
    }

    /**
     * The visible entries of a store in the order of the keys; none if there is no such store.
     *
     * @param visitor takes key and value
     */
    public void forEachEntry(String name, BiConsumer<Bytes, Bytes> visitor) {
        entries(name)
                .iterator(null)
                .forEachRemaining(entry ->
                        visitor.accept(entry.getKey(), entry.getValue().winner().value()));
    }

    /**
     * A hash of all that a store holds, hidden concurrent writes included: the same at every member, in every process
     * and on every platform for the same content. Takes no time.
     *
     * @return the {@linkplain SortedTree#sum() sum} of its entries; 0 if it is empty or there is no such store
     */
    public long digest(String name) {
        Store store = stores.get(name);
        return store == null ? 0 : store.replica().map().entries().sum();
    }
}
