package dev.grapevine.spring.session;

import dev.grapevine.bytes.Bytes;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one session id. Immutable. Times are in milliseconds since the epoch.
 *
 * @param fields the attributes, the principal and the timeout, each a last-writer-wins register
 */
record StoredSession(String id, long created, long accessed, SortedMap<String, Field> fields) {

    static final String ATTRIBUTE_PREFIX = ":";
    static final String PRINCIPAL = "principal";
    static final String TIMEOUT = "timeout";

    /** The lifetime of a session without a timeout: a century. */
    private static final long MAX_TIMEOUT = 36_525 * 86_400_000L;

    private static final long MAX_ACCESS_INTERVAL = 60_000;
    private static final long TOMBSTONE_LIFETIME = 600_000;

    /** A field's value, or null for a tombstone. */
    record Field(long timestamp, @Nullable Bytes value) {

        private static final Comparator<Field> ORDER = Comparator.comparingLong(Field::timestamp)
                .thenComparing(Field::value, Comparator.nullsLast(Comparator.<Bytes>naturalOrder()));

        Field merge(Field other) {
            return ORDER.compare(this, other) >= 0 ? this : other;
        }
    }

    @Nullable Bytes get(String name) {
        Field field = fields.get(name);
        return field == null ? null : field.value;
    }

    @Nullable String principal() {
        Bytes name = get(PRINCIPAL);
        return name == null ? null : name.utf8();
    }

    /** Returns the idle timeout as it was set. Zero or less means none. */
    long timeout() {
        Bytes digits = get(TIMEOUT);
        return digits == null ? 0 : Long.parseLong(digits.utf8());
    }

    /** Returns how far the stored access time may lag, which spares most requests a write. */
    long accessInterval() {
        return accessInterval(timeout());
    }

    private static long accessInterval(long timeout) {
        return timeout <= 0 ? MAX_ACCESS_INTERVAL : Math.min(timeout / 10, MAX_ACCESS_INTERVAL);
    }

    long expiry() {
        return expiry(accessed, timeout());
    }

    /** Allows for the lag of the access time, so that no session expires early. */
    static long expiry(long accessed, long timeout) {
        return accessed + (timeout <= 0 ? MAX_TIMEOUT : Math.min(timeout, MAX_TIMEOUT)) + accessInterval(timeout);
    }

    /** Applies a request's changes, in which null removes a field. Each supersedes the value that it replaces. */
    StoredSession with(String newId, long accessedAt, Map<String, @Nullable Bytes> changes, long now) {
        SortedMap<String, Field> next = new TreeMap<>(fields);
        next.values().removeIf(field -> field.value == null && now - field.timestamp > TOMBSTONE_LIFETIME);
        changes.forEach((name, value) -> {
            Field before = fields.get(name);
            next.put(name, new Field(before == null ? now : Math.max(now, before.timestamp + 1), value));
        });
        return new StoredSession(newId, created, Math.max(accessed, accessedAt), next);
    }

    /** Drops the attributes that a later version of this session no longer has. */
    StoredSession withoutRemovedIn(StoredSession successor) {
        SortedMap<String, Field> next = new TreeMap<>(fields);
        next.keySet().removeIf(name -> successor.get(name) == null);
        return new StoredSession(id, created, accessed, next);
    }

    StoredSession merge(StoredSession other) {
        SortedMap<String, Field> next = new TreeMap<>(fields);
        other.fields.forEach((name, field) -> next.merge(name, field, Field::merge));
        return new StoredSession(id, Math.min(created, other.created), Math.max(accessed, other.accessed), next);
    }

    /** Returns the approximate length of the encoding. */
    long size() {
        long size = 64;
        for (Map.Entry<String, Field> field : fields.entrySet()) {
            Bytes value = field.getValue().value;
            size += 16 + field.getKey().length() + (value == null ? 0 : value.length());
        }
        return size;
    }

    @Override
    public String toString() {
        return "StoredSession" + fields.keySet(); // the id is a credential
    }
}
