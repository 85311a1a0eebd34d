package dev.grapevine.runtime.node;

import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.runtime.Environment;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.Disk;
import dev.grapevine.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a node.
 *
 * @param name the display name of the member, or null to use its address
 * @param bind the address to listen on, or null for the default of {@link LoopbackRule}
 * @param advertise the address that peers dial, or null to use the bound address; port 0 means the bound port
 * @param seeds the seeds in the format of {@code Seed.parse}
 * @param seedProvider supplies further seeds, or null
 * @param seedRegistry records this member and lists the others, or null
 * @param defaultPort the port of a seed that names none
 * @param expectedMembers the expected size of the cluster, or 0 if it is unknown
 * @param zone the failure domain, or empty if it is unknown
 * @param epoch the epoch of this start, or null to use the wall clock
 * @param backlogBytes the budget of the subscriber backlog
 * @param stateBudget the budget of all stores and enqueued jobs, in bytes
 * @param rateLimitMemory the budget of the buckets of rate limits, in bytes
 * @param lastCopyTimeout how long suspected jobs are kept from the last copy of the data
 * @param shutdown the time limits of a stop
 * @param disk where the stores are persisted, or null to hold them only in memory
 * @param transport creates the transport when the node binds
 * @param requiresTls whether the bind fails if the transport has no TLS
 * @param trustedNetwork whether the node may go beyond loopback without TLS
 * @param environment the clocks, the randomness and the threads that run user code
 * @param ownsThreads whether stopping the node disposes the schedulers of its environment
 */
public record NodeConfig(
        String cluster,
        @Nullable String name,
        @Nullable Address bind,
        @Nullable Address advertise,
        List<String> seeds,
        @Nullable SeedProvider seedProvider,
        @Nullable SeedRegistry seedRegistry,
        int defaultPort,
        int expectedMembers,
        String zone,
        Map<String, String> metadata,
        MemberId id,
        @Nullable Long epoch,
        NodeSettings settings,
        long backlogBytes,
        long stateBudget,
        long rateLimitMemory,
        Duration lastCopyTimeout,
        ShutdownTimeouts shutdown,
        @Nullable Disk disk,
        SyncPolicy sync,
        Supplier<Transport> transport,
        boolean requiresTls,
        boolean trustedNetwork,
        Environment environment,
        boolean ownsThreads,
        GrapevineObserver observer) {

    /** Returns whether the node must stay on loopback. */
    boolean isConfined() {
        return !requiresTls && !trustedNetwork;
    }
}
