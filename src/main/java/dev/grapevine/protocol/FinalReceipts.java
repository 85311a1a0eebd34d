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
 * Messages are not acknowledged, so a credit request follows them on their lane. Older releases answer it too.
 */
@NullMarked
final class FinalReceipts {

    private static final String STREAM = "grapevine.receipt";
    private static final long RETRY_NANOS = 500_000_000L;

    private final Map<Origin, Long> askedAt = new HashMap<>();
    private final Set<Origin> received = new HashSet<>();
    private final TailLossDetector digests;
    private final Effects out;

    FinalReceipts(TailLossDetector digests, Effects out) {
        this.digests = digests;
        this.out = out;
    }

    /** Asks a linked peer if that is due, and returns whether its receipt is outstanding. */
    boolean await(Origin peer, long now) {
        Long last = askedAt.get(peer);
        if (!received.contains(peer) && (last == null || now - last >= RETRY_NANOS)) {
            askedAt.put(peer, now);
            digests.finish(Set.of(peer));
            out.add(new Effect.Send(peer, Lane.DATA, new DisseminationFrame.CreditRequest(STREAM)));
        }
        return !received.contains(peer);
    }

    void receive(Origin peer, DisseminationFrame frame) {
        if (frame instanceof DisseminationFrame.Credit credit
                && credit.topic().equals(STREAM)
                && askedAt.containsKey(peer)) {
            received.add(peer);
        }
    }
}
