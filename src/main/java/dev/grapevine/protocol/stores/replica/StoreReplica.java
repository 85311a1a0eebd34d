package dev.grapevine.protocol.stores.replica;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.CounterLayout;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.KeyChange;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.crdt.VisibleEntries;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The content of one store at this member: what was applied, what waits, and what can be handed on. */
public final class StoreReplica {

    /** How many operations that had waited for a state are applied in a step. */
    private static final int STEP_OPERATIONS = 256;

    /** How many keys are hidden or shown again in a step: about a millisecond's work. */
    private static final int STEP_SHOWN = 512;

    /** How many hidden values are removed at a tick: some 20,000 a second, so that their removals leave room for what others write. */
    private static final int STEP_REMOVED = 1024;

    private final String name;
    private final Origin self;
    private final AntiEntropySettings settings;
    private final HybridClock clock;
    private final DotMap map;

    /** What readers see, if that is not all. */
    private final @Nullable VisibleEntries shown;

    private final OperationLog log;
    private final PendingOperations pending;
    private final ArrayDeque<Operation> released = new ArrayDeque<>();
    private final StateImporter intake;
    private final DotGenerator dots;
    private final StoreSweeper sweeper;
    private long applied;
    private long overflowed;

    /** The wall clock's time of the latest input. */
    private long wallMillis;

    /**
     * A store that holds nothing.
     *
     * @param self what this member writes as
     * @param writers which origins are members
     * @param grace after how many milliseconds this member removes what others should have removed
     * @param applied what was applied to the store before
     */
    public StoreReplica(
            String name,
            Origin self,
            WriterRegistry writers,
            long grace,
            CausalContext applied,
            AntiEntropySettings settings,
            HybridClock clock,
            OperationLog log) {
        this.name = name;
        this.self = self;
        this.map = new DotMap(applied);
        this.dots = new DotGenerator(self, applied.runs().get(self), map.context());
        this.shown = TypedValue.isTyped(name)
                ? new VisibleEntries(map, writers.self(), writers::arePresent, grace, writers::mayRemove)
                : null;
        this.sweeper = new StoreSweeper(map, writers);
        this.intake = new StateImporter(this, shown, clock);
        this.settings = settings;
        this.clock = clock;
        this.log = log;
        this.pending = new PendingOperations(settings.cloudDots(), settings.logBytes());
    }

    public String name() {
        return name;
    }

    public DotMap map() {
        return map;
    }

    /** A member came or went. */
    public void memberChanged(Origin member) {
        if (shown != null) {
            shown.memberChanged(member.id());
        }
    }

    /** What readers see. */
    public SortedTree<Siblings> shown() {
        return shown == null ? map.entries() : shown.entries();
    }

    public void expireSeparately(boolean separately) {
        if (shown != null) {
            shown.expireSeparately(separately);
        }
    }

    /** Rewrites live renewals as ordinary values, before a 0.2.0 peer removes their expired originals. */
    public void downgradeRenewals() {
        sweeper.findRenewals();
    }

    public boolean isPresence() {
        return shown != null
                && map.entries().size() > 0
                && TypedValue.isPresence(map.entries().at(0).getValue().winner().value());
    }

    /** Whether readers see anything but an empty store. */
    public boolean hasContent() {
        return shown().size() > 0 && (shown == null || !CounterLayout.isReset(shown()));
    }

    public OperationLog log() {
        return log;
    }

    /** What names this member's own operations. */
    public DotGenerator dots() {
        return dots;
    }

    /** Rises whenever something that another member wrote is applied. */
    public long applied() {
        return applied;
    }

    /** Rises whenever an operation could not be kept. */
    public long overflowed() {
        return overflowed;
    }

    /** How many operations wait for something that they supersede. */
    public int waiting() {
        return pending.size() + released.size();
    }

