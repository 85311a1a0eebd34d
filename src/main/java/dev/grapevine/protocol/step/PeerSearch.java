package dev.grapevine.protocol.step;

import java.util.List;

/**
 * The outcome so far of a starting node's attempts to reach its seeds and the members it knows.
 *
 * @param pending whether a first look-up or dial has no result yet
 * @param incomplete whether a seed look-up has failed or an address has not been reached
 * @param refusals a description of each address whose latest answer was to refuse this node
 */
public record PeerSearch(boolean pending, boolean incomplete, List<String> refusals) {

    /** Copies the list. */
    public PeerSearch {
        refusals = List.copyOf(refusals);
    }
}
