package dev.grapevine.spring.web;

import dev.grapevine.spring.web.Cursor.Position;
import dev.grapevine.spring.web.ReplayBuffer.Entry;
import dev.grapevine.spring.web.ReplayBuffer.Stream;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One client's pass over a {@link ReplayBuffer}. It decides which messages the client is owed, and when some may be
 * missing. It holds no messages. Not thread-safe.
 *
 * <p>Sequence numbers decide for every publisher that both the cursor and the buffer know. Both forget departed
 * publishers in time, so the cursor's time decides for the rest, with half of the retention as a margin for clock skew.
 */
final class ReplayReader<T> {

    /** How long the buffer may take to learn of a publisher that a resumed cursor names. */
    static final long DISCOVERY_MILLIS = 5_000;

    /** Instances detect one loss within this time of each other. */
    private static final long SAME_LOSS_MILLIS = 10_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final ReplayBuffer<T> buffer;
    /** Null if the client reads all keys. */
    private final KeyIndex.@Nullable Selection keys;

    private final Cursor cursor;
    private long index;
    private long version = -1;
    /** When the client started from the present, after which it is owed no history; -1 if it resumed. */
    private long startedAt = -1;

    /** The entry that {@link #previous} returned last. */
    private long scanned;

    /** Kept until the client has caught up, since its cursor's time may precede all present members. */
    private List<Integer> witnessedBefore;

    private long discoveryDeadline = NEVER;
    private boolean wasReset;
    private @Nullable ResetReason reset;

    private ReplayReader(ReplayBuffer<T> buffer, KeyIndex.@Nullable Selection keys, Cursor cursor) {
        this.buffer = buffer;
        this.keys = keys;
        this.cursor = cursor;
        this.witnessedBefore = cursor.witnessed;
    }

    /** Starts after the newest message. */
    static <T> ReplayReader<T> fromNow(ReplayBuffer<T> buffer, KeyIndex.@Nullable Selection keys, long now) {
        ReplayReader<T> reader = new ReplayReader<>(buffer, keys, new Cursor(now));
        reader.skipToEnd(now);
        reader.scanned = reader.index;
        return reader;
    }

    /** Looks one entry further back from where a new reader started. Returns null at the oldest. */
    @Nullable Entry<T> previous() {
        scanned = keys == null ? scanned - 1 : keys.previous(scanned);
        return scanned < buffer.first() ? null : buffer.get(scanned);
    }

    /** Moves before the entry that {@link #previous} returned. */
    void rewind(Entry<T> entry) {
        index = scanned;
        cursor.at(entry.stream().key).sequence = entry.sequence() - 1;
    }

    /** Starts after the messages that a cursor covers. */
    static <T> ReplayReader<T> resume(
            ReplayBuffer<T> buffer, KeyIndex.@Nullable Selection keys, Cursor cursor, long now) {
        ReplayReader<T> reader = new ReplayReader<>(buffer, keys, cursor);
        reader.discoveryDeadline = now + DISCOVERY_MILLIS;
        ReplayBuffer.Lineage lineage = buffer.lineage();
        if (cursor.time < lineage.since() + buffer.retention() / 2
                && Collections.disjoint(cursor.witnessed, lineage.members())) {
            reader.reset(ResetReason.UNKNOWN_HISTORY);
        }
        buffer.streams().forEach(reader::skipIfForgotten);
        reader.seek(now);
        reader.releaseReset();
        return reader;
    }

    /** A departed publisher that the cursor lacks either came after the cursor, or was dropped from it. */
    private void skipIfForgotten(Stream stream) {
        if (stream.departedAt != 0 && stream.departedAt <= cursor.time && !cursor.positions.containsKey(stream.key)) {
            skip(stream);
            if (cursor.time < stream.departedAt + buffer.retention() / 2) {
                reset(ResetReason.UNKNOWN_HISTORY);
            }
        }
    }

    /** Finds the oldest entry that the client lacks. */
    private void seek(long now) {
        index = buffer.end();
        reconcile(now);
        for (Stream stream : buffer.streams()) {
            index = Math.min(index, buffer.indexAfter(stream, cursor.at(stream.key).sequence));
        }
    }

    private void skipToEnd(long now) {
        buffer.streams().forEach(this::skip);
        index = buffer.end();
        startedAt = now;
        cursor.time = Math.max(cursor.time, now);
    }

    private void skip(Stream stream) {
        Position position = cursor.at(stream.key);
        position.sequence = Math.max(position.sequence, stream.head);
        position.lostAt = stream.lostAt;
    }

