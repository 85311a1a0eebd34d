package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What readers see of a typed store. A value whose {@linkplain TypedValue#timeToLive time to live} has passed is hidden by every
 * member, and so is a {@linkplain TypedValue#isPresence presence} whose writer is no member. The store itself stays as the operations
 * have made it, so members that hide at other moments still hold the same.
 *
 * <p>What is hidden has to be removed in the end. The writer of an expired value does so at once, but in a map waits for
 * renewals that a stall or an undetected partition may delay. Others do so only when the writer is
 * gone, after a time of grace: a member whose clock is ahead hides too early, and must not remove for all. Times are milliseconds of the
 * wall clock.
 */
public final class VisibleEntries {

    /** By how many milliseconds the clock has to be set back for what is hidden to be looked at again. */
    private static final long SET_BACK = 1000;

    /** Most keys that are looked at in a row for one that is to be removed. */
    private static final int MOST_LOOKS = 512;

    /** A presence of this member that another one has removed, because it took this member for gone. */
    public record Lost(Bytes key, Bytes value) {}

    private final DotMap map;
    private final Origin self;
    private final Predicate<Origin> isPresent;
    private final long grace;
    private final Predicate<Sibling> mayRemove;
    private boolean perSibling;
    private boolean knowsRule;

    /** What is shown while something is hidden; otherwise the map's own tree is enough. */
    private final BufferedTree<Siblings> visible = new BufferedTree<>(DotMap.NOTHING);

    /** Keys that hold more than is shown; while a state is merged also keys that may. */
    private HiddenKeys hidden = new HiddenKeys();

    /** The next of them to be looked at since the clock was set back; null if none is. */
    private @Nullable Bytes again;

    /** The keys of presences by the member that wrote them; to be looked at when it comes or goes. */
    private final KeyGroups<MemberId> presences = new KeyGroups<>();

    private final List<Lost> lost = new ArrayList<>();
    private @Nullable MergeView merge;

    /** The latest time at which something was hidden. */
    private long latest;

    /** The time of the last step of a merge. */
    private long mergedAt;

    /**
     * Shows an empty store.
     *
     * @param map what the store holds
     * @param self this member
     * @param isPresent whether an origin is a member, this one included
     * @param grace after how many milliseconds this member removes what another one should have removed; not the same at all members
     * @param mayRemove whether a hidden value may be removed yet
     */
    public VisibleEntries(
            DotMap map, Origin self, Predicate<Origin> isPresent, long grace, Predicate<Sibling> mayRemove) {
        this.mayRemove = mayRemove;
        this.map = map;
        this.self = self;
        this.isPresent = isPresent;
        this.grace = grace;
    }

    /**
     * What readers see.
     *
     * @return a version that does not change
     */
    public SortedTree<Siblings> entries() {
        return hidden.isEmpty() ? map.entries() : visible.version();
    }

    /** Sets whether the concurrent values of a map's key may outlive the latest one. */
    public void expireSeparately(boolean separately) {
        knowsRule = true;
        if (separately != perSibling) {
            perSibling = separately;
            again = hidden.next(null);
        }
    }

    private @Nullable Siblings shown(Bytes key) {
        return hidden.isEmpty() ? map.get(key) : visible.get(key);
    }

    /**
     * An operation was applied to the map.
     *
     * @param key its key
     * @param before what the key held before
     * @param by who made the operation
     * @param now the time
     * @return the change of what is shown, or null if the same is shown as before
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
        return show(key, hidden.isEmpty() ? before : visible.get(key), now);
    }

    /** Whether this member wrote as an origin: as itself, or as the next one after it had been forgotten. */
    private boolean isOwn(Origin writer) {
        return writer.id().equals(self.id()) && writer.epoch() >= self.epoch();
    }

    private void noteLost(Bytes key, Sibling sibling, Origin by) {
        if (isOwn(sibling.dot().origin()) && !isOwn(by) && isPresence(sibling)) {
            lost.add(new Lost(key, sibling.value()));
        }
    }

    /** Notes whose presences a key holds. */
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

    /** What is to be seen now of what a key holds; the same if that is all. */
    @Nullable Siblings visible(@Nullable Siblings held, long now) {
        if (held != null && isOfMap(held)) {
            return MapExpiry.live(held, perSibling, now);
        }
        return held == null ? null : held.filter(sibling -> isVisible(sibling, now));
    }

    private static boolean isOfMap(Siblings held) {
        return TypedValue.isMapValue(held.winner().value());
    }

    /** The values of a key that are neither shown nor needed by a renewal. */
    private List<Sibling> obsolete(Siblings held, long now) {
        Siblings live = visible(held, now);
        return held.all().stream()
                .filter(sibling ->
                        live == null || (!live.contains(sibling.dot()) && !MapExpiry.isRenewed(sibling, live)))
                // The original of a renewal can be in flight, or in the map's store without a TTL.
                .filter(sibling -> !TypedValue.isRenewal(sibling.value()) || sibling.deadline() <= now)
                .toList();
    }

    /** When this member looks whether it has to remove what is hidden of a key: its own at once. */
    long removal(Siblings held, long now) {
        if (isOfMap(held)) {
            return now + grace;
        }
        for (Sibling sibling : obsolete(held, now)) {
            if (isOwn(sibling.dot().origin())) {
                return now;
            }
        }
        return now + grace;
    }

    /** Shows of a key what is to be seen of it now, in place of what was. */
    private @Nullable KeyChange show(Bytes key, @Nullable Siblings before, long now) {
        Siblings held = map.get(key);
        Siblings after = visible(held, now);
        if (held != null && after != held) {
            hide(key, removal(held, now));
            if (before != null && isOfMap(held)) {
                hidden.putOff(key, now + grace);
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
            visible.replace(map.entries());
        }
        hidden.add(key, removal);
    }

    private void unhide(Bytes key) {
        hidden.remove(key);
        if (hidden.isEmpty()) {
            visible.replace(DotMap.NOTHING);
        }
    }

    /**
     * A member came or went; what that changes comes with {@link #proceed}.
     *
     * @param member which
     */
    public void memberChanged(MemberId member) {
        presences.changed(member);
    }

    /** Whether {@link #proceed} has something to do by now. */
    public boolean isUnfinished(long now) {
        return !presences.isLookedAt() || again != null || entries().earliest() <= now;
    }

    /**
     * When something is to be done next.
     *
     * @return a time, which may have passed, or {@link Long#MAX_VALUE}
     */
    public long next() {
        if (!presences.isLookedAt() || again != null || !lost.isEmpty()) {
            return 0;
        }
        ScheduledCheck removal = hidden.first();
        return Math.min(entries().earliest(), removal == null ? Long.MAX_VALUE : removal.at());
    }

    /**
     * Hides what is over by now, and what belongs to members that have gone; shows again what belongs to those that are back.
     *
     * @param now the time
     * @param most how many keys may be looked at
     * @return what is shown instead
     */
    public List<KeyChange> proceed(long now, int most) {
        if (now < latest - SET_BACK && !hidden.isEmpty()) {
            again = hidden.next(null);
        }
        latest = now;
        List<KeyChange> changes = new ArrayList<>();
        int left = most;
        for (; left > 0 && again != null; left--) {
            look(again, now, changes);
            again = hidden.next(again);
        }
        for (Map.Entry<Bytes, Siblings> over : entries().due(now, left)) {
            look(over.getKey(), now, changes);
            left--;
        }
        while (left > 0 && !presences.isLookedAt()) {
            MemberId writer = presences.next();
            for (Bytes key : presences.take(left)) {
                look(key, now, changes);
                forgetPresence(writer, key);
                left--;
            }
            left--;
        }
        return changes;
    }

    /** A state that was merged may have taken the presence away. */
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

    private void look(Bytes key, long now, List<KeyChange> changes) {
        KeyChange change = show(key, shown(key), now);
        if (change != null) {
            changes.add(change);
        }
        if (merge != null) {
            hide(key, now + grace); // another value may come with the state, and be looked at then
        }
    }

    /** The next key of which something is to be removed for good by this member by now, each once; null if there is none. */
    public @Nullable Bytes nextRemoval(long now) {
        // Of a state that is being merged nothing can be removed yet.
        for (int looks = merge == null ? MOST_LOOKS : 0; looks > 0; looks--) {
            ScheduledCheck due = hidden.first();
            if (due == null || due.at() > now) {
                return null;
            }
            Bytes key = due.key();
            if (!removable(key, now).isEmpty()) {
                return key;
            }
            Siblings held = map.get(key);
            if (visible(held, now) == held) {
                unhide(key);
            } else {
                hidden.putOff(key, now + Math.max(1, grace)); // its writer may go without having removed it
            }
        }
        return null;
    }

    /**
     * The writes of a key that are not shown, and that are this member's to remove.
     *
     * @param key the key
     * @param now the time
     * @return what a removal may supersede
     */
    public List<Dot> removable(Bytes key, long now) {
        Siblings held = map.get(key);
        if (held == null) {
            return List.of();
        }
        List<Sibling> obsolete = obsolete(held, now);
        if (!obsolete.stream().allMatch(mayRemove) || (isOfMap(held) && mayBeLive(key, held, now))) {
            return List.of();
        }
        // An expired key goes in one operation, or a losing value would be left as the winner.
        boolean whole = isOfMap(held) && visible(held, now) == null;
        return obsolete.stream()
                .filter(sibling -> isToRemove(whole ? held.winner() : sibling))
                .map(Sibling::dot)
                .toList();
    }

    /** Whether an expiry has yet to start its grace period, or the rule of the map's users is unknown and might keep a value. */
    private boolean mayBeLive(Bytes key, Siblings held, long now) {
        Siblings shown = shown(key);
        return (shown != null && shown.deadline() <= now) || (!knowsRule && MapExpiry.live(held, true, now) != null);
    }

    private boolean isToRemove(Sibling sibling) {
        Origin writer = sibling.dot().origin();
        return isOwn(writer) || !isPresent.test(writer);
    }

    /**
     * This member's user removes a key that holds nothing: what others have removed of it is not to be written again.
     *
     * @param key the key
     */
    public void removed(Bytes key) {
        lost.removeIf(one -> one.key().equals(key));
    }

    /**
     * Presences of this member that others have removed since this was last asked.
     *
     * @return what is to be written again, unless the key holds something
     */
    public List<Lost> takeLost() {
        List<Lost> taken = List.copyOf(lost);
        lost.clear();
        return taken;
    }

    /**
     * Begins to merge a state.
     *
     * @param other the state
     * @return the merge, which goes on by {@link #step} and ends with {@link #merged} or {@link #abandoned}
     */
    public StateMerge merge(DotMap.Snapshot other) {
        StateMerge joined = map.merge(other, (key, held) -> {
            enter(key, held);
            if (visible(held, mergedAt) != held) {
                hide(key, mergedAt + grace);
            }
        });
        merge = new MergeView(this, joined);
        return joined;
    }

    /** The merge makes a step of about so many keys: whether it can be completed before the next operation is applied. */
    public boolean step(int keys, long now) {
        mergedAt = now;
        return merge != null && merge.step(hidden, keys, now);
    }

    /** The merge was completed; before, the map held this. */
    public void merged(SortedTree<Siblings> before) {
        MergeView whole = Objects.requireNonNull(merge);
        merge = null;
        hidden = whole.hidden();
        visible.replace(hidden.isEmpty() ? DotMap.NOTHING : whole.entries());
        findLost(before);
    }

    /** The merge was given up. */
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
}
