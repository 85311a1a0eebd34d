package dev.grapevine.runtime.node;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.ingress.Ingress;
import dev.grapevine.runtime.link.NodeHandshake;
import dev.grapevine.runtime.store.ConfirmationTracker;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.SafeObserver;
import dev.grapevine.runtime.topic.AcknowledgeTimeouts;
import dev.grapevine.runtime.topic.Backlog;
import dev.grapevine.runtime.topic.ReplayRegistry;
import java.util.List;

/**
 * What a node has from the start, bound or not.
 *
 * @param config what it is built from
 * @param observer is told what happens; whatever it throws harms nobody
 * @param handshake whom it admits
 * @param log what people read of how it fares
 * @param views what the outside sees of it
 * @param commands the way to its core
 * @param replays its subscriptions that began at the retained window
 * @param submissions what its users publish and write
 * @param catalogue the topics and maps that it has opened
 */
public record NodeComponents(
        NodeConfig config,
        NodeStatus status,
        LocalMember self,
        GrapevineObserver observer,
        NodeHandshake handshake,
        NodeLog log,
        NodeViews views,
        CommandQueue commands,
        ReplayRegistry replays,
        AcknowledgeTimeouts acknowledging,
        Backlog backlog,
        Ingress submissions,
        HandleRegistry catalogue) {

    private static final int MAX_CALLS = 65_536;
    private static final long MAX_CALL_BYTES = 64 << 20;

    public static NodeComponents of(NodeConfig config) {
        GrapevineObserver observer = new SafeObserver(config.observer());
        NodeViews views = new NodeViews(
                new QuorumView(config.expectedMembers(), config.environment().wallMillis()));
        NodeLog log = new NodeLog(
                config.cluster(), config.seeds(), config.environment().nanos(), () -> views.members()
                        .members()
                        .size());
        CommandQueue commands = new CommandQueue();
        ReplayRegistry replays = new ReplayRegistry(commands);
        AcknowledgeTimeouts acknowledging =
                new AcknowledgeTimeouts(config.environment().nanos());
        Backlog backlog = new Backlog(
                config.backlogBytes(), commands, config.environment().nanos(), observer);
        ConfirmationTracker confirming = new ConfirmationTracker(
                commands, () -> List.copyOf(views.members().members()), config.expectedMembers());
        views.confirming(confirming);
        Ingress submissions = new Ingress(MAX_CALLS, MAX_CALL_BYTES, commands, config.settings(), config.environment());
        return new NodeComponents(
                config,
                new NodeStatus(config.environment().lifecycle()),
                new LocalMember(config),
                observer,
                new NodeHandshake(config.cluster(), observer, log.refusals()),
                log,
                views,
                commands,
                replays,
                acknowledging,
                backlog,
                submissions,
                new HandleRegistry(
                        views,
                        submissions,
                        confirming,
                        replays,
                        acknowledging,
                        backlog,
                        config.environment(),
                        observer));
    }

    boolean hasSeeds() {
        return !config.seeds().isEmpty() || config.seedProvider() != null;
    }
}
