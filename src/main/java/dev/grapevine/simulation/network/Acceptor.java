package dev.grapevine.simulation.network;

import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.wire.Hello;
import org.jspecify.annotations.Nullable;

/** Handles handshakes and incoming connections at a simulated host, on the event loop of its node. */
public interface Acceptor {

    Hello hello();

    @Nullable DialFailure judge(Hello remote, boolean dialled);

    /** Called when a peer's connection is open. Returns false to have it closed. */
    boolean accepted(ConnectionEnd end);

    void rejected(RejectReason reason, String detail);
}
