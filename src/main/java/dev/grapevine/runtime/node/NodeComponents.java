package dev.grapevine.runtime.node;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SimulatedScheduler;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.call.CallRuntime;
import dev.grapevine.runtime.ingress.GrowthPacer;
import dev.grapevine.runtime.ingress.HeapLimit;
import dev.grapevine.runtime.ingress.Ingress;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.lease.LeaseNode;
import dev.grapevine.runtime.link.NodeHandshake;
import dev.grapevine.runtime.storage.NodeStorage;
import dev.grapevine.runtime.store.HostNode;
import dev.grapevine.runtime.store.StoreCatalog;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.JvmHeap;
import dev.grapevine.runtime.support.StartReminder;
import dev.grapevine.runtime.support.TaskDispatcher;
import dev.grapevine.runtime.topic.AcknowledgeTimeouts;
import dev.grapevine.runtime.topic.Backlog;
import dev.grapevine.runtime.topic.ReplayRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * The components that a node has from its creation, whether or not it is bound.
 *
 * @param observer the user's observer, guarded so that its exceptions do not reach the node
 * @param commands the queue of local commands for the core
 * @param ingress the entry point of publish calls and writes
 * @param budget limits the heap of all stores and enqueued jobs
 * @param handles the open topics and maps
 * @param calls the services and queues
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
        AcknowledgeTimeouts acknowledgements,
        Backlog backlog,
        Ingress ingress,
        StateBudget budget,
        HandleRegistry handles,
        CallRuntime calls,
        NodeStorage storage) {

    // Beyond either limit of calls in flight, a call fails. They apply separately to writes, publish calls, critical
    // messages, and publish calls that wait for backpressure or behind a large message.
    private static final int MAX_CALLS = 65_536;
    private static final long MAX_CALL_BYTES = 64 << 20;

    /** More would need further links in partial-view mode. The first members to answer count. */
    private static final int EXCHANGE_MEMBERS = 5;

    /** A member that takes longer counts as partitioned. */
    private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(10);

    /** Independent of the heap, so that a seed replays. */
    private static final long SIMULATED_JOB_BYTES = 16L << 30;

    public static NodeComponents of(NodeConfig config) {
        Environment environment = config.environment();
        GrapevineObserver observer = GrapevineObserver.composite(List.of(config.observer()));
        CommandQueue commands = new CommandQueue();
        NodeViews views = new NodeViews(commands, config.expectedMembers(), environment.wallMillis());
        boolean isSimulated = environment.lifecycle() instanceof SimulatedScheduler;
        if (isSimulated) {
            views.stores().pinViews();
            views.topics().pinViews();
        }
        NodeLog log = new NodeLog(config.cluster(), config.seeds(), environment.nanos(), () -> views.members()
                .members()
                .size());
        ReplayRegistry replays = new ReplayRegistry(commands);
        AcknowledgeTimeouts acknowledgements = new AcknowledgeTimeouts(environment.nanos());
        Backlog backlog = new Backlog(config.backlogBytes(), commands, environment.nanos(), observer);
        NodeStorage storage = new NodeStorage(config.disk(), config.sync(), config.cluster(), environment, observer);
        Ingress ingress = new Ingress(MAX_CALLS, MAX_CALL_BYTES, commands, config.settings(), environment, storage);
        StateBudget budget = budget(config, isSimulated, views.stores().catalog(), ingress, observer);
        ingress.setPacer(new GrowthPacer(budget, store -> views.confirmations()
                .await(store, present -> Math.min(present, EXCHANGE_MEMBERS), EXCHANGE_TIMEOUT, What.CONVERGED)
                .onErrorComplete()));
        StartReminder reminder =
                new StartReminder(config.cluster(), () -> SystemEnvironment.timer("grapevine-" + config.cluster()));
        if (isSimulated) {
            reminder.dismiss(); // its timer runs in real time
        }
        ingress.reportEarlyCalls(reminder, observer::writtenBeforeStart);
        NodeStatus status = new NodeStatus(environment.lifecycle(), reminder);
        return new NodeComponents(
                config,
                status,
                new LocalMember(config),
                observer,
                new NodeHandshake(config.cluster(), observer, log.refusals()),
                log,
                views,
                commands,
                replays,
                acknowledgements,
                backlog,
                ingress,
                budget,
                new HandleRegistry(
                        status, views, ingress, budget, replays, acknowledgements, backlog, environment, observer),
                new CallRuntime(
                        status.lifecycle(),
                        commands,
                        reminder,
                        callThreads(config),
                        environment.nanos(),
                        observer,
                        log::node,
                        budget,
                        isSimulated ? SIMULATED_JOB_BYTES : SystemEnvironment.maxJobBytes(),
                        config.settings().dissemination().maxPayloadBytes()),
                storage);
    }

    /** The operation log counts as full, so that a removal, which adds to it, always makes room. */
    private static StateBudget budget(
            NodeConfig config, boolean isSimulated, StoreCatalog catalog, Ingress ingress, GrapevineObserver observer) {
        long logBytes = config.settings().antiEntropy().logBytes();
        // A simulation must not depend on the heap, so that a seed replays.
        HeapLimit heap = isSimulated
                ? HeapLimit.none()
                : new HeapLimit(
                        JvmHeap.max(),
                        logBytes + JvmHeap.max() / 8,
                        JvmHeap::used,
                        JvmHeap::collect,
                        config.environment().nanos());
        return new StateBudget(
                config.stateBudget(), heap, () -> logBytes + catalog.bytes(), ingress::queuedBytes, observer);
    }

    /** Handlers get threads of their own, so that blocking ones do not starve the subscribers of topics. */
    private static Scheduler callThreads(NodeConfig config) {
        Environment environment = config.environment();
        return config.ownsThreads()
                ? new UserThreads(
                        "grapevine-" + config.cluster() + "-calls", CallRuntime.MAX_THREADS, environment.nanos())
                : environment.delivery();
    }

    HostNode hostNode() {
        return new HostNode(
                config.environment(),
                config.settings(),
                config.expectedMembers(),
                status.lifecycle(),
                commands,
                ingress,
                views.members(),
                views.quorum(),
                views.stores(),
                views.confirmations(),
                views::maxLinks,
                steps -> Objects.requireNonNull(status.bound()).links().corked(steps),
                status::fail);
    }

    public LeaseNode leaseNode(DataTypeFactory dataTypes, Mono<Void> ready) {
        return new LeaseNode(
                hostNode(),
                dataTypes::map,
                ready,
                calls.threads(),
                new TaskDispatcher(calls.threads(), Integer.MAX_VALUE),
                self::member,
                status::eventLoop,
                views::isPartial,
                log::node);
    }

    /** Returns the schedulers that run user code. */
    List<Scheduler> userThreads() {
        Environment threads = config.environment();
        return List.of(threads.delivery(), threads.answers(), threads.lifecycle(), calls.threads());
    }

    boolean hasSeeds() {
        return !config.seeds().isEmpty() || config.seedProvider() != null || config.seedRegistry() != null;
    }
}
