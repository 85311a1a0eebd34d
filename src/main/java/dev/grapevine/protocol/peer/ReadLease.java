package dev.grapevine.protocol.peer;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One member's side of the read leases, which let a member read its own copy of some data and still see every completed
 * write. The data is called a scope. Times are monotonic nanoseconds. Not thread-safe.
 *
 * <p><b>The rule.</b> A reader renews its lease by asking every peer. Each peer {@linkplain #grant grants} it, and answers
 * with what it has written. Once the reader has caught up with all answers, it may read for a {@link Term} that counts
 * from before it asked. A {@link Write} goes on without a peer only when the lease that it granted to that peer has ended.
 *
 * <p><b>Why it is safe.</b> Take a read under a lease, and a write that completed before it. If the writer granted the
 * lease after the write, its answer included the write. Otherwise it waited until the reader confirmed the write, or until
 * the grant ended. The grant began later than the term, and lasts longer, so it had not ended. Clocks need only run at
 * about the same rate.
 *
 * <ul>
 *   <li>A <b>paused</b> reader wakes with an expired term. A paused writer grants nothing, so nobody has a lease. Each
 *       read then needs its own {@link Renewal}, with half of the members and at least one peer. A write waits for so
 *       many that one of those has it. A cache reads from its database instead.
 *   <li>A <b>starting</b> member is unknown to some readers. Peers grant a lease only for their own {@link #view}, so
 *       the leases that omit it end within one length of its first link. Until then it waits for everyone.
 *   <li>A <b>leaving</b> member gives up its lease before it announces the leave. It can still write, so readers ask it
 *       until it stops.
 * </ul>
 *
 * <p><b>Partitions.</b> Once each side has declared the other dead, it could renew its leases among itself. Maps
 * therefore also demand a majority of the voters, for a renewal and for a write.
 */
@NullMarked
public final class ReadLease {

    /** The length of a map's lease. Neighbouring releases must agree on it. */
    public static final Duration LENGTH = Duration.ofMillis(250);

    /** How long a renewal waits for all peers. */
    public static final long PATIENCE_NANOS = 100_000_000L;

    /** While so many scopes have running leases, further ones get none. */
    static final int MAX_SCOPES = 4_096;

    /** The result of a renewal so far. */
    public enum Outcome {
        PENDING,
        /** The reads that began before the renewal may proceed. */
        CAUGHT_UP,
        /** Later reads may proceed too, for a term. */
        LEASED
    }

    private record Miss(long at, boolean isRepeated) {}

    private final long length;
    private final long skip;

    /** The readers of each scope, and when their grants end. The least recently used scope is first. */
    private final Map<String, Map<Origin, Long>> grants = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<Origin, Miss> misses = new HashMap<>();

    /** The peers that renewals do not wait for. */
    private final Set<Origin> silent = new HashSet<>();

    private @Nullable Long joinedAt;

    /** Creates the state. A peer that has missed a write is skipped for {@code skip}, unless it confirms or renews. */
    public ReadLease(Duration length, Duration skip) {
        this.length = length.toNanos();
        this.skip = skip.toNanos();
    }

    /** Returns a hash, never 0, of the members that may write. All releases must compute the same. */
    public static long view(Origin self, Collection<Origin> peers) {
        return (hash(self) + peers.stream().mapToLong(ReadLease::hash).sum()) | 1;
    }

    private static long hash(Origin member) {
        return Hashes.mix64(
                Hashes.mix64(Hashes.mix64(member.id().high()) + member.id().low()) + member.epoch());
    }

    /**
     * Handles a renewal, before its answer is computed, and returns whether the lease is granted. A reader that keeps
     * missing writes gets none, because it would delay every write.
     */
    public boolean grant(String scope, Origin reader, long view, Origin self, Collection<Origin> peers, long now) {
        Map<Origin, Long> readers = readersOf(scope, now);
        if (readers == null) {
            return false;
        }
        if (!readers.containsKey(reader)) {
            readers.entrySet().removeIf(old -> old.getValue() - now <= 0 && !peers.contains(old.getKey()));
            readers.put(reader, now);
        }
        Miss miss = recentMiss(reader, now);
        boolean isGranted = view == view(self, peers) && (miss == null || !miss.isRepeated);
        if (isGranted) {
            readers.put(reader, now + length);
        }
        return isGranted;
    }

    /** Adds the scope to those that have readers, unless the table is full. */
    private @Nullable Map<Origin, Long> readersOf(String scope, long now) {
        if (!grants.containsKey(scope) && grants.size() >= MAX_SCOPES) {
            Iterator<Map<Origin, Long>> eldest = grants.values().iterator();
            if (eldest.next().values().stream().anyMatch(end -> end - now > 0)) {
                return null;
            }
            eldest.remove();
        }
        return grants.computeIfAbsent(scope, first -> new HashMap<>());
    }

    /** Records this member's first link, at its start or after it had lost all, or the end of a partition. */
    public void joined(long now) {
        joinedAt = now;
    }

    /** Returns whether leases that omit this member may still run. */
    public boolean hasJustJoined(long now) {
        return joinedAt != null && now - joinedAt < length;
    }

    /** Records that a peer has confirmed a write in time, so that writes wait for it again. */
    public void confirmed(Origin peer) {
        misses.remove(peer);
    }

    /** Records a peer's response time. If it is short, renewals wait for that peer again. */
    public void answered(Origin peer, long nanos) {
        if (nanos < PATIENCE_NANOS) {
            silent.remove(peer);
        }
    }

    private @Nullable Miss recentMiss(Origin peer, long now) {
        Miss miss = misses.get(peer);
        return miss != null && now - miss.at < skip ? miss : null;
    }

    private static int readQuorum(int members) {
        return Math.min(members, Math.max(2, (members + 1) / 2));
    }

    /** Begins the wait for a write that all later answers of this member include. */
    public Write write(String scope, Predicate<Origin> hasLeft, long now) {
        return new Write(grants.getOrDefault(scope, Map.of()), hasLeft, now);
    }

    /** The writer's half. It also waits for healthy peers without a lease, so that plain reads see the write. */
    public final class Write {

        private final Map<Origin, Long> readers;
        private final Predicate<Origin> hasLeft;
        private final long began;
        private long deadline;
        private long checkedAt;

        private Write(Map<Origin, Long> readers, Predicate<Origin> hasLeft, long now) {
            this.readers = new HashMap<>(readers);
            this.hasLeft = hasLeft;
            this.began = now;
            this.deadline = now + length;
            this.checkedAt = now;
        }

        /** Returns whether the write waits for a peer that has not confirmed it. */
        public boolean awaits(Origin peer, boolean isHealthy, long now) {
            return remaining(peer, now) > 0 || hasJustJoined(now) || (isHealthy && recentMiss(peer, now) == null);
        }

        private long remaining(Origin peer, long now) {
            Long end = readers.get(peer);
            return end == null || hasLeft.test(peer) ? 0 : end - now;
        }

        /** Returns how long a reader may still miss the write, even one that is no longer a member. */
        public long untilSafe(Predicate<Origin> hasConfirmed, long now) {
            long longest = 0;
            for (Origin reader : readers.keySet()) {
                longest = hasConfirmed.test(reader) ? longest : Math.max(longest, remaining(reader, now));
            }
            return longest;
        }

        /** Records that a peer has not confirmed the write in time, and returns whether it was in good standing. */
        public boolean missedBy(Origin peer, long now) {
            misses.values().removeIf(miss -> now - miss.at >= skip);
            Miss last = misses.get(peer);
            misses.put(peer, new Miss(now, last != null && (last.isRepeated || began - last.at >= 0)));
            return last == null;
        }

        /** Returns whether the write is complete, and then reports the peers that missed it. Call it on every tick. */
        public boolean isComplete(
                Collection<Origin> peers,
                Predicate<Origin> hasConfirmed,
                Predicate<Origin> isHealthy,
                Consumer<Origin> onMiss,
                long now) {
            if (now - checkedAt > length * 4 / 5 && deadline == began + length) {
                deadline = now + length; // this member was paused, perhaps before it had sent the write
            }
            checkedAt = now;
            if ((deadline - now > 0 && awaitsAny(peers, hasConfirmed, isHealthy, now))
                    || untilSafe(hasConfirmed, now) > 0) {
                return false;
            }
            for (Origin peer : peers) {
                if (hasConfirmed.test(peer)) {
                    confirmed(peer);
                } else if (remaining(peer, began) > 0 || awaits(peer, isHealthy.test(peer), now)) {
                    missedBy(peer, now);
                    onMiss.accept(peer);
                }
            }
            return true;
        }

        /** Also waits while a reader could find a quorum among the peers that lack the write. */
        private boolean awaitsAny(
                Collection<Origin> peers, Predicate<Origin> hasConfirmed, Predicate<Origin> isHealthy, long now) {
            int lacking = 0;
            boolean hasReader = false;
            for (Origin peer : peers) {
                if (!hasConfirmed.test(peer)) {
                    if (awaits(peer, isHealthy.test(peer), now)) {
                        return true;
                    }
                    lacking++;
                    hasReader |= readers.containsKey(peer);
                }
            }
            return hasReader && lacking >= readQuorum(peers.size() + 1);
        }
    }

    /** Begins a renewal. */
    public Renewal renew(String scope, Collection<Origin> peers, long now) {
        return new Renewal(scope, new HashSet<>(peers), now);
    }

    /** The reader's half, for data that peers pass on, so that some of them can stand in for a silent writer. */
    public final class Renewal {

        private final String scope;
        private final Set<Origin> asked;

        /** Whether the scope is not known to have readers. Its writers may then have skipped a whole quorum. */
        private final boolean isFirst;

        private final long began;

        private Renewal(String scope, Set<Origin> asked, long now) {
            this.scope = scope;
            this.isFirst = !grants.containsKey(scope);
            this.asked = asked;
            this.began = now;
        }

        /** Returns how many members must answer, including this one. */
        public int needed(Collection<Origin> peers) {
            return readQuorum(peers.size() + 1);
        }

        /**
         * Decides from the current peers, those that this member has caught up with, and those that also granted. Beyond
         * its quorum, it waits only for healthy peers.
         */
        public Outcome check(
                Set<Origin> peers,
                Collection<Origin> caughtUp,
                Collection<Origin> granted,
                Predicate<Origin> isHealthy,
                long now) {
            if (caughtUp.size() + 1 < needed(peers)) {
                return Outcome.PENDING;
            }
            Set<Origin> missing = new HashSet<>(peers);
            caughtUp.forEach(missing::remove);
            if (now - began < PATIENCE_NANOS
                    && missing.stream().anyMatch(peer -> !silent.contains(peer) && (isFirst || isHealthy.test(peer)))) {
                return Outcome.PENDING;
            }
            readersOf(scope, now);
            silent.retainAll(peers);
            silent.addAll(missing);
            return granted.size() == peers.size() && asked.equals(peers) ? Outcome.LEASED : Outcome.CAUGHT_UP;
        }
    }

    /**
     * The time in which a reader may use its copy. It starts before the renewal that all peers granted, and must hold on
     * the wall clock too, because the monotonic clock may stop while a machine is suspended.
     */
    public record Term(long start, long wallStartMillis, long length) {

        public static final Term NONE = new Term(0, 0, 0);

        public boolean isValid(long now, long wallMillis) {
            return includes(now - start) && includes((wallMillis - wallStartMillis) * 1_000_000);
        }

        /** Ends 2 % early, for clocks that run at different rates. */
        private boolean includes(long elapsed) {
            return elapsed >= 0 && elapsed < length - length / 50;
        }

        /** Returns whether a read under a valid term should start a renewal, so that steady reads never wait. */
        public boolean isDue(long now) {
            return now - start >= length * 2 / 5;
        }
    }
}