    /** Writes or removes a key; gives the operation for the others, or null if there was nothing to remove. */
    public @Nullable Operation write(Bytes key, @Nullable Bytes value, Time now, Effects out) {
        Siblings held = map.get(key);
        if (held == null && value == null) {
            if (shown != null) {
                shown.removed(key);
            }
            return null;
        }
        List<Dot> superseded = held == null
                ? List.of()
                : held.all().stream()
                        .map(Sibling::dot)
                        .limit(AntiEntropyFrame.MAX_DOTS)
                        .toList();
        return make(key, value, superseded, now, out);
    }

    /**
     * Stores a renewal in place of earlier ones. If a peer would remove the expired original, the value is written again instead.
     */
    public Operation renew(Bytes key, Bytes renewal, boolean peersKeepOriginal, Time now, Effects out) {
        Siblings held = map.get(key);
        List<Sibling> all = held == null ? List.of() : held.all();
        Bytes original = TypedValue.original(renewal);
        List<Dot> superseded = all.stream()
                .filter(sibling -> sibling.value().equals(renewal)
                        || (!peersKeepOriginal && sibling.value().equals(original)))
                .map(Sibling::dot)
                .limit(AntiEntropyFrame.MAX_DOTS)
                .toList();
        return make(key, peersKeepOriginal ? renewal : original, superseded, now, out);
    }

    private Operation make(Bytes key, @Nullable Bytes value, List<Dot> superseded, Time now, Effects out) {
        wallMillis = now.wallMillis();
        Operation operation = new Operation(dots.next(clock, now), clock.now(now.wallMillis()), key, value, superseded);
        applyNow(operation, out);
        return operation;
    }

    /** Takes in an operation whose form has been checked. */
    public void receive(Origin from, Operation operation, Time now, Effects out) {
        Origin by = operation.dot().origin();
        wallMillis = now.wallMillis();
        if (map.context().contains(operation.dot()) || pending.contains(operation.dot())) {
            if (by.equals(from) && map.context().hasForgotten(by)) {
                out.add(new Effect.Rejected(RejectReason.FORGOTTEN_ORIGIN, from, name + " " + operation.dot()));
            } else {
                out.note(ProtocolEvent.DUPLICATE_OPERATION);
            }
        } else {
            observe(operation.stamp(), now);
            settle(from, operation, out);
        }
    }

    /**
     * Takes note of a stamp that another member gave. One that is too far ahead leaves this member's clock alone. What was written
     * with it is applied all the same: what supersedes what does not depend on stamps, and to hold a write back would hold back
     * all later ones of its key, and let it replace newer ones in the end.
     */
    public void observe(HybridTimestamp stamp, Time now) {
        clock.observe(stamp, now.wallMillis(), settings.maxDrift().toMillis());
    }

    /**
     * Begins to take in another replica's whole state, whose stamps have been {@linkplain #observe observed}.
     *
     * @param from who handed it over; named as the remover of the keys that it shows to be gone, since a state does not
     *     tell who removed them
     */
    public void merge(Origin from, DotMap.Snapshot state) {
        intake.begin(from, state);
    }

    /** Whether a state has come of which nothing shows yet. */
    public boolean isMerging() {
        return intake.isUnderWay();
    }

    /** Whether {@link #proceed} has something to do. */
    public boolean isUnfinished() {
        return isMerging() || !released.isEmpty() || (shown != null && shown.isUnfinished(wallMillis));
    }

    /** When this store needs a tick, by the wall clock; {@link Long#MAX_VALUE} if it needs none. */
    public long nextDue() {
        return shown == null ? Long.MAX_VALUE : shown.next();
    }

    /** Hides what is over, or shows again what belongs to a member that is back: a bounded number of keys. */
    private void look(VisibleEntries entries, Time now, Effects out) {
        wallMillis = now.wallMillis();
        for (KeyChange change : entries.proceed(wallMillis, STEP_SHOWN)) {
            Siblings held = map.get(change.key());
            tell(change, held == null ? self : held.winner().dot().origin(), out);
        }
    }

