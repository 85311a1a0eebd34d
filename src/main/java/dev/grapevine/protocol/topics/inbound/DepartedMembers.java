package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks recently departed members. In partial-view mode neighbours may forward their messages even if none arrived
 * here before. If possible tail loss was reported for such a publisher, it is reported again after its late messages.
 */
public final class DepartedMembers {

    /** Whether possible tail loss was reported, by member. The earliest departure is evicted first. */
    private final Map<Origin, Boolean> members = new LinkedHashMap<>();

    /** The next sequence after the messages that arrived since that report, by publisher and stream. */
    private final Map<Origin, Map<String, Long>> late = new LinkedHashMap<>();

    private final Topology topology;

    private long nothingLateAt;

    /**
     * Creates an empty set.
     *
     */
    DepartedMembers(Topology topology) {
        this.topology = topology;
    }

    boolean contains(Origin member) {
        return members.containsKey(member) && !topology.isPresent(member);
    }

    void add(Origin member) {
        // A member declared dead may turn out to have left gracefully, unnoticed by most.
        members.putIfAbsent(member, false);
        if (members.size() > topology.maxDeparted(Limits.GONE_SOURCES)) {
            remove(members.keySet().iterator().next());
        }
    }

    /** Removes a member that has returned, or whose messages are not to be accepted any more. */
    void remove(Origin member) {
        members.remove(member);
        late.remove(member);
    }

    /** Records that possible tail loss was reported for a publisher. */
    public void unheard(Origin publisher) {
        members.replace(publisher, true);
    }

    /** Returns whether a publisher is gone and possible tail loss was reported for it. */
    public boolean isUnheard(Origin publisher) {
        return members.getOrDefault(publisher, false) && !topology.isPresent(publisher);
    }

    /** Wraps a sink to record the late messages of departed publishers. */
    public Effects watch(Effects out) {
        // Some members may still forward messages after this one has returned to a full mesh.
        if (!topology.wasEverPartial() || members.isEmpty()) {
            return out;
        }
        return effect -> {
            out.add(effect);
            if (effect instanceof Effect.Deliver messages) {
                long next = messages.first() + messages.payloads().size();
                recordLate(messages.origin(), messages.topic(), next);
            } else if (effect instanceof Effect.Gap gap) {
                recordLate(gap.origin(), gap.topic(), gap.to() + 1);
            }
        };
    }

    private void recordLate(Origin publisher, String stream, long next) {
        if (members.getOrDefault(publisher, false)) {
            late.computeIfAbsent(publisher, key -> new TreeMap<>()).put(stream, next);
        }
    }

    /**
     * Returns the reports to repeat. Late messages are batched briefly, and not reported if their publisher returns.
     */
    public List<Effect.TailLoss> tick(long now) {
        late.keySet().removeIf(topology::isPresent);
        if (late.isEmpty() || now - nothingLateAt < Limits.LATE_NANOS) {
            nothingLateAt = late.isEmpty() ? now : nothingLateAt;
            return List.of();
        }
        List<Effect.TailLoss> again = late.entrySet().stream()
                .map(entry -> new Effect.TailLoss(entry.getKey(), entry.getValue(), false))
                .toList();
        late.clear();
        return again;
    }
}
