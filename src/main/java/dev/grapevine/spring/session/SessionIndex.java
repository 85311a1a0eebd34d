package dev.grapevine.spring.session;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The heap that sessions take, the order in which anonymous ones are evicted, and each principal's keys. Thread-safe. */
final class SessionIndex {

    private record Entry(String key, long weight, long accessed, boolean isAnonymous, List<String> principals) {}

    private record Login(String principal, long accessed, String key) {}

    private final Map<String, Entry> entries = new HashMap<>();
    private final NavigableSet<Entry> anonymous =
            new TreeSet<>(Comparator.comparingLong(Entry::accessed).thenComparing(Entry::key));
    private final NavigableSet<Login> logins = new TreeSet<>(Comparator.comparing(Login::principal)
            .thenComparingLong(Login::accessed)
            .thenComparing(Login::key));
    private long bytes;
    private long anonymousBytes;

    /** Reads the key under this index's lock, so that an older value never replaces a newer one. */
    synchronized void refresh(String key, Function<String, @Nullable SessionFamily> reader) {
        remove(key);
        SessionFamily family = reader.apply(key);
        if (family == null) {
            return;
        }
        Entry entry = new Entry(key, family.weight(), family.accessed(), family.isAnonymous(), family.principals());
        entries.put(key, entry);
        bytes += entry.weight;
        entry.principals.forEach(principal -> logins.add(new Login(principal, entry.accessed, key)));
        if (entry.isAnonymous) {
            anonymous.add(entry);
            anonymousBytes += entry.weight;
        }
    }

    private void remove(String key) {
        Entry entry = entries.remove(key);
        if (entry != null) {
            bytes -= entry.weight;
            entry.principals.forEach(principal -> logins.remove(new Login(principal, entry.accessed, key)));
            anonymousBytes -= anonymous.remove(entry) ? entry.weight : 0;
        }
    }

    /** Removes and returns the keys of the least recently used anonymous sessions, until the rest is within a limit. */
    synchronized List<String> shrinkTo(long limit) {
        List<String> keys = new ArrayList<>();
        while (bytes > limit && !anonymous.isEmpty()) {
            String key = anonymous.first().key;
            keys.add(key);
            remove(key);
        }
        return keys;
    }

    synchronized List<String> keysOf(String principal) {
        return loginsOf(principal).stream().map(Login::key).toList();
    }

    /** Returns whether the principal's latest stored access is to a session under another key. */
    synchronized boolean hasLaterLogin(String principal, String key) {
        SortedSet<Login> own = loginsOf(principal);
        return !own.isEmpty() && !own.last().key.equals(key);
    }

    private SortedSet<Login> loginsOf(String principal) {
        return logins.subSet(new Login(principal, Long.MIN_VALUE, ""), new Login(principal + '\0', Long.MIN_VALUE, ""));
    }

    synchronized long bytes() {
        return bytes;
    }

    /** Returns the bytes that no eviction can free. */
    synchronized long loginBytes() {
        return bytes - anonymousBytes;
    }

    synchronized void clear() {
        List.copyOf(entries.keySet()).forEach(this::remove);
    }
}
