package dev.grapevine.spring.web;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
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
    private static final int MAX_LINEAGE = 64;

    /**
     * A message or a gap.
     *
     * @param sequence the last sequence number that the entry covers
     * @param value null for a gap, and for a message whose key had no reader, which is decoded again if it gets one
     */
    record Entry<T>(
            Stream stream,
            long sequence,
            boolean isGap,
            @Nullable T value,
            @Nullable Bytes payload,
            long arrival) {

        int weight() {
            return ENTRY_OVERHEAD + (payload == null ? 0 : payload.length());
        }
    }

    /**
     * What is known of a message.
     *
     * @param value null if the message is missing, or the codec or key function of this instance fails on it
     * @param payload see {@link Payloads}; null if the message is missing
     * @param key null unless the topic is keyed
     */
    record Content<T>(
            @Nullable T value,
            @Nullable Bytes payload,
            @Nullable String key) {

        static <T> Content<T> gap(@Nullable Bytes payload) {
            return new Content<>(null, payload, null);
        }
    }

    /**
     * The instances that have followed the topic for this buffer, one after another without a break.
     *
     * @param members their fingerprints, ending with this instance
     * @param since when the first began
     */
    record Lineage(List<Integer> members, long since) {}

    /** The messages of one publisher and priority. */
    static final class Stream {
        final Origin publisher;
        final Priority priority;
        final long key;
        /** The last sequence number that was received or given up. */
        long head;
        /** The last sequence number of those that precede the buffered ones. */
        long evicted;
        /** The last sequence number of those that were never in this buffer, so that their keys are unknown. */
        long unseen;
        /** For a causal topic, when the publisher of the unseen messages became a member. */
        long memberSince = Long.MAX_VALUE;

        long departedAt;
        long lostAt;
        final IndexQueue entries = new IndexQueue();

        Stream(Origin publisher, Priority priority) {
            this.publisher = publisher;
            this.priority = priority;
            this.key = Cursor.key(publisher, priority);
        }
    }

    private final long retention;
    private final Map<Long, Stream> streams = new LinkedHashMap<>();
    private final List<@Nullable Entry<T>> entries = new ArrayList<>();
    private final KeyIndex keys = new KeyIndex();
    private Lineage lineage;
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

    ReplayBuffer(long retention, Lineage lineage, MemberHistory members) {
        this.lineage = lineage;
        this.retention = retention;
        this.members = members;
    }

    Lineage lineage() {
        return lineage;
    }

    KeyIndex keys() {
        return keys;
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

    void raiseHorizon(long time) {
        horizon = Math.max(horizon, time);
    }

    /** Returns a number that changes with all that concerns every reader: gaps, and the state of any stream. */
    long version() {
        return version;
    }

    long bytes() {
        return bytes + keys.bytes();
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

    /** Returns the index of a stream's first entry after a sequence number, or the end. */
    long indexAfter(Stream stream, long sequence) {
        return Math.min(end(), stream.entries.first(index -> get(index).sequence() > sequence));
    }

    /** Returns a stream's last sequence number before an index. */
    long sequenceBefore(Stream stream, long index) {
        long last = stream.entries.lastBefore(index);
        return last < 0 ? stream.evicted : get(last).sequence();
    }

    void start(ReplayStart start, long now) {
        begin(stream(start.publisher(), start.priority(), now), start.first() - 1, now);
    }

    private void begin(Stream stream, long unseen, long now) {
        if (stream.head == 0 && unseen > 0) {
            stream.head = unseen;
            stream.evicted = unseen;
            stream.unseen = unseen;
            version++;
        }
        appendGap(stream, unseen, now);
    }

    /** Adds a message, and a gap for any that it skips. */
    void add(Origin publisher, Priority priority, long sequence, Content<T> content, long now) {
        Stream stream = stream(publisher, priority, now);
        if (content.payload() != null) {
            if (stream.head == 0 && sequence > 1) { // a causal topic, which has no replay
                stream.memberSince = members.joinedAt(publisher, now);
            }
            begin(stream, sequence - 1, now);
        }
        append(stream, sequence, content, now);
        if (stream.departedAt != 0) { // a member publishes until it stops, which is after it has left
            returned(stream, now);
            stream.departedAt = members.contains(stream.publisher) ? 0 : now;
        }
    }

    void add(Gap<?> gap, long now) {
        Stream stream = stream(gap.publisher(), gap.priority(), now);
        if (gap.isOpenEnded()) {
            lose(stream, now);
        } else {
            appendGap(stream, gap.to(), now);
        }
    }

    private Stream stream(Origin publisher, Priority priority, long now) {
        long key = Cursor.key(publisher, priority);
        Stream known = streams.get(key);
        if (known != null) {
            return known;
        }
        Stream returned = forgotten.get(key);
        if (returned != null) {
            restore(returned);
            return returned;
        }
        Stream stream = new Stream(publisher, priority);
        stream.departedAt = members.contains(publisher) ? 0 : now;
        streams.put(key, stream);
        version++;
        return stream;
    }

    private void appendGap(Stream stream, long sequence, long now) {
        if (sequence > stream.head) {
            append(stream, sequence, Content.gap(null), now);
        }
    }

    private void append(Stream stream, long sequence, Content<T> content, long now) {
        if (sequence <= stream.head) {
            return;
        }
        T value = content.value();
        if (value == null) {
            keys.addGap(end());
            version++;
        } else if (content.key() != null && !keys.add(content.key(), end())) {
            value = null;
        }
        Entry<T> entry = new Entry<>(stream, sequence, content.value() == null, value, content.payload(), now);
        stream.head = sequence;
        stream.entries.add(end());
        entries.add(entry);
        bytes += entry.weight();
    }

    /** Records a crash that the subscription has not reported. The first message of a stream may have been in flight. */
    void crashed(Origin member, long now) {
        if (!members.contains(member)
                && streams.values().stream()
                        .noneMatch(stream -> stream.publisher.equals(member) && stream.lostAt != 0)) {
            lose(stream(member, Priority.NORMAL, now), now);
        }
    }

    /** Returns the entries after the given sequence numbers, which are by the key of a stream. */
    BufferCopy copy(Map<Long, Long> known) {
        BufferCopy copy = new BufferCopy(lineage, horizon, new ArrayList<>(), new ArrayList<>());
        Map<Stream, Integer> positions = new HashMap<>();
        long from = end();
        for (Stream stream : streams.values()) {
            positions.put(stream, positions.size());
            copy.streams()
                    .add(new BufferCopy.Stream(
                            stream.publisher, stream.priority, stream.evicted, stream.departedAt, stream.lostAt));
            from = Math.min(from, indexAfter(stream, known.getOrDefault(stream.key, 0L)));
        }
        for (long index = from; index < end(); index++) {
            Entry<T> entry = get(index);
            if (entry.sequence() > known.getOrDefault(entry.stream().key, 0L)) {
                int position = Objects.requireNonNull(positions.get(entry.stream()));
                copy.items().add(new BufferCopy.Item(position, entry.sequence(), entry.arrival(), entry.payload()));
            }
        }
        return copy;
    }

    /** Continues the buffer of another instance, whose streams and entries follow. */
    void inherit(Lineage predecessors, long theirHorizon) {
        List<Integer> all = new ArrayList<>(predecessors.members());
        all.addAll(lineage.members());
        lineage = new Lineage(
                List.copyOf(all.subList(Math.max(0, all.size() - MAX_LINEAGE), all.size())), predecessors.since());
        raiseHorizon(theirHorizon);
    }

    /** Returns whether a copy may add to a stream that the subscription no longer can, and that is not about to be forgotten. */
    boolean hasJustDeparted(BufferCopy.Stream state, long now) {
        return !members.contains(state.publisher())
                && (state.departedAt() == 0 || state.departedAt() > now - retention / 2);
    }

    /** Applies what another instance knows of a departure. The stream's entries precede this. */
    void inheritDeparture(BufferCopy.Stream state, long now) {
        Stream stream = stream(state.publisher(), state.priority(), now);
        if (!members.contains(stream.publisher)) {
            stream.departedAt = state.departedAt() != 0 ? state.departedAt() : now;
            if (stream.lostAt == 0 && state.lostAt() != 0) {
                stream.lostAt = state.lostAt();
                version++;
            }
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
            } else if (!isMember && stream.departedAt <= now - retention * 3 / 2 && stream.entries.isEmpty()) {
                // This late, the horizon excludes only the cursors that are older than the retention.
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
            BoundedMaps.put(forgotten, stream.key, stream, MAX_FORGOTTEN);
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
        while (bytes() > maxBytes && get(first).arrival() < before) {
            evict();
        }
    }

    private void evict() {
        Entry<T> oldest = get(first);
        oldest.stream().evicted = oldest.sequence();
        oldest.stream().entries.remove();
        keys.evict(first);
        bytes -= oldest.weight();
        entries.set((int) (first++ - offset), null);
        if (first - offset > entries.size() / 2) {
            entries.subList(0, (int) (first - offset)).clear();
            offset = first;
        }
    }
}
