package dev.grapevine.protocol.topics.backpressure;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Protects what a member publishes before it has links to its first peers. They can only fetch those messages from the
 * retained window, so until they have, the member neither leaves nor publishes enough to evict them.
 *
 * <p>Peers do not acknowledge messages. They count as caught up when they have requested nothing for a second.
 */
public final class JoinGuard {

    private static final long QUIET_NANOS = 1_000_000_000L;

    /** Bounds the wait for a seed that does not respond, or a peer that keeps requesting. */
    private static final long MAX_NANOS = 10_000_000_000L;

    private final long maxBytes;
    private final Set<String> held = new LinkedHashSet<>();

    /** Whether each of the first members has linked or terminated. Until then, its credit is unknown. */
    private final Map<Origin, Boolean> resolved = new HashMap<>();

    private long bytes;
    private boolean joined;
    private boolean ended;
    private boolean waiting;
    private boolean limiting;
    private long deadline;
    private long quietAt;

    public JoinGuard(long retainedBytes) {
        this.maxBytes = retainedBytes / 2;
    }

    public void join(long now) {
        joined = true;
        deadline = now + MAX_NANOS;
        quietAt = now;
    }

    public void published(List<Bytes> payloads, long now) {
        if (!joined && bytes == 0) {
            deadline = now + MAX_NANOS; // the caller may be the one that joins next
        }
        if (!ended) {
            bytes += Demand.cost(payloads);
        }
    }

    /** Records a link to one of the first peers, which learns of the messages published so far. */
    public void linkUp(long now) {
        if (bytes > 0) {
            quietAt = now + QUIET_NANOS;
        }
    }

    /** Records one of the first members, which may be paused or reachable only through a relay. */
    public void expect(Origin member) {
        if (!ended) {
            resolved.putIfAbsent(member, false);
        }
    }

    /** Records that a member has linked or terminated, and returns whether it was expected. */
    public boolean resolve(Origin member) {
        return !ended && Boolean.FALSE.equals(resolved.put(member, true));
    }

    /** Extends the wait while a peer requests messages, or is being served. */
    public void repairing(long now) {
        if (quietAt - now > 0) {
            quietAt = now + QUIET_NANOS;
        }
    }

    /** Re-evaluates after a step; {@code seeking} returns whether first peers may still be found. */
    public void update(BooleanSupplier seeking, boolean isMesh, long now, Effects out) {
        if (ended) {
            return;
        }
        boolean late = now - deadline >= 0;
        ended = joined && late;
        waiting = !late && bytes > 0 && (!joined || quietAt - now > 0 || seeking.getAsBoolean());
        limiting = waiting || (!late && isMesh && bytes >= maxBytes && resolved.containsValue(false));
        if (ended) {
            resolved.clear();
        }
        if (!limiting) {
            held.forEach(stream -> out.add(new Effect.CreditAvailable(stream)));
            held.clear();
        }
    }

    public boolean isWaiting() {
        return waiting;
    }

    /** Returns whether publishers of a stream must wait, and if so notifies them later. Critical streams never wait. */
    public boolean parkIfFull(String stream) {
        if (!limiting || bytes < maxBytes || StreamName.isCritical(stream)) {
            return false;
        }
        held.add(stream);
        return true;
    }
}
