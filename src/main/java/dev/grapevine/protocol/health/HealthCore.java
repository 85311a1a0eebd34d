package dev.grapevine.protocol.health;

import dev.grapevine.internal.BoundedMaps;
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
 * Derives the {@link NodeHealth} from the other cores: the failure detector's score, isolation, flapping members and
 * diverged maps. It only reports, by emitting {@link Effect.HealthChanged} for every change.
 *
 * <p>A member is flapping if it becomes suspected or dead more than {@value FlapHistory#MAX_FAILURES} times within five
 * minutes, or loses its link as often without this node closing it. The count spans epochs, so a crash loop is
 * detected, and is discarded when the member leaves.
 *
 * <p>The core owns one {@link FlapHistory} per failing member, and the last report. The rest is copied from the other
 * cores.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>Only {@link #settle} reports, and never the same health twice in a row.
 *   <li>At most {@value #MAX_WATCHED} members are tracked; the one that has been stable longest is evicted.
 * </ul>
 */
public final class HealthCore {

    /** The maximum number of members whose failures are tracked. The most stable one is evicted. */
    public static final int MAX_WATCHED = 256;

    /** Ordered by last failure, oldest first. */
    private final LinkedHashMap<MemberId, FlapHistory> watched = new LinkedHashMap<>();

    private NodeHealth reported = NodeHealth.GOOD;
    private boolean isolated;
    private List<String> diverged = List.of();
    private List<Member> relayed = List.of();
    private List<Member> clocksAhead = List.of();
    private List<Member> clocksBehind = List.of();

    /** Whether a tracked member has failed or changed since the last evaluation. */
    private boolean unsettled;

    /** The time at which the next relevant failure leaves the window. */
    private long nextExpiry;

    private int flappingLinks;
    private int othersThen;

    /** Creates a core that reports good health. */
    public HealthCore() {}

    /**
     * Records a status change of a remote member.
     *
     * @param member the member
     * @param status its new status
     * @param now the current time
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
            history = failed;
        }
        if (history != null) {
            history.suspected = status == MemberStatus.SUSPECT;
        }
    }

    /**
     * Records the loss of the link to a present member.
     *
     * @param member the member
     * @param cause the reason for the loss
     * @param now the current time
     */
    public void linkDown(Member member, LinkLoss cause, Time now) {
        if (cause != LinkLoss.LOCAL) {
            touch(member).recordLinkLoss(now.nanos());
        }
    }

    /**
     * Records a change of the join state.
     *
     * @param change the new state. A node that is alone because all others left gracefully is not isolated
     */
    public void joinChanged(Effect.JoinChanged change) {
        isolated =
                change.state() == JoinState.SEEKING || (change.state() == JoinState.ISOLATED && !change.othersLeft());
    }

    /**
     * Sets the maps that differ from a peer's although both have applied the same operations.
     *
     * @param maps the names of all diverged maps; the first {@value NodeHealth#MAX_DIVERGED} by name are reported
     */
    public void diverged(Collection<String> maps) {
        diverged = maps.isEmpty()
                ? List.of()
                : maps.stream().sorted().limit(NodeHealth.MAX_DIVERGED).toList();
    }

    /**
     * Sets the members that are reachable only through a relay.
     *
     * @param members all such members, sorted
     */
    public void relayed(List<Member> members) {
        relayed = members;
    }

    /**
     * Sets the members whose system clocks are wrong.
     *
     * @param ahead those that are ahead, sorted
     * @param behind those that are behind, sorted
     */
    public void clocks(List<Member> ahead, List<Member> behind) {
        clocksAhead = ahead;
        clocksBehind = behind;
    }

    /**
     * Ends a step, and emits the health if it has changed.
     *
     * @param score the failure detector's score, 0 to {@link NodeHealth#MAX_SCORE}
     * @param others the number of other present members
     * @param now the current time
     * @param out receives the effects
     */
    public void settle(int score, int others, Time now, Effects out) {
        boolean historyChanged =
                unsettled || now.nanos() - nextExpiry >= 0 || (flappingLinks > 0 && others != othersThen);
        boolean same = score == reported.score()
                && isolated == reported.isolated()
                && areEqual(diverged, reported.diverged())
                && areEqual(relayed, reported.relayed())
                && areEqual(clocksAhead, reported.clocksAhead())
                && areEqual(clocksBehind, reported.clocksBehind());
        if (same && !historyChanged) {
            return; // the common case, which keeps a step cheap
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
        NodeHealth health =
                new NodeHealth(score, isolated, flapping, linksFlapping, diverged, relayed, clocksAhead, clocksBehind);
        if (!health.equals(reported)) {
            reported = health;
            out.add(new Effect.HealthChanged(health));
        }
    }

    private FlapHistory touch(Member member) {
        unsettled = true;
        FlapHistory history = watched.remove(member.id());
        if (history == null) {
            history = new FlapHistory(member);
        }
        history.member = member;
        BoundedMaps.put(watched, member.id(), history, MAX_WATCHED);
        return history;
    }

    /** Runs in every step, so it allocates no iterators for empty lists. */
    private static boolean areEqual(List<?> one, List<?> other) {
        return one.isEmpty() ? other.isEmpty() : one.equals(other);
    }
}
