package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the start positions of the streams that become idle while a member counts as dead. Idle streams appear in no
 * digest, so a member that was only partitioned would not learn of their messages.
 */
final class MissedStreams {

    /** Across all members. Beyond it, those that have been dead the longest are dropped. */
    private static final int MAX_POSITIONS = 4 * Limits.IDLE_STREAMS;

    private static final long MAX_ABSENCE_NANOS = 3_600_000_000_000L;

    /** After this time a reader may have forgotten a stream, and would fetch it again from its old start. */
    private static final long RETURN_NANOS = 2 * Limits.UNUSED_NANOS;

    private record Absence(Map<String, Long> starts, long expiresAt) {}

    private final Map<Origin, Absence> absences = new LinkedHashMap<>();

    void died(Origin member, int maxMembers, long now) {
        absences.put(member, new Absence(new LinkedHashMap<>(starts(member)), now + MAX_ABSENCE_NANOS));
        BoundedMaps.evictEldest(absences.keySet(), maxMembers);
    }

    void linkUp(Origin member, long now) {
        absences.keySet().removeIf(dead -> dead.id().equals(member.id()) && !dead.equals(member)); // restarted
        absences.computeIfPresent(member, (same, absence) -> new Absence(absence.starts, now + RETURN_NANOS));
    }

    /** Records a stream's start before it moves; {@code removed} returns null for a member that is back. */
    void record(LocalStream stream, Function<Origin, @Nullable StreamStarts> removed) {
        absences.forEach((member, absence) -> {
            StreamStarts starts = removed.apply(member);
            if (starts != null && absence.starts.size() < Limits.IDLE_STREAMS) {
                absence.starts.putIfAbsent(stream.topic(), starts.of(stream));
            }
        });
    }

    /** Records a start that had moved before a member was first linked. */
    void add(Origin member, String topic, long start, long now) {
        absences.computeIfAbsent(member, met -> new Absence(new LinkedHashMap<>(), now + RETURN_NANOS))
                .starts
                .put(topic, start);
    }

    /** Returns the recorded positions of a member, by stream name. */
    Map<String, Long> starts(Origin member) {
        Absence absence = absences.get(member);
        return absence == null ? Map.of() : absence.starts;
    }

    void expire(long now) {
        int positions = absences.values().stream()
                .mapToInt(absence -> absence.starts.size())
                .sum();
        for (Iterator<Absence> all = absences.values().iterator(); all.hasNext(); ) {
            Absence absence = all.next();
            if (positions > MAX_POSITIONS || now - absence.expiresAt >= 0) {
                positions -= absence.starts.size();
                all.remove();
            }
        }
    }
}
