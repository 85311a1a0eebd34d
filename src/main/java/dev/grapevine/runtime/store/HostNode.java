package dev.grapevine.runtime.store;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.cluster.MembershipView;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.Ingress;
import dev.grapevine.runtime.support.CommandQueue;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.scheduler.Scheduler;

/**
 * The components of a node that {@linkplain CoreHost hosted cores} use.
 *
 * @param cork runs steps of the bound node, and sends their frames together
 * @param stopNode stops the node after an internal error
 */
@NullMarked
public record HostNode(
        Environment environment,
        NodeSettings settings,
        int expectedMembers,
        Lifecycle lifecycle,
        CommandQueue commands,
        Ingress ingress,
        MembershipView membership,
        QuorumView quorum,
        StoreViews stores,
        ConfirmationTracker confirmations,
        IntSupplier maxLinks,
        Consumer<Runnable> cork,
        Consumer<Throwable> stopNode) {

    /** Creates the host of a core, which takes no turn until it is woken. */
    public CoreHost host(CoreHost.Core core, String store, Scheduler eventLoop) {
        Consumer<List<Input.Write>> writer = writes -> {
            if (ingress.acceptsWrites()) {
                commands.accept(new Input.Writes(store, writes));
            }
        };
        return new CoreHost(core, stores.of(store), eventLoop, environment, cork, writer, stopNode);
    }

    public boolean isLeaving() {
        return lifecycle.hasReached(Phase.LEAVING);
    }
}
