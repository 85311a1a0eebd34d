package dev.grapevine.protocol;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out whether peers have read a stopping member's last messages, which a paused one loses if the link closes.
 * Messages are not acknowledged, so a credit request follows the final digest on each of their lanes. A peer answers
 * once it lacks nothing.
 */
@NullMarked
final class FinalReceipts {

    private static final String NORMAL = "grapevine.receipt";
    private static final String CRITICAL = "grapevine.receipt.critical";
    private static final Set<String> STREAMS = Set.of(NORMAL, CRITICAL);
    private static final long RETRY_NANOS = 500_000_000L;

    private final Map<Origin, Long> askedAt = new HashMap<>();
    private final Map<Origin, Set<String>> outstanding = new HashMap<>();
    private final TailLossDetector digests;
    private final Effects out;

    FinalReceipts(TailLossDetector digests, Effects out) {
        this.digests = digests;
        this.out = out;
    }

    /** Asks a linked peer if that is due, and returns whether its receipt is outstanding. */
    boolean await(Origin peer, long now) {
        Long last = askedAt.get(peer);
        outstanding.computeIfAbsent(peer, first -> new HashSet<>(STREAMS));
        if (isAwaited(peer) && (last == null || now - last >= RETRY_NANOS)) {
            askedAt.put(peer, now);
            digests.finish(Set.of(peer));
            out.add(new Effect.Send(peer, Lane.DATA, new DisseminationFrame.CreditRequest(NORMAL)));
            out.add(new Effect.Send(peer, Lane.CRITICAL, new DisseminationFrame.CreditRequest(CRITICAL)));
        }
        return isAwaited(peer);
    }

    boolean isAwaited(Origin peer) {
        return !outstanding.getOrDefault(peer, Set.of()).isEmpty();
    }

    static boolean isRequest(DisseminationFrame frame) {
        return endsDataLane(frame) || endsCriticalLane(frame);
    }

    static boolean endsDataLane(DisseminationFrame frame) {
        return frame instanceof DisseminationFrame.CreditRequest request && NORMAL.equals(request.topic());
    }

    static boolean endsCriticalLane(DisseminationFrame frame) {
        return frame instanceof DisseminationFrame.CreditRequest request && CRITICAL.equals(request.topic());
    }

    void receive(Origin peer, DisseminationFrame frame) {
        if (frame instanceof DisseminationFrame.Credit credit && outstanding.containsKey(peer)) {
            outstanding.get(peer).remove(credit.topic());
        }
    }
}
