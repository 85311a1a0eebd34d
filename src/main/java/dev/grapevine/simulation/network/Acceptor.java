package dev.grapevine.simulation.network;

import dev.grapevine.transport.Handshake;

/** Handles handshakes and incoming connections at a simulated host, on the event loop of its node. */
public interface Acceptor extends Handshake {

    /** Called when a peer's connection is open. Returns false to have it closed. */
    boolean accepted(ConnectionEnd end);
}