    /** Compares the cursor with the state of every stream. */
    private void reconcile(long now) {
        version = buffer.version();
        boolean isEvicted = false;
        for (Stream stream : buffer.streams()) {
            Position position = cursor.at(stream.key);
            if (stream.memberSince <= startedAt) {
                position.sequence = Math.max(position.sequence, stream.unseen);
            }
            if (stream.lostAt != 0 && position.lostAt != stream.lostAt && !wasReported(position, stream)) {
                reset(ResetReason.PUBLISHER_LOST);
            }
            position.lostAt = stream.lostAt;
            position.departedAt = stream.departedAt;
            isEvicted |= position.sequence < stream.evicted;
        }
        if (isEvicted) {
            reset(ResetReason.EVICTED);
            skipToEnd(now);
        } else if (cursor.time < buffer.horizon()) {
            reset(ResetReason.UNKNOWN_HISTORY);
            cursor.time = buffer.horizon();
        }
    }

    /** Returns whether another instance has reported this very loss, rather than an earlier one. */
    private static boolean wasReported(Position position, Stream stream) {
        return position.lostAt == Cursor.REPORTED
                && position.sequence >= stream.head
                && stream.lostAt <= position.departedAt + SAME_LOSS_MILLIS;
    }

    /** Returns the next message without consuming it, or null if there is none. A reset that is due precedes it. */
    @Nullable Entry<T> peek(long now) {
        if (version != buffer.version() || index < buffer.first()) {
            if (keys != null && !keys.wasEvictedFrom(index)) {
                passOtherKeys(stream -> stream.evicted);
            }
            reconcile(now);
            index = Math.max(index, buffer.first());
        }
        while (seekOwn()) {
            Entry<T> entry = buffer.get(index);
            if (entry.sequence() > cursor.at(entry.stream().key).sequence) {
                if (!entry.isGap()) {
                    if (keys != null) { // or a key that is added on resuming would start at another point for each
                        // publisher
                        passOtherKeys(stream -> buffer.sequenceBefore(stream, index));
                    }
                    return entry;
                }
                reset(ResetReason.GAP);
            }
            advance(entry);
        }
        if (keys != null) {
            passOtherKeys(stream -> stream.head);
        }
        cursor.time = Math.max(cursor.time, now);
        witnessedBefore = List.of();
        expireUnknownStreams(now);
        return null;
    }

    /** Moves to the next entry of the client's keys, and returns whether there is one. */
    private boolean seekOwn() {
        if (keys != null) {
            index = Math.min(keys.next(index), buffer.end());
        }
        return index < buffer.end();
    }

    /** Moves the cursor past messages that are known to have other keys. */
    private void passOtherKeys(ToLongFunction<Stream> last) {
        for (Stream stream : buffer.streams()) {
            Position position = cursor.at(stream.key);
            if (position.sequence >= stream.unseen) {
                position.sequence = Math.max(position.sequence, last.applyAsLong(stream));
            }
        }
    }

    /** Consumes the entry that {@link #peek} returned. */
    void advance(Entry<T> entry) {
        Position position = cursor.at(entry.stream().key);
        position.sequence = Math.max(position.sequence, entry.sequence());
        cursor.time = Math.max(cursor.time, entry.arrival());
        index++;
    }

    private void expireUnknownStreams(long now) {
        boolean isOverdue = now >= discoveryDeadline;
        if (isOverdue) {
            discoveryDeadline = NEVER;
        }
        if (cursor.positions.size() == buffer.streams().size()) {
            return;
        }
        for (Iterator<Map.Entry<Long, Position>> all =
                        cursor.positions.entrySet().iterator();
                all.hasNext(); ) {
            Map.Entry<Long, Position> named = all.next();
            Position position = named.getValue();
            if (buffer.knows(named.getKey())) {
                continue;
            }
            if (position.departedAt == 0 && discoveryDeadline == NEVER) {
                position.departedAt = cursor.time;
                if (isOverdue && !wasReset) {
                    reset(ResetReason.UNKNOWN_HISTORY);
                }
            } else if (position.departedAt != 0 && position.departedAt <= cursor.time - buffer.retention()) {
                all.remove();
            }
        }
    }

    /** Makes a reset due. Resets with no message between them are merged. */
    void reset(ResetReason reason) {
        wasReset = true;
        if (reset == null) {
            reset = reason;
        }
    }

    /** Postpones a reset for a gap until {@link #releaseReset}. The cursor carries it, in case the client reconnects first. */
    void holdGapReset() {
        if (reset == ResetReason.GAP) {
            reset = null;
            cursor.owesReset = true;
        }
    }

    void releaseReset() {
        if (cursor.owesReset) {
            reset(ResetReason.GAP);
        }
    }

    @Nullable ResetReason takeReset() {
        ResetReason due = reset;
        reset = null;
        cursor.owesReset &= due == null;
        return due;
    }

    Cursor cursor() {
        cursor.witnessed = buffer.members().joinedBetween(cursor.time - buffer.retention(), cursor.time);
        for (Integer member : witnessedBefore) {
            if (cursor.witnessed.size() < Byte.MAX_VALUE && !cursor.witnessed.contains(member)) {
                cursor.witnessed.add(member);
            }
        }
        return cursor;
    }
}
