package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.OverlayFrame;
import dev.grapevine.protocol.frame.OverlayFrame.Shuffle;
import dev.grapevine.protocol.frame.OverlayFrame.ShuffleReply;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges samples of the passive view with a node a few hops away (HyParView's shuffle, DSN 2007, section 4.4), which
 * keeps the views random and purges departed members. There are two differences from the paper: a walk never visits a
 * node twice, and the reply retraces the walk instead of using its own connection, which would cost a handshake per
 * shuffle. A node that cannot forward a reply drops it.
 *
 * <p>A reply is accepted only while one is pending, and only from the neighbour through which the shuffle was sent.
 * Sampled members that are not present locally are skipped, and reported once per frame.
 */
final class Shuffler {

    private final Origin self;
    private final ViewSettings settings;
    private final ViewContext context;
    private final ActiveView active;
    private final PassiveView passive;

    /** The neighbour from which the reply to the last shuffle is pending, or null. */
    private @Nullable Origin awaited;

    private List<Origin> named = List.of();

    Shuffler(Origin self, ViewSettings settings, ViewContext context, ActiveView active, PassiveView passive) {
        this.self = self;
        this.settings = settings;
        this.context = context;
        this.active = active;
        this.passive = passive;
    }

    /** Starts a walk through a random neighbour, abandoning any pending reply. */
    void begin(Effects out) {
        awaited = active.randomBut(List.of());
        if (awaited == null) {
            return;
        }
        List<Origin> sample = new ArrayList<>();
        sample.add(self);
        sample.addAll(active.sample(settings.shuffleActive(), awaited));
        sample.addAll(passive.sample(settings.shufflePassive()));
        named = sample;
        send(awaited, new Shuffle(List.of(self), settings.activeWalk() - 1, sample), out);
    }

    void receive(Origin from, Shuffle shuffle, Effects out) {
        List<Origin> path = shuffle.path();
        int steps = shuffle.steps();
        if (steps < 0 || path.size() > OverlayFrame.MAX_STEPS - steps || isOversized(shuffle.sample())) {
            reject(RejectReason.INVALID_RANGE, from, "invalid walk length or sample size in a shuffle", out);
        } else if (path.isEmpty() || !path.get(path.size() - 1).equals(from) || path.contains(self)) {
            reject(RejectReason.FORGED_ORIGIN, from, "invalid shuffle path", out);
        } else {
            Origin next = steps == 0 ? null : active.randomBut(path);
            if (next == null) {
                exchange(from, shuffle, out);
            } else {
                List<Origin> longer = new ArrayList<>(path);
                longer.add(self);
                send(next, new Shuffle(longer, steps - 1, shuffle.sample()), out);
            }
        }
    }

    /** Ends a walk by replying with a local sample and merging the received one. */
    private void exchange(Origin from, Shuffle shuffle, Effects out) {
        List<Origin> given = passive.sample(shuffle.sample().size());
        List<Origin> way = shuffle.path().subList(0, shuffle.path().size() - 1);
        send(from, new ShuffleReply(List.copyOf(way), given), out);
        take(from, shuffle.sample(), given, out);
    }

    void receive(Origin from, ShuffleReply reply, Effects out) {
        List<Origin> path = reply.path();
        if (path.size() >= OverlayFrame.MAX_STEPS || isOversized(reply.sample())) {
            reject(RejectReason.INVALID_RANGE, from, "oversized path or sample in a shuffle reply", out);
        } else if (!path.isEmpty()) {
            Origin next = path.get(path.size() - 1);
            if (context.isOpen(next)) {
                send(next, new ShuffleReply(List.copyOf(path.subList(0, path.size() - 1)), reply.sample()), out);
            }
        } else if (!from.equals(awaited)) {
            reject(RejectReason.FORGED_ORIGIN, from, "unsolicited shuffle reply", out);
        } else {
            awaited = null;
            take(from, reply.sample(), named, out);
        }
    }

    private void take(Origin from, List<Origin> sample, List<Origin> given, Effects out) {
        List<Origin> expendable = new ArrayList<>(given);
        int unknown = 0;
        for (Origin member : sample) {
            if (member.equals(self)) {
                continue;
            }
            if (context.addressOf(member) == null) {
                unknown++;
            } else {
                passive.add(member, expendable);
            }
        }
        if (unknown > 0) {
            reject(RejectReason.UNKNOWN_MEMBER, from, unknown + " unknown members in a shuffle", out);
        }
    }

    private static boolean isOversized(List<Origin> sample) {
        return sample.size() > OverlayFrame.MAX_SAMPLE;
    }

    private static void reject(RejectReason reason, Origin from, String detail, Effects out) {
        out.add(new Effect.Rejected(reason, from, detail));
    }

    private static void send(Origin peer, OverlayFrame frame, Effects out) {
        out.add(new Effect.Send(peer, Lane.CONTROL, frame));
    }
}