    /**
     * Removes a bounded number of obsolete values.
     *
     * @param evictUpTo see {@link StoreSweeper#ofResetCounter}
     * @return the operations for the others
     */
    public List<Operation> tidy(long evictUpTo, Time now, Effects out) {
        if (shown == null) {
            return List.of();
        }
        look(shown, now, out);
        List<Operation> made = remove(sweeper.ofResetCounter(evictUpTo, now), now, out);
        sweeper.nextRenewals(this::shown, (renewed, renewal) -> made.add(renew(renewed, renewal, false, now, out)));
        Bytes key = shown.nextRemoval(wallMillis);
        while (key != null) {
            List<Dot> hidden = shown.removable(key, wallMillis);
            made.add(make(key, null, hidden.subList(0, Math.min(hidden.size(), AntiEntropyFrame.MAX_DOTS)), now, out));
            key = made.size() < STEP_REMOVED ? shown.nextRemoval(wallMillis) : null;
        }
        return made;
    }

    /** Removes a bounded number of entries that have outlived the TTL which this member's users have added to the map. */
    public List<Operation> expire(Input.Expiry added, @Nullable StoreReplica twin, Time now, Effects out) {
        SortedTree<Siblings> expiring = twin == null ? DotMap.NOTHING : twin.map.entries();
        List<Operation> made = remove(sweeper.ofAddedExpiry(added, expiring, now), now, out);
        if (twin != null && !added.perSibling()) {
            made.addAll(remove(sweeper.ofExpiringWinners(twin.shown(), now), now, out));
        }
        return made;
    }

    public long abandonedSince() {
        return sweeper.abandonedSince();
    }

    private List<Operation> remove(List<StoreSweeper.Removal> removals, Time now, Effects out) {
        List<Operation> made = new ArrayList<>(0);
        removals.forEach(removal -> made.add(make(removal.key(), null, removal.dots(), now, out)));
        return made;
    }

    /** Writes again the presence entries that others removed because they took this member for gone. */
    public List<Operation> restorePresence(Time now, Effects out) {
        if (shown == null) {
            return List.of();
        }
        List<Operation> made = new ArrayList<>(0);
        for (VisibleEntries.Lost lost : shown.takeLost()) {
            if (map.get(lost.key()) == null) {
                made.add(make(lost.key(), lost.value(), List.of(), now, out));
            }
        }
        return made;
    }

    /** Goes on taking in a state: a bounded number of keys, or of operations that had waited for it. */
    public void proceed(Time now, Effects out) {
        if (shown != null) {
            look(shown, now, out);
        }
        intake.proceed(now, out);
        for (int i = 0; i < STEP_OPERATIONS && !released.isEmpty() && !isMerging(); i++) {
            settle(self, released.remove(), out);
        }
    }

    /**
     * Takes over what a peer holds that has applied the same operations, but for keys that have changed since.
     *
     * @param held what this member held when the two were compared
     * @param right what the peer held, made of that
     */
    public void heal(Origin from, SortedTree<Siblings> held, SortedTree<Siblings> right, Time now, Effects out) {
        wallMillis = now.wallMillis();
        SortedTree<Siblings> before = shown();
        List<TreeChange<Siblings>> changes = map.replace(held, right);
        if (shown != null) {
            changes.forEach(change -> shown.applied(change.key(), change.before(), from, wallMillis));
        }
        out.add(new Effect.StoreFilled(name, before, shown(), from));
        out.note(ProtocolEvent.STATE_HEALED);
    }

    /** A state was taken in: operations may have waited for something of it. */
    void filled() {
        applied++;
        released.addAll(pending.releaseAll());
    }

    /** Whether it holds nothing, and nothing is on its way in. */
    public boolean isEmptied() {
        return map.entries().size() == 0 && waiting() == 0 && !isMerging();
    }

