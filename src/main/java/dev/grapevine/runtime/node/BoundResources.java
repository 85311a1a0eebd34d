package dev.grapevine.runtime.node;

import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Transport;
import reactor.core.scheduler.Scheduler;

/**
 * The resources that a node holds from bind to stop.
 *
 * @param transport owns the event loop
 * @param endpoint holds the port
 */
record BoundResources(Transport transport, Endpoint endpoint, PeerLinks links) {

    /** Returns the event loop. */
    Scheduler scheduler() {
        return transport.scheduler();
    }
}
