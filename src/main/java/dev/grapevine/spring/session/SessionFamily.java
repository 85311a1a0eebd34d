package dev.grapevine.spring.session;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A session through all changes of its id: the value of one map entry. Immutable.
 *
 * <p>An id change and a logout are each one write of this entry. They raise a counter that wins every merge with
 * earlier state, so no slow request or paused member can undo them.
 *
 * @param logouts how often a principal was removed or replaced
 * @param generation how often the id was changed
 * @param sessions the valid sessions, sorted by id. There are several only after concurrent id changes, as when a login
 *     is submitted twice, since the browser may keep either cookie. They share no attributes
 * @param deletedUntil if there are no sessions, the time until which the entry remains as a tombstone
 */
record SessionFamily(int logouts, int generation, List<StoredSession> sessions, long deletedUntil) {

    static final int MAX_SESSIONS = 8;

    /** Lets a request that loaded a session just before its expiry save it. */
    private static final long EXPIRY_MARGIN = 60_000;

    private static final long MAX_TOMBSTONE_LIFETIME = 86_400_000;

    /** The heap of an entry beyond its content, in the map and in the {@link SessionIndex}. */
    static final int ENTRY_BYTES = 480;

    private static final Comparator<SessionFamily> AGE = Comparator.comparing(SessionFamily::isDeleted)
            .thenComparingInt(SessionFamily::logouts)
            .thenComparingInt(SessionFamily::generation);

    /** Returns the family after a request's change, or null if the session has ended since the request loaded it. */
    static @Nullable SessionFamily apply(@Nullable SessionFamily family, SessionChange change, long now) {
        if (family == null) {
            return change.isNew() ? new SessionFamily(0, 0, List.of(change.applyTo(change.base(), now)), 0) : null;
        }
        return family.isDeleted() || family.logouts != change.logouts() ? null : family.apply(change, now);
    }

    private @Nullable SessionFamily apply(SessionChange change, long now) {
        StoredSession own = find(change.base().id());
        if (change.isLogout() || change.changesId()) {
            // After another request's id change, this one must not gain what that one stored, such as a login.
            StoredSession next =
                    change.applyTo(own != null ? own : change.base().withoutRemovedIn(sessions.get(0)), now);
            return change.isLogout() || own != null
                    ? new SessionFamily(logouts + (change.isLogout() ? 1 : 0), generation + 1, List.of(next), 0)
                    : merge(new SessionFamily(logouts, generation, List.of(next), 0));
        }
        // A write that an id change has overtaken follows the session, but never across a login.
        String principal = change.base().principal();
        List<StoredSession> changed = sessions.stream()
                .filter(session -> own != null
                        ? session.id().equals(own.id())
                        : principal != null && principal.equals(session.principal()))
                .map(session -> change.applyTo(session, now))
                .toList();
        return changed.isEmpty() ? null : with(Stream.concat(sessions.stream(), changed.stream()), false);
    }

    /** Returns a tombstone that outlasts the copies which paused members may hold. */
    SessionFamily delete(long now) {
        long until = Math.min(Math.max(expiry(), now + EXPIRY_MARGIN), now + MAX_TOMBSTONE_LIFETIME);
        return new SessionFamily(logouts + (principals().isEmpty() ? 0 : 1), generation, List.of(), until);
    }

    /** Associative, commutative and idempotent. */
    SessionFamily merge(SessionFamily other) {
        int order = AGE.compare(this, other);
        if (order != 0) {
            return order > 0 ? this : other;
        }
        return isDeleted()
                ? (deletedUntil >= other.deletedUntil ? this : other)
                : with(Stream.concat(sessions.stream(), other.sessions.stream()), true);
    }

    /** Of two sessions with one id, the later one is merged into the earlier one, or else replaces it. */
    private SessionFamily with(Stream<StoredSession> all, boolean merges) {
        TreeMap<String, StoredSession> byId = new TreeMap<>();
        all.forEach(session -> byId.merge(session.id(), session, (one, later) -> merges ? one.merge(later) : later));
        return new SessionFamily(
                logouts, generation, byId.values().stream().limit(MAX_SESSIONS).toList(), 0);
    }

    /** Returns whether a merge with this value discards the other one. */
    boolean supersedes(SessionFamily other) {
        return AGE.compare(this, other) > 0;
    }

    /** Compares in constant time, because the id is a credential. */
    @Nullable StoredSession find(String id) {
        byte[] wanted = id.getBytes(StandardCharsets.UTF_8);
        for (StoredSession session : sessions) {
            if (MessageDigest.isEqual(session.id().getBytes(StandardCharsets.UTF_8), wanted)) {
                return session;
            }
        }
        return null;
    }

    boolean isDeleted() {
        return sessions.isEmpty();
    }

    List<String> principals() {
        return sessions.stream()
                .map(StoredSession::principal)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    /** Returns whether nobody has logged in. The record of a logout is as valuable as a login. */
    boolean isAnonymous() {
        return logouts == 0 && principals().isEmpty();
    }

    long accessed() {
        return sessions.stream().mapToLong(StoredSession::accessed).max().orElse(0);
    }

    /** Returns when the last of the sessions expires, or 0 if there is none. */
    long lastExpiry() {
        return sessions.stream().mapToLong(StoredSession::expiry).max().orElse(0);
    }

    /** Returns when the map may drop the entry. */
    long expiry() {
        return isDeleted() ? deletedUntil : lastExpiry() + EXPIRY_MARGIN;
    }

    /** Returns the estimated heap in bytes. */
    long weight() {
        return ENTRY_BYTES + sessions.stream().mapToLong(StoredSession::size).sum();
    }
}
