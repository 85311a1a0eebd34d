package dev.grapevine.simulation.network;

import dev.grapevine.membership.Address;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/** A host in the simulated network: an address, its current process, and its connections. */
public final class SimulatedHost {

    private final int index;
    private final Address address;
    private final List<ConnectionEnd> ends = new ArrayList<>();
    private final AccessLink link = new AccessLink();
    private HostProcess process;
    private Scheduler thread;
    private @Nullable Acceptor acceptor;
    private long clockMillis;

    SimulatedHost(int index, Address address, HostProcess process) {
        this.index = index;
        this.address = address;
        this.process = process;
        this.thread = process.single();
    }

    /** Returns how far the host's wall clock is ahead. */
    public long clockMillis() {
        return clockMillis;
    }

    public void setClock(long aheadMillis) {
        clockMillis = aheadMillis;
    }

    public int index() {
        return index;
    }

    public Address address() {
        return address;
    }

    public AccessLink link() {
        return link;
    }

    public HostProcess process() {
        return process;
    }

    /** Returns the node's event loop, which a restart replaces. */
    public Scheduler thread() {
        return thread;
    }

    public @Nullable Acceptor acceptor() {
        return acceptor;
    }

    public void open(Acceptor listening) {
        acceptor = listening;
    }

    public void shut() {
        acceptor = null;
    }

    /** Returns the open connections, oldest first. */
    public List<ConnectionEnd> ends() {
        return ends;
    }

    /** Installs a new process at the same address. */
    public void restart(HostProcess newProcess) {
        process = newProcess;
        thread = newProcess.single();
        acceptor = null;
        ends.clear();
    }
}
