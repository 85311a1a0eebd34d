package dev.grapevine.spring.session;

import dev.grapevine.bytes.Bytes;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What one request has done to a session.
 *
 * @param base the session as the request loaded or last saved it
 * @param isNew whether the session has never been saved
 * @param logouts the value of {@link SessionFamily#logouts()} that belongs to {@code base}
 * @param id the session's id, which the request may have changed
 * @param fields the changed fields; null removes one
 */
record SessionChange(
        StoredSession base, boolean isNew, int logouts, String id, long accessed, Map<String, @Nullable Bytes> fields) {

    boolean changesId() {
        return !id.equals(base.id());
    }

    boolean changesOnlyAccessTime() {
        return !isNew && !changesId() && fields.isEmpty();
    }

    /** Returns whether a principal is removed or replaced. Under WebFlux, a logout does that and deletes nothing. */
    boolean isLogout() {
        Bytes principal = base.get(StoredSession.PRINCIPAL);
        return principal != null && !Objects.equals(principal, fields.getOrDefault(StoredSession.PRINCIPAL, principal));
    }

    StoredSession applyTo(StoredSession session, long now) {
        return session.with(changesId() ? id : session.id(), accessed, fields, now);
    }

    @Override
    public String toString() {
        return "SessionChange" + fields.keySet(); // the id is a credential
    }
}
