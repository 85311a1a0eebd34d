package dev.grapevine.spring.web;

import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The recent messages of one topic in order of arrival, and the state of each publisher's stream. All clients of an
 * instance share it. Times are in milliseconds, and 0 means never. Not thread-safe.
 */
final class ReplayBuffer<T> {

    /** An estimate of the memory that an entry takes besides its value's encoded size. */
    static final int ENTRY_OVERHEAD = 128;

    /** How long a loss outlives a view that lists the publisher, since views and gaps arrive on different threads. */
    private static final long VIEW_LAG = 10_000;

    private static final int MAX_FORGOTTEN = 256;

    /**
     * A message, or a gap if there is no value.
     *
     * @param sequence the last sequence number that the entry covers
     * @param previous the index of the stream's preceding entry, or -1
     */
    record Entry<T>(Stream stream, long sequence, @Nullable T value, long previous, long arrival, int weight) {}

    /** The instance that holds a buffer, and the time since which it serves clients. */
    record Owner(Origin member, long since) {}

    /** The messages of one publisher and priority. */
    static final class Stream {
        final Origin publisher;
        final long key;
        /** The last sequence number that was received or given up. */
        long head;
        /** The last sequence number of those that precede the buffered ones. */
        long evicted;
        /** The last sequence number that was published before this instance followed the stream. */
        long history;
        /** When the publisher of that history became a member. */
        long memberSince;

        long departedAt;
        long lostAt;
        long lastIndex = -1;

        Stream(Origin publisher, long key) {
            this.publisher = publisher;
            this.key = key;
        }
    }

    private final long retention;
    private final Map<Long, Stream> streams = new LinkedHashMap<>();
    private final List<@Nullable Entry<T>> entries = new ArrayList<>();
    private final Owner owner;
    /** Lost streams whose retention has ended, in case their publisher was only partitioned. */
    private final Map<Long, Stream> forgotten = new LinkedHashMap<>();
    /** Volatile, because clients read it without the lock. */
    private volatile MemberHistory members;
    /** The index of the first slot of {@link #entries}. Slots before {@link #first} are empty. */
    private long offset;

    private long first;
    private long bytes;
    private long horizon;
    private long version;
    /** When a lost publisher last returned, which shows that it was partitioned and had not crashed. */
    private long healedAt;

    /**
     * Creates an empty buffer.
     *
     * @param horizon see {@link #horizon()}
     *
     */
    ReplayBuffer(long retention, Owner owner, long horizon, MemberHistory members) {
        this.owner = owner;
        this.retention = retention;
        this.horizon = horizon;
        this.members = members;
    }

    Owner owner() {
        return owner;
    }

    MemberHistory members() {
        return members;
    }

    long retention() {
        return retention;
    }

    /** Returns the time before which a publisher may have departed that this buffer does not know. */
    long horizon() {
        return horizon;
    }

    /** Returns a number that changes with the state of any stream, apart from appends and evictions. */
    long version() {
        return version;
    }

    long bytes() {
        return bytes;
    }

    long first() {
        return first;
    }

    long end() {
        return offset + entries.size();
    }

    Entry<T> get(long index) {
        return Objects.requireNonNull(entries.get((int) (index - offset)));
    }

    Collection<Stream> streams() {
        return streams.values();
    }

    boolean knows(long key) {
        return streams.containsKey(key);
    }

    void start(ReplayStart start, long now) {
        Stream stream = stream(start.publisher(), start.priority(), now);
        stream.history = Math.max(stream.history, start.live() - 1);
        stream.memberSince = members.joinedAt(start.publisher(), now);
        if (stream.head == 0) {
            stream.head = start.first() - 1;
            stream.evicted = stream.head;
        }
        version++;
    }

    void add(Message<T> message, int size, long now) {
        Stream stream = stream(message.publisher(), message.priority(), now);
        long sequence = message.sequence();
        if (stream.head == 0 && sequence > 1) { // a causal topic, which has no replay
            start(new ReplayStart(message.publisher(), message.priority(), sequence, sequence), now);
        }
        append(stream, sequence - 1, null, 0, now);
        append(stream, sequence, message.value(), size, now);
        if (stream.departedAt != 0) { // a member publishes until it stops, which is after it has left
            returned(stream, now);
            stream.departedAt = members.contains(stream.publisher) ? 0 : now;
        }
    }

