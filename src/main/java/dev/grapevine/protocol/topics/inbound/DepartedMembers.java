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
import java.util.function.Predicate;

/**
 * Who left lately. Beyond a full mesh neighbours hand on what such members said, though nothing of it may have come here before.
 * Where subscribers were told that a publisher may have said more, they are told so again behind what still comes of it.
 */
public final class DepartedMembers {

    /** Whether subscribers were told that it may have said more, by member. Who left first is forgotten first. */
    private final Map<Origin, Boolean> members = new LinkedHashMap<>();

    /** The sequences behind what came since that was told, by publisher and stream. */
    private final Map<Origin, Map<String, Long>> late = new LinkedHashMap<>();

    private final Topology topology;
    private final Predicate<Origin> isPresent;

    private long nothingLateAt;

    /**
     * Nobody has left.
     *
     * @param isPresent whether a member is one of the cluster: whoever left may be back
     */
    DepartedMembers(Topology topology, Predicate<Origin> isPresent) {
        this.topology = topology;
        this.isPresent = isPresent;
    }

    boolean contains(Origin member) {
        return members.containsKey(member) && !isPresent.test(member);
    }

    void add(Origin member) {
        members.putIfAbsent(member, false); // who was found dead may turn out to have left in order, unheard by most
        if (members.size() > Limits.GONE_SOURCES) {
            remove(members.keySet().iterator().next());
        }
    }

    /** It is back, or nothing of it is to be believed any more. */
    void remove(Origin member) {
        members.remove(member);
        late.remove(member);
    }

    /** Subscribers are told that a publisher may have said more. */
    public void unheard(Origin publisher) {
        members.replace(publisher, true);
    }

    /** Whether a member is gone of which subscribers were told that. */
    public boolean isUnheard(Origin publisher) {
        return members.getOrDefault(publisher, false) && !isPresent.test(publisher);
    }

    /** Where what subscribers are given goes. */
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

    /** What is to be told again. What comes within a moment is told of together, and not at all if its publisher is back by then. */
    public List<Effect.Unheard> tick(long now) {
        late.keySet().removeIf(isPresent);
        if (late.isEmpty() || now - nothingLateAt < Limits.LATE_NANOS) {
            nothingLateAt = late.isEmpty() ? now : nothingLateAt;
            return List.of();
        }
        List<Effect.Unheard> again = late.entrySet().stream()
                .map(entry -> new Effect.Unheard(entry.getKey(), entry.getValue(), false))
                .toList();
        late.clear();
        return again;
    }
}
