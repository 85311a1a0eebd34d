package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The view that readers have of a typed store. Every member hides values whose {@linkplain TypedValue#timeToLive time
 * to live} has passed, and {@linkplain TypedValue#isPresence presence entries} whose writer is not a member. Hiding
 * does not modify the store, so members that hide a value at different times still hold equal replicas.
 *
 * <p>Hidden values must eventually be removed. The writer removes an expired value immediately, except in a map, where
 * it waits for renewals that a stall or an undetected partition may delay. Other members remove it only once the writer
 * is gone, and after a grace period: a member whose clock is ahead hides values too early, and must not remove them
 * cluster-wide. All times are wall-clock milliseconds.
 *
 * <p>When a map's key expires with its winner, the {@linkplain #losers losers} are removed immediately. A member that
 * has not seen them may remove the winner at any time, which would uncover them.
 */
public final class VisibleEntries {

    /** How far the clock must be set back, in milliseconds, to trigger a recheck of the hidden keys. */
    private static final long SET_BACK = 1000;

    /** Maximum number of keys examined in one search for a removable key. */
    private static final int MAX_CHECKS = 512;

    /** A presence entry of this member that another member removed because it considered this one gone. */
    public record Lost(Bytes key, Bytes value) {}

    private final DotMap map;
    private final Origin self;
    private final Predicate<Origin> isPresent;
    private final long grace;
    private final Predicate<Sibling> mayRemove;
    private boolean perSibling;
    private boolean knowsRule;

    /** The visible entries while any key is hidden; otherwise the map's own tree is used. */
    private final TreeEditor<Siblings> visible = DotMap.NOTHING.edit();

    /** Keys with hidden values. During a merge, also keys that may have some. */
    private HiddenKeys hidden = new HiddenKeys();

    /**
     * The next hidden key to recheck after the clock was set back or the expiry rule changed; null if there is none.
     */
    private @Nullable Bytes recheckFrom;

    /** The keys of presence entries by writer, rechecked when that member joins or goes. */
    private final KeyGroups<MemberId> presences = new KeyGroups<>();

    /** Keys that have expired with their winner while a loser lasts. */
    private final TreeSet<Bytes> expiredWinners = new TreeSet<>();

    private final List<Lost> lost = new ArrayList<>();
    private @Nullable MergeView merge;

    /** The time of the last call of {@link #proceed}. */
    private long latest;

    /** The time of the last merge step. */
    private long mergedAt;

    /**
     * Creates the view of an empty store.
     *
     * @param map the store's content
     * @param self this member
     * @param isPresent tests whether an origin is a member, including this one
     * @param grace milliseconds after which this member removes values that another should have removed; differs
     *     between members
     * @param mayRemove tests whether a hidden value may be removed yet
     */
    public VisibleEntries(
            DotMap map, Origin self, Predicate<Origin> isPresent, long grace, Predicate<Sibling> mayRemove) {
        this.mayRemove = mayRemove;
        this.map = map;
        this.self = self;
        this.isPresent = isPresent;
        this.grace = grace;
    }

    /** Returns the visible entries as an immutable version. */
    public SortedTree<Siblings> entries() {
        return hidden.isEmpty() ? map.entries() : visible.version();
    }

    /** Sets whether the concurrent values of a map's key may outlive the latest one. */
    public void expireSeparately(boolean separately) {
        if (separately != perSibling || !knowsRule) {
            knowsRule = true;
            perSibling = separately;
            recheckFrom = hidden.next(null);
        }
    }

    private @Nullable Siblings shown(Bytes key) {
        return hidden.isEmpty() ? map.get(key) : visible.get(key);
    }

    /**
     * Updates the view after an operation was applied to the map.
     *
     * @param key the operation's key
     * @param before the key's previous writes
     * @param by the operation's origin
     * @param now the current time
     * @return the visible change, or null if there is none
     */
    public @Nullable KeyChange applied(Bytes key, @Nullable Siblings before, Origin by, long now) {
        Siblings after = map.get(key);
        for (Sibling sibling : before == null ? List.<Sibling>of() : before.all()) {
            if (after == null || !after.contains(sibling.dot())) {
                forget(key, sibling);
                noteLost(key, sibling, by);
            }
        }
        if (after != null) {
            enter(key, after);
        }
        if (hidesLoser(after, now)) {
            expiredWinners.add(key);
        }
        return show(key, hidden.isEmpty() ? before : visible.get(key), now);
    }

    /** Returns whether an origin is this member, or the successor that it adopted after being pruned. */
    private boolean isOwn(Origin writer) {
        return writer.equals(self) || (writer.id().equals(self.id()) && isPresent.test(writer));
    }

    private void noteLost(Bytes key, Sibling sibling, Origin by) {
        if (isOwn(sibling.dot().origin()) && !isOwn(by) && isPresence(sibling)) {
            lost.add(new Lost(key, sibling.value()));
        }
    }

    /** Indexes a key's presence entries by writer. */
    private void enter(Bytes key, Siblings held) {
        for (Sibling sibling : held.all()) {
            if (isPresence(sibling)) {
                presences.add(sibling.dot().origin().id(), key);
            }
        }
    }

    private void forget(Bytes key, Sibling sibling) {
        if (isPresence(sibling)) {
            presences.remove(sibling.dot().origin().id(), key);
        }
    }

    private static boolean isPresence(Sibling sibling) {
        return TypedValue.isPresence(sibling.value());
    }

    private boolean isVisible(Sibling sibling, long now) {
        return sibling.deadline() > now
                && (!isPresence(sibling) || isPresent.test(sibling.dot().origin()));
    }

    /** Returns the writes that are visible now; {@code held} itself if all are. */
    private @Nullable Siblings visible(@Nullable Siblings held, long now) {
        if (held != null && isMapEntry(held)) {
            return MapExpiry.live(held, perSibling, now);
        }
        return held == null ? null : held.filter(sibling -> isVisible(sibling, now));
    }

    private static boolean isMapEntry(Siblings held) {
        return TypedValue.isMapValue(held.winner().value());
    }

    /** Returns whether a key is absent only because its winner has expired. */
    private boolean hidesLoser(@Nullable Siblings held, long now) {
        return held instanceof ConcurrentSiblings
                && knowsRule
                && isMapEntry(held)
                && visible(held, now) == null
                && MapExpiry.live(held, true, now) != null;
    }

    /** Returns the values that would reappear if the expired winner of a key were removed. */
    public List<Dot> losers(Bytes key, long now) {
        Siblings held = map.get(key);
        return held == null || !hidesLoser(held, now)
                ? List.of()
                : held.latestFirst().stream()
                        .filter(sibling -> !TypedValue.isRenewal(sibling.value()))
                        .skip(1)
                        .map(Sibling::dot)
                        .toList();
    }

    /** Returns up to {@code limit} keys whose {@link #losers} must be removed now, each once. */
    public List<Bytes> takeExpiredWinners(int limit) {
        List<Bytes> keys = new ArrayList<>(0);
        while (keys.size() < limit && !expiredWinners.isEmpty()) {
            keys.add(expiredWinners.pollFirst());
        }
        return keys;
    }

    /** Returns whether reads already find a value of a key expired that {@link #proceed} has yet to hide. */
    public boolean isExpiryPending(Bytes key, long now) {
        return shown(key) instanceof ConcurrentSiblings values && values.deadline() <= now;
    }

    /** Returns the values of a key that are neither visible nor needed by a renewal. */
    private List<Sibling> obsolete(Siblings held, long now) {
        Siblings live = visible(held, now);
        return held.all().stream()
                .filter(sibling ->
                        live == null || (!live.contains(sibling.dot()) && !MapExpiry.isRenewed(sibling, live)))
                // The original of a renewal can be in flight, or in the map's store without a TTL.
                .filter(sibling -> !TypedValue.isRenewal(sibling.value())
                        || (sibling.deadline() <= now && !MapExpiry.shortens(sibling, held, now)))
                .toList();
    }

    /** Returns when to check a key's hidden values for removal: immediately for own values, except in a map. */
    private long removal(Siblings held, long now) {
        if (isMapEntry(held)) {
            return now + grace;
        }
        for (Sibling sibling : obsolete(held, now)) {
            if (isOwn(sibling.dot().origin())) {
                return now;
            }
        }
        return now + grace;
    }

    /** Recomputes the visible writes of a key and returns the change from {@code before}. */
    private @Nullable KeyChange show(Bytes key, @Nullable Siblings before, long now) {
        Siblings held = map.get(key);
        Siblings after = visible(held, now);
        if (held != null && after != held) {
            hide(key, removal(held, now));
            if (before != null && isMapEntry(held)) {
                hidden.reschedule(key, now + grace);
            }
        } else {
            unhide(key);
        }
        if (!hidden.isEmpty()) {
            visible.put(key, after);
        }
        if (merge != null) {
            merge.changed(key);
        }
        return KeyChange.between(key, before, after);
    }

    private void hide(Bytes key, long removal) {
        if (hidden.isEmpty()) {
            visible.reset(map.entries());
        }
        hidden.add(key, removal);
    }

    private void unhide(Bytes key) {
        hidden.remove(key);
        if (hidden.isEmpty()) {
            visible.reset(DotMap.NOTHING);
        }
    }

    /** Records that a member joined or went. The view is updated by {@link #proceed}. */
    public void memberChanged(MemberId member) {
        presences.changed(member);
    }

    /** Returns whether {@link #proceed} has work to do. */
    public boolean isUnfinished(long now) {
        return !presences.isScanned() || recheckFrom != null || entries().earliest() <= now;
    }

    /** Returns the time at which work is next due, which may be in the past, or {@link Long#MAX_VALUE}. */
    public long next() {
        if (!presences.isScanned() || recheckFrom != null || !lost.isEmpty() || !expiredWinners.isEmpty()) {
            return 0;
        }
        return Math.min(entries().earliest(), hidden.earliest());
    }

    /**
     * Hides expired values and the presence entries of absent members, and restores those of members that have
     * returned.
     *
     * @param now the current time
     * @param limit the maximum number of keys to examine
     * @return the visible changes
     */
    public List<KeyChange> proceed(long now, int limit) {
        if (now < latest - SET_BACK && !hidden.isEmpty()) {
            recheckFrom = hidden.next(null);
        }
        latest = now;
        List<KeyChange> changes = new ArrayList<>();
        int left = limit;
        for (; left > 0 && recheckFrom != null; left--) {
            recheck(recheckFrom, now, changes);
            recheckFrom = hidden.next(recheckFrom);
        }
        for (Map.Entry<Bytes, Siblings> over : entries().due(now, left)) {
            recheck(over.getKey(), now, changes);
            left--;
        }
        while (left > 0 && !presences.isScanned()) {
            MemberId writer = presences.next();
            for (Bytes key : presences.take(left)) {
                recheck(key, now, changes);
                forgetPresence(writer, key);
                left--;
            }
            left--;
        }
        return changes;
    }

    /** Drops a key from the presence index if a merged state has removed the entry. */
    private void forgetPresence(MemberId writer, Bytes key) {
        Siblings held = map.get(key);
        if (merge == null
                && (held == null
                        || held.all().stream()
                                .noneMatch(sibling -> isPresence(sibling)
                                        && sibling.dot().origin().id().equals(writer)))) {
            presences.remove(writer, key);
        }
    }

    private void recheck(Bytes key, long now, List<KeyChange> changes) {
        Siblings held = map.get(key);
        // A key that was never visible may come from a stale directory, and its loser be in use elsewhere.
        if (held != null
                && hidesLoser(held, now)
                && (shown(key) != null || held.all().stream().allMatch(mayRemove))) {
            expiredWinners.add(key);
        }
        KeyChange change = show(key, shown(key), now);
        if (change != null) {
            changes.add(change);
        }
        if (merge != null) {
            hide(key, now + grace); // the merged state may bring another value, which is checked then
        }
    }

    /** Returns the next key with values that this member must remove now, each key once; null if there is none. */
    public @Nullable Bytes nextRemoval(long now) {
        // Nothing can be removed while a state is being merged.
        for (int checks = merge == null ? MAX_CHECKS : 0; checks > 0; checks--) {
            Bytes key = hidden.firstDue(now);
            if (key == null) {
                return null;
            }
            if (!removable(key, now).isEmpty()) {
                return key;
            }
            Siblings held = map.get(key);
            if (visible(held, now) == held) {
                unhide(key);
            } else {
                hidden.reschedule(key, now + Math.max(1, grace)); // the writer may leave without removing it
            }
        }
        return null;
    }

    /** Returns the dots of a key's hidden writes that this member is responsible for removing. */
    public List<Dot> removable(Bytes key, long now) {
        Siblings held = map.get(key);
        if (held == null) {
            return List.of();
        }
        List<Sibling> obsolete = obsolete(held, now);
        if (!obsolete.stream().allMatch(mayRemove) || (isMapEntry(held) && mayBeLive(key, held, now))) {
            return List.of();
        }
        // An expired key is removed in one operation, or a losing value would be left as the winner.
        boolean whole = isMapEntry(held) && visible(held, now) == null;
        return obsolete.stream()
                .filter(sibling -> isToRemove(whole ? held.winner() : sibling))
                .map(Sibling::dot)
                .toList();
    }

    /**
     * Returns whether an expiry has yet to start its grace period, or the map's expiry rule is unknown and might keep a
     * value.
     */
    private boolean mayBeLive(Bytes key, Siblings held, long now) {
        Siblings shown = shown(key);
        return (shown != null && shown.deadline() <= now) || (!knowsRule && MapExpiry.live(held, true, now) != null);
    }

    private boolean isToRemove(Sibling sibling) {
        Origin writer = sibling.dot().origin();
        return isOwn(writer) || !isPresent.test(writer);
    }

    /** Records that the application removed an absent key, so that an entry that others removed is not restored. */
    public void removed(Bytes key) {
        lost.removeIf(one -> one.key().equals(key));
    }

    /**
     * Returns this member's presence entries that others have removed since the last call. The caller must write them
     * again unless the key holds a value.
     */
    public List<Lost> takeLost() {
        List<Lost> taken = List.copyOf(lost);
        lost.clear();
        return taken;
    }

    /** Starts a merge, which is advanced by {@link #step} and ended by {@link #merged} or {@link #abandoned}. */
    public StateMerge merge(DotMap.Snapshot other) {
        StateMerge joined = map.merge(other, (key, held) -> {
            enter(key, held);
            if (visible(held, mergedAt) != held) {
                hide(key, mergedAt + grace);
            }
        });
        merge = new MergeView(joined);
        return joined;
    }

    /**
     * Advances the merge by about {@code keys} keys; returns whether it can be completed before the next operation is
     * applied.
     */
    public boolean step(int keys, long now) {
        mergedAt = now;
        return merge != null && merge.step(hidden, keys, now);
    }

    /** Switches to the view of the completed merge; {@code before} is the map's previous content. */
    public void merged(SortedTree<Siblings> before) {
        MergeView whole = Objects.requireNonNull(merge);
        merge = null;
        hidden = whole.hidden();
        expiredWinners.addAll(whole.expiredWinners);
        visible.reset(hidden.isEmpty() ? DotMap.NOTHING : whole.entries());
        findLost(before);
    }

    /** Discards the view of an abandoned merge. */
    public void abandoned() {
        merge = null;
    }

    private void findLost(SortedTree<Siblings> before) {
        for (Bytes key : presences.of(self.id())) {
            Siblings held = before.get(key);
            if (held != null && isOwn(held.winner().dot().origin()) && map.get(key) == null) {
                lost.add(new Lost(key, held.winner().value()));
            }
        }
    }

    /**
     * The view of a state that is being merged. It is built incrementally behind the merge by filtering out hidden
     * values. Readers keep the previous view until it is complete.
     */
    private final class MergeView {

        private final StateMerge merge;

        /** Keys that will have hidden values. */
        private final HiddenKeys hidden = new HiddenKeys();

        /** Keys whose visibility may have changed since they were examined. */
        private final TreeSet<Bytes> changed = new TreeSet<>();

        private final TreeSet<Bytes> expiredWinners = new TreeSet<>();

        /** Null until all keys are joined. */
        private @Nullable SortedTree<Siblings> entries;

        /** The next key to examine; null if there is none. */
        private @Nullable Bytes next;

        MergeView(StateMerge merge) {
            this.merge = merge;
        }

        HiddenKeys hidden() {
            return hidden;
        }

        SortedTree<Siblings> entries() {
            return entries == null ? merge.joined() : entries;
        }

        /** Records that an operation was applied to a key, or that the visibility of its values changed. */
        void changed(Bytes key) {
            if (entries != null) {
                changed.add(key);
            }
        }

        /**
         * Advances the merge and the view.
         *
         * @param candidates the keys that may have hidden values
         * @param keys the approximate number of keys to join
         * @return whether the merge can be completed before the next operation is applied
         */
        boolean step(HiddenKeys candidates, int keys, long now) {
            if (!merge.step(keys)) {
                return false;
            }
            if (entries == null) {
                entries = merge.joined();
                next = candidates.next(null);
            }
            recheck(changed, now);
            changed.clear();
            List<Bytes> some = new ArrayList<>();
            for (int left = Math.max(1, keys / StateMerge.SINGLE_KEY); left > 0 && next != null; left--) {
                some.add(next);
                next = candidates.next(next);
            }
            recheck(some, now);
            return next == null;
        }

        private void recheck(Collection<Bytes> keys, long now) {
            SortedTree<Siblings> joined = merge.joined();
            TreeEditor<Siblings> editor = entries().edit();
            for (Bytes key : keys) {
                Siblings held = joined.get(key);
                Siblings visible = visible(held, now);
                if (held != null && visible != held) {
                    hidden.add(key, removal(held, now));
                } else {
                    hidden.remove(key);
                }
                if (hidesLoser(held, now)) {
                    expiredWinners.add(key);
                }
                editor.put(key, visible);
            }
            entries = editor.version();
        }
    }
}