    /** The same store holds nothing at a peer, and neither does it here: what the peer has applied counts as applied. */
    public void agree(DotSet there, Effects out) {
        if (map.entries().size() == 0 && !isUnfinished() && hasRoomFor(there.toContext())) {
            map.context().addAll(there);
            retry(out);
        }
    }

    /** Forgets the members that a peer has forgotten which has applied the same of them. */
    public void forgetWith(DotSet other, Effects out) {
        if (map.context().forgetWith(other)) {
            retry(out);
        }
    }

    /** Operations may have waited for one that was lost with a member that is forgotten. */
    public void retry(Effects out) {
        pending.releaseAll().forEach(operation -> settle(self, operation, out));
    }

    /** Applies an operation and then whatever waited for it, or lets it wait. */
    private void settle(Origin from, Operation operation, Effects out) {
        List<Operation> freed = settleAlone(from, operation, out);
        if (freed.isEmpty()) {
            return;
        }
        ArrayDeque<Operation> ready = new ArrayDeque<>(freed);
        while (!ready.isEmpty()) {
            ready.addAll(settleAlone(from, ready.remove(), out));
        }
    }

    /** Applies an operation or lets it wait; gives those that had waited for it. */
    private List<Operation> settleAlone(Origin from, Operation operation, Effects out) {
        Dot dot = operation.dot();
        if (map.context().contains(dot)) {
            return List
                    .of(); // what waited may have come with a state, or count as applied since its origin is forgotten
        }
        Dot missing = map.firstMissing(operation.superseded());
        if (missing != null) {
            for (Operation evicted : pending.add(operation, missing)) {
                overflow(from, evicted, out);
            }
            return List.of();
        }
        if (isTooFarAhead(dot) || !hasRoomFor(dot.origin())) {
            overflow(from, operation, out);
            return List.of();
        }
        applyNow(operation, out);
        applied++;
        return pending.release(dot);
    }

    private boolean isTooFarAhead(Dot dot) {
        return dot.counter() > map.context().run(dot.origin()) + 1
                && map.context().ahead() >= settings.cloudDots();
    }

    /** A digest of too many origins would be refused by every peer, so none is let in; a place is kept for this member. */
    private boolean hasRoomFor(Origin origin) {
        DotSet context = map.context();
        int own = context.names(dots.writer()) ? 0 : 1;
        return context.names(origin) || context.origins() + own < AntiEntropyFrame.MAX_ORIGINS;
    }

    /** Whether what another replica has applied and what was applied here fit into one digest. */
    public boolean hasRoomFor(CausalContext other) {
        DotSet joined = DotSet.of(map.context().toContext());
        joined.addAll(DotSet.of(other));
        int own = joined.names(dots.writer()) ? 0 : 1;
        return joined.origins() + own <= AntiEntropyFrame.MAX_ORIGINS
                && joined.toContext().cloud().size() <= AntiEntropyFrame.MAX_RANGES;
    }

    private void overflow(Origin from, Operation operation, Effects out) {
        overflowed++;
        out.add(new Effect.Rejected(RejectReason.CONTEXT_OVERFLOW, from, name + " " + operation.dot()));
    }

    void applyNow(Operation operation, Effects out) {
        Dot dot = operation.dot();
        Bytes value = operation.value();
        Sibling written = value == null ? null : new Sibling(dot, operation.stamp(), value);
        Siblings before = shown == null ? null : map.get(operation.key());
        KeyChange change = map.apply(operation.key(), dot, written, operation.superseded());
        if (shown != null) {
            change = shown.applied(operation.key(), before, dot.origin(), wallMillis);
        }
        log.append(operation);
        if (change != null) {
            tell(change, dot.origin(), out);
        }
    }

    private void tell(KeyChange change, Origin remover, Effects out) {
        Sibling winner = change.shown();
        out.add(
                winner == null
                        ? new Effect.StoreChanged(name, change.key(), null, remover)
                        : new Effect.StoreChanged(
                                name, change.key(), winner.value(), winner.dot().origin()));
    }
}
