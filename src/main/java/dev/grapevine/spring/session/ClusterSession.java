package dev.grapevine.spring.session;

import static dev.grapevine.spring.session.StoredSession.ATTRIBUTE_PREFIX;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.spring.session.SessionEvents.Event;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.IndexResolver;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.Session;

/**
 * One request's copy of a session. Thread-safe.
 *
 * <p>Attributes are decoded on first use, and saved only if their encoding has changed since. So a change in place is
 * saved, and a request never overwrites what it has only read or cannot decode.
 */
final class ClusterSession implements Session {

    /** The servlet and reactive repositories name their index differently. */
    static final List<String> PRINCIPAL_INDEXES = List.of(
            FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME,
            ReactiveFindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME);

    private static final String SECURITY_CONTEXT = "SPRING_SECURITY_CONTEXT";

    /** Spring reads a negative timeout as none. A stored zero means the same, but setting zero ends a session. */
    private static final long NO_TIMEOUT = -1_000;

    /**
     * What all sessions of an application share.
     *
     * @param storedIds maps a changed id, for as long as a request holds it, to the id that the request loaded
     * @param clock the node's time, in which sessions are stored
     * @param correction its difference from the system clock, in which Spring sets and reads a session's times
     */
    record Context(
            Codec<Object> codec,
            IndexResolver<Session> indexes,
            Map<String, String> storedIds,
            SessionEvents events,
            LongSupplier clock,
            LongSupplier correction) {}

    /**
     * The state against which a connection of this request detects the session's end. Spring's wrappers give no access to
     * the session itself, so this is read as an attribute, which is neither listed nor stored.
     */
    record Baseline(String key, int logouts, boolean isNew) {
        static final String ATTRIBUTE = Baseline.class.getName();
    }

    /**
     * An attribute in use.
     *
     * @param value null if it was removed or cannot be decoded
     * @param unchanged its encoding when it was loaded or last saved. The stored bytes can differ, as the capacity of a
     *     hash table does
     */
    private record Attribute(
            @Nullable Object value, @Nullable Bytes unchanged) {}

    private final Context context;
    private final Map<String, Attribute> attributes = new HashMap<>();
    private StoredSession base;
    private boolean isNew;
    private int logouts;
    private String id;
    private long accessed;
    private long timeout;
    private boolean isTimeoutZero;
    private boolean isDeleted;

    ClusterSession(Context context, StoredSession base, int logouts) {
        this.context = context;
        this.base = base;
        this.logouts = logouts;
        this.id = base.id();
        this.accessed = base.accessed();
        this.timeout = base.timeout();
    }

    static ClusterSession create(Context context, Duration timeout) {
        StoredSession empty = new StoredSession(SessionIds.create(), context.clock.getAsLong(), 0, new TreeMap<>());
        ClusterSession session = new ClusterSession(context, empty, 0);
        session.isNew = true;
        session.accessed = empty.created();
        session.timeout = TimeUnit.MILLISECONDS.convert(timeout);
        return session;
    }

    @Override
    public synchronized String getId() {
        return id;
    }

