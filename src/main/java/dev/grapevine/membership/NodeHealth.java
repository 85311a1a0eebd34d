package dev.grapevine.membership;

import java.util.List;

/**
 * The health of a node and of its connections to the cluster. This is a local observation; other nodes may report
 * differently.
 *
 * @param score Lifeguard's local health score (Dadgar, Phillips, Currey, 2018, section IV-A): 0 if this node's probes
 *     are answered in time, and up to {@value #MAX_SCORE} if not. A node with a high score assumes that it is the slow
 *     one, and waits up to nine times as long before it suspects another member
 * @param isolated whether this node sees no other member although it expects some: it has seeds and the first attempt
 *     reached none, or it knew other members and not all of them left gracefully
 * @param flapping the members that were suspected, dead or disconnected more than four times within five minutes, with
 *     their latest description, sorted by id; at most 256
 * @param linksFlapping whether the links to at least half of the other members are lost that often, which points to
 *     this node's own network. Never true above 512 members
 * @param diverged the sorted names of the maps whose local content differs from a peer's although both have applied the
 *     same operations; at most {@value #MAX_DIVERGED}. Any entry indicates a fault
 * @param relayed the sorted members that have no direct link to this node, for example because of a firewall or NAT, so
 *     that their traffic is relayed. In partial-view mode, only those that it has needed
 * @param clocksAhead the sorted members whose system clocks are more than a minute ahead of the time that this node
 *     uses, among its linked peers and itself
 * @param clocksBehind likewise, those whose clocks are behind
 */
public record NodeHealth(
        int score,
        boolean isolated,
        List<Member> flapping,
        boolean linksFlapping,
        List<String> diverged,
        List<Member> relayed,
        List<Member> clocksAhead,
        List<Member> clocksBehind) {

    /** The worst score. */
    public static final int MAX_SCORE = 8;

    /** The maximum number of maps listed in {@link #diverged()}. */
    public static final int MAX_DIVERGED = 16;

    /** The health of a node without problems, which is the initial state. */
    public static final NodeHealth GOOD =
            new NodeHealth(0, false, List.of(), false, List.of(), List.of(), List.of(), List.of());

    /**
     * Validates the score and copies the lists.
     *
     * @throws IllegalArgumentException if the score is not between 0 and {@value #MAX_SCORE}
     */
    public NodeHealth {
        if (score < 0 || score > MAX_SCORE) {
            throw new IllegalArgumentException("score must be between 0 and " + MAX_SCORE + ", but was " + score);
        }
        flapping = List.copyOf(flapping);
        diverged = List.copyOf(diverged);
        relayed = List.copyOf(relayed);
        clocksAhead = List.copyOf(clocksAhead);
        clocksBehind = List.copyOf(clocksBehind);
    }
}
