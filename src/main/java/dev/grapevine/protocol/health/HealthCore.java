package dev.grapevine.protocol.health;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * How healthy this member is, concluded from what the other cores tell: the score of its failure detector, whether it
 * sees anybody, who comes and goes, and which maps differ from a peer's. It decides nothing; {@link
 * Effect.HealthChanged} tells of every change.
 *
 * <p>A pure, single-threaded state machine. A member that is suspected or dead more than {@value FlapHistory#MAX_FAILURES} times within
 * five minutes flaps, whatever life of it that was, so that an instance that crashes over and over is seen; so does one
 * whose link is lost as often, unless this side closed it. Who leaves is forgotten. Bounded: {@value #MAX_WATCHED}
 * members, of which the one that was calm for longest gives way.
 */
public final class HealthCore {

    /** Most members whose turns are remembered. */
    public static final int MAX_WATCHED = 256;

    /** The one that was calm for longest first. */
    private final LinkedHashMap<MemberId, FlapHistory> watched = new LinkedHashMap<>();

    private NodeHealth reported = NodeHealth.GOOD;
    private boolean isolated;
    private List<String> diverged = List.of();
    private List<Member> relayed = List.of();
    private List<Member> clocksAhead = List.of();

    /** Somebody had a turn, or is described anew, since the last look at all. */
    private boolean unsettled;

    /** When the next of the turns ceases to count. */
    private long nextExpiry;

    private int flappingLinks;
    private int othersThen;

    /** A member in good health. */
    public HealthCore() {}

    /**
     * Another member stands differently.
     *
     * @param member the member
     * @param status how it stands now
     * @param now the time
     */
    public void memberChanged(Member member, MemberStatus status, Time now) {
        FlapHistory history = watched.get(member.id());
        unsettled |= history != null;
        if (status == MemberStatus.LEFT) {
            watched.remove(member.id());
        } else if (status == MemberStatus.ALIVE) {
            if (history != null) {
                history.member = member;
                history.down = false;
            }
        } else if (history == null || !history.down) {
            FlapHistory failed = touch(member);
            failed.down = true;
            failed.recordFailure(now.nanos());
        }
    }

    /**
     * The link of a member that is present is gone.
     *
     * @param member the member
     * @param cause why
     * @param now the time
     */
    public void linkDown(Member member, LinkLoss cause, Time now) {
        if (cause != LinkLoss.LOCAL) {
            touch(member).recordLinkLoss(now.nanos());
        }
    }

    /**
     * Whether this member has found others changed.
     *
     * @param change the new state; who is the last because all others left is not isolated
     */
    public void joinChanged(Effect.JoinChanged change) {
        isolated =
                change.state() == JoinState.SEEKING || (change.state() == JoinState.ISOLATED && !change.othersLeft());
    }

    /**
     * Which maps differ from a peer's although both have applied the same operations.
     *
     * @param maps the names of all that differ now; the first {@value NodeHealth#MAX_DIVERGED} in their order are told
     */
    public void diverged(Collection<String> maps) {
        diverged = maps.isEmpty()
                ? List.of()
                : maps.stream().sorted().limit(NodeHealth.MAX_DIVERGED).toList();
    }

    /**
     * Who is reached only by way of others.
     *
     * @param members all of them, in order
     */
    public void relayed(List<Member> members) {
        relayed = members;
    }

    /**
     * Whose wall clocks are ahead of this member's.
     *
     * @param members all of them, in order
     */
    public void clocksAhead(List<Member> members) {
        clocksAhead = members;
    }

    /**
     * Ends a step: tells if something has changed.
     *
     * @param score the score of the failure detector, 0 to {@link NodeHealth#MAX_SCORE}
     * @param others how many other members are present
     * @param now the time
     * @param out takes the effects
     */
    public void settle(int score, int others, Time now, Effects out) {
        boolean historyChanged =
                unsettled || now.nanos() - nextExpiry >= 0 || (flappingLinks > 0 && others != othersThen);
        boolean same = score == reported.score()
                && isolated == reported.isolated()
                && diverged.equals(reported.diverged())
                && relayed.equals(reported.relayed())
                && clocksAhead.equals(reported.clocksAhead());
        if (same && !historyChanged) {
            return; // nearly always: a step then costs nothing
        }
        watched.values().removeIf(history -> history.isExpired(now.nanos()));
        unsettled = false;
        nextExpiry = now.nanos() + FlapHistory.WINDOW_NANOS;
        flappingLinks = 0;
        othersThen = others;
        List<Member> flapping = new ArrayList<>();
        for (FlapHistory history : watched.values()) {
            if (history.isFlapping(now.nanos())) {
                flapping.add(history.member);
            }
            flappingLinks += history.hasFlappingLink(now.nanos()) ? 1 : 0;
            nextExpiry = Math.min(nextExpiry, history.nextChange(now.nanos()));
        }
        flapping.sort(Comparator.comparing(Member::id));
        boolean linksFlapping = flappingLinks > 0 && 2 * flappingLinks >= others;
        NodeHealth health = new NodeHealth(score, isolated, flapping, linksFlapping, diverged, relayed, clocksAhead);
        if (!health.equals(reported)) {
            reported = health;
            out.add(new Effect.HealthChanged(health));
        }
    }

    private FlapHistory touch(Member member) {
        unsettled = true;
        FlapHistory history = watched.remove(member.id());
        if (history == null) {
            if (watched.size() >= MAX_WATCHED) {
                watched.remove(watched.keySet().iterator().next());
            }
            history = new FlapHistory(member);
        }
        history.member = member;
        watched.put(member.id(), history);
        return history;
    }
}
