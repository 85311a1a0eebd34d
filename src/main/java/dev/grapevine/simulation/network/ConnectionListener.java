package dev.grapevine.simulation.network;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import java.util.List;

/** Receives the events of one side of a connection, on the event loop of that side's node. */
public interface ConnectionListener {

    /**
     * Called when a wire frame arrives.
     *
     * @param bytes its size
     * @param granted whether it used a credit of its lane, so that {@link ConnectionEnd#consumed} must be called; false
     *     for a duplicate
     */
    void batch(Lane lane, List<Frame> frames, int bytes, boolean granted);

    /** Called when the peer grants credits for further wire frames on a lane. */
    void granted(Lane lane, int frames);

    /** Called when the connection has closed. No further calls follow. */
    void closed(LinkLoss cause);
}