    @Override
    public synchronized String changeSessionId() {
        id = SessionIds.change(id);
        context.storedIds.put(id, base.id());
        return id;
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring's signature
    public synchronized <T> @Nullable T getAttribute(String name) {
        if (Baseline.ATTRIBUTE.equals(name)) {
            return (T) new Baseline(SessionIds.key(id), logouts, isNew);
        }
        Attribute attribute = attributes.get(name);
        Bytes stored = attribute == null ? base.get(ATTRIBUTE_PREFIX + name) : null;
        if (stored != null) {
            attribute = decode(name, stored);
            attributes.put(name, attribute);
        }
        return attribute == null ? null : (T) attribute.value;
    }

    private Attribute decode(String name, Bytes stored) {
        try {
            Object value = context.codec.decode(stored);
            return new Attribute(value, context.codec.encode(value));
        } catch (RuntimeException failure) {
            context.events.report(
                    Event.UNDECODABLE,
                    "Session attribute '" + name + "' is kept, but cannot be read here: "
                            + CodecException.describe(failure));
            return new Attribute(null, null);
        }
    }

    @Override
    public synchronized Set<String> getAttributeNames() {
        Set<String> names = new TreeSet<>(attributes.keySet());
        base.fields().forEach((name, field) -> {
            if (name.startsWith(ATTRIBUTE_PREFIX) && field.value() != null) {
                names.add(name.substring(ATTRIBUTE_PREFIX.length()));
            }
        });
        names.removeIf(name -> attributes.containsKey(name) && attributes.get(name).value == null);
        return names;
    }

    @Override
    public synchronized void setAttribute(String name, @Nullable Object value) {
        Attribute before = attributes.get(name);
        Bytes unchanged = before == null ? null : before.unchanged;
        attributes.put(name, new Attribute(value, unchanged != null ? unchanged : base.get(ATTRIBUTE_PREFIX + name)));
    }

    @Override
    public void removeAttribute(String name) {
        setAttribute(name, null);
    }

    @Override
    public synchronized Instant getCreationTime() {
        return Instant.ofEpochMilli(base.created() - context.correction.getAsLong());
    }

    @Override
    public synchronized void setLastAccessedTime(Instant time) {
        accessed = time.toEpochMilli() + context.correction.getAsLong();
    }

    @Override
    public synchronized Instant getLastAccessedTime() {
        return Instant.ofEpochMilli(accessed - context.correction.getAsLong());
    }

    @Override
    public synchronized void setMaxInactiveInterval(Duration interval) {
        timeout = TimeUnit.MILLISECONDS.convert(interval);
        isTimeoutZero = interval.isZero();
    }

    @Override
    public synchronized Duration getMaxInactiveInterval() {
        return Duration.ofMillis(timeout == 0 && !isTimeoutZero ? NO_TIMEOUT : timeout);
    }

    /** A timeout of zero counts only once it is saved, because WebFlux does not save an expired session. */
    @Override
    public synchronized boolean isExpired() {
        return isDeleted || context.clock.getAsLong() >= StoredSession.expiry(accessed, timeout);
    }

    /** Returns whether the application has ended this session: by a timeout of zero, or an access time before its timeout. */
    synchronized boolean isEnded() {
        boolean isBackdated = accessed < Math.max(base.created(), base.accessed());
        return isTimeoutZero || (isBackdated && timeout > 0 && context.clock.getAsLong() - accessed >= timeout);
    }

    synchronized void deleted() {
        isDeleted = true;
    }

    /**
     * Returns what has changed since the session was loaded or last saved.
     *
     * @throws IllegalArgumentException if an attribute cannot be stored
     */
    synchronized SessionChange change() {
        Map<String, @Nullable Bytes> fields = new HashMap<>();
        attributes.forEach((name, attribute) -> collect(name, attribute, fields));
        if (fields.containsKey(ATTRIBUTE_PREFIX + SECURITY_CONTEXT)
                || PRINCIPAL_INDEXES.stream().anyMatch(name -> fields.containsKey(ATTRIBUTE_PREFIX + name))) {
            fields.put(StoredSession.PRINCIPAL, principal());
        }
        if (isNew || timeout != base.timeout()) {
            fields.put(StoredSession.TIMEOUT, Bytes.utf8(Long.toString(timeout)));
        }
        return new SessionChange(base, isNew, logouts, id, accessed, fields);
    }

    private void collect(String name, Attribute attribute, Map<String, @Nullable Bytes> fields) {
        try {
            Bytes encoded = attribute.value == null ? null : context.codec.encode(attribute.value);
            if (!Objects.equals(encoded, attribute.unchanged)) {
                // The writer gets the refusal, instead of every reader. The exception of a failed login is exempt,
                // because the application cannot choose what it contains.
                if (encoded != null && !(attribute.value instanceof Throwable)) {
                    context.codec.decode(encoded);
                }
                fields.put(ATTRIBUTE_PREFIX + name, encoded);
            }
        } catch (RuntimeException failure) {
            CodecException cause = CodecException.redact(failure);
            throw new IllegalArgumentException(
                    "Cannot store the session attribute '" + name + "': " + cause.getMessage(), cause);
        }
    }

    private @Nullable Bytes principal() {
        Map<String, String> resolved = context.indexes.resolveIndexesFor(this);
        String name = PRINCIPAL_INDEXES.stream()
                .map(resolved::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        name = name != null ? name : getAttribute(ReactiveFindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME);
        name = name != null ? name : new PrincipalNameIndexResolver<>().resolveIndexValueFor(this);
        return name == null ? null : Bytes.utf8(name);
    }

    /** Makes a change that was stored the basis of the next one. */
    synchronized void saved(SessionChange change) {
        base = change.applyTo(base, context.clock.getAsLong());
        isNew = false;
        logouts = change.logouts() + (change.isLogout() ? 1 : 0);
        attributes.replaceAll((name, attribute) -> new Attribute(
                attribute.value, change.fields().getOrDefault(ATTRIBUTE_PREFIX + name, attribute.unchanged)));
    }

    /** Forgets the changes that were not stored. The cookie must keep the old id, which must not gain a login. */
    synchronized void discardChanges() {
        id = base.id();
        attributes.clear();
    }
}
