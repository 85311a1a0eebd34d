/** Internal: the simulated network, with its hosts, connections, injectable faults and the transport on top. */
@NullMarked
package dev.grapevine.simulation.network;

import org.jspecify.annotations.NullMarked;