    void add(Gap<T> gap, long now) {
        Stream stream = stream(gap.publisher(), gap.priority(), now);
        if (gap.isOpenEnded()) {
            lose(stream, now);
        } else {
            append(stream, gap.to(), null, 0, now);
        }
    }

    private Stream stream(Origin publisher, Priority priority, long now) {
        long key = Cursor.key(publisher, priority);
        Stream returned = forgotten.get(key);
        if (returned != null) {
            restore(returned);
        }
        return streams.computeIfAbsent(key, absent -> {
            Stream stream = new Stream(publisher, key);
            stream.departedAt = members.contains(publisher) ? 0 : now;
            version++;
            return stream;
        });
    }

    private void append(Stream stream, long sequence, @Nullable T value, int size, long now) {
        if (sequence > stream.head) {
            Entry<T> entry = new Entry<>(stream, sequence, value, stream.lastIndex, now, size + ENTRY_OVERHEAD);
            stream.head = sequence;
            stream.lastIndex = end();
            entries.add(entry);
            bytes += entry.weight();
        }
    }

    /** Applies the current view, and drops the messages and departed publishers whose retention has ended. */
    void update(MemberHistory view, long now) {
        members = view;
        for (Stream stream : List.copyOf(forgotten.values())) {
            if (view.contains(stream.publisher)) {
                restore(stream);
            }
        }
        while (first < end() && get(first).arrival() <= now - retention) {
            evict();
        }
        for (Iterator<Stream> all = streams.values().iterator(); all.hasNext(); ) {
            Stream stream = all.next();
            boolean isMember = view.contains(stream.publisher);
            if (isMember && stream.departedAt != 0 && (stream.lostAt == 0 || stream.lostAt <= now - VIEW_LAG)) {
                returned(stream, now);
            } else if (!isMember && stream.lostAt != 0 && stream.lostAt < healedAt && healedAt <= now - VIEW_LAG) {
                lose(stream, now); // it may have published behind the partition long after the first reset
            } else if (!isMember && stream.departedAt == 0) {
                stream.departedAt = now;
                version++;
            } else if (!isMember && stream.departedAt <= now - retention && stream.lastIndex < first) {
                horizon = Math.max(horizon, stream.departedAt + retention / 2);
                all.remove();
                remember(stream);
                version++;
            }
        }
    }

    private void lose(Stream stream, long now) {
        stream.lostAt = now;
        stream.departedAt = now;
        version++;
    }

    private void returned(Stream stream, long now) {
        if (stream.lostAt != 0) {
            healedAt = now;
        }
        stream.departedAt = 0;
        stream.lostAt = 0;
        version++;
    }

    private void remember(Stream stream) {
        if (stream.lostAt != 0 && stream.head > 0) {
            forgotten.put(stream.key, stream);
        }
        if (forgotten.size() > MAX_FORGOTTEN) {
            forgotten.remove(forgotten.keySet().iterator().next());
        }
    }

    /** Cursors have dropped the stream. They must name it again, or another instance would repeat its messages. */
    private void restore(Stream stream) {
        forgotten.remove(stream.key);
        stream.departedAt = 0;
        stream.lostAt = 0;
        streams.put(stream.key, stream);
        version++;
    }

    /** Evicts the oldest entries that arrived before a time, until at most the given size remains. */
    void trim(long maxBytes, long before) {
        while (bytes > maxBytes && get(first).arrival() < before) {
            evict();
        }
    }

    private void evict() {
        Entry<T> oldest = get(first);
        oldest.stream().evicted = oldest.sequence();
        bytes -= oldest.weight();
        entries.set((int) (first++ - offset), null);
        if (first - offset > entries.size() / 2) {
            entries.subList(0, (int) (first - offset)).clear();
            offset = first;
        }
    }
}
