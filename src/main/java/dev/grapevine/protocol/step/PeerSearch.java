package dev.grapevine.protocol.step;

import java.util.List;

/**
 * The outcome so far of a starting node's attempts to reach its seeds and the members it knows.
 *
 * @param pending whether a first look-up or dial has no result yet
 * @param incomplete whether a seed look-up has failed or found only this node, or an address has not been reached
 * @param cached whether a seed name has had only answers that a cache may have kept from before the node's start
 * @param inconclusive whether a registry has yet to show which members are running, which no timeout can replace
 * @param standalone whether there is nobody to look for: the node has no seeds, or lists only its own address
 * @param refusals a description of each address whose latest answer was to refuse this node
 * @param silent each lookup that timed out, and each address that a lookup lists and whose latest dial timed out
 * @hidden
 */
public record PeerSearch(
        boolean pending,
        boolean incomplete,
        boolean cached,
        boolean inconclusive,
        boolean standalone,
        List<String> refusals,
        List<String> silent) {

    /** Copies the lists. */
    public PeerSearch {
        refusals = List.copyOf(refusals);
        silent = List.copyOf(silent);
    }

    /** Creates the outcome for seeds that are addresses of other nodes. */
    public PeerSearch(boolean pending, boolean incomplete, List<String> refusals) {
        this(pending, incomplete, false, false, false, refusals, List.of());
    }
}
