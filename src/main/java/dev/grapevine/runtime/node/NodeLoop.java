package dev.grapevine.runtime.node;

import dev.grapevine.internal.Durations;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkRefusedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * The event loop of a node as a Reactor stream. Inputs from timers, users and peers are merged into the core, and each
 * step of the core is multicast to the pipelines that apply its effects. Everything runs on the transport's thread.
 */
final class NodeLoop {

    private static final Logger log = LoggerFactory.getLogger(NodeLoop.class);

    private final NodeComponents node;
    private final Environment environment;
    private final Endpoint endpoint;
    private final PeerLinks links;
    private final AdmissionController admission;
    private final long tickNanos;
    private final NodeCore core;
    private final NodeTimers timers;
    private final GossipRoundPipeline gossip;
    private final MembershipPipeline membership;
    private final AntiEntropyPipeline antiEntropy;
    private final EffectDispatcher dispatcher;

    /** Has no queue: subscribers process a step synchronously, in the order in which they subscribed. */
    private final Sinks.Many<Step> steps = Sinks.unsafe().many().multicast().directAllOrNothing();

    NodeLoop(NodeComponents node, BoundResources bound, AdmissionController admission) {
        Member self = node.self().member();
        NodeSettings settings = node.config().settings();
        Scheduler eventLoop = bound.scheduler();
        this.node = node;
        this.environment = node.config().environment();
        this.endpoint = bound.endpoint();
        this.links = bound.links();
        this.admission = admission;
        this.tickNanos = settings.tickInterval().toNanos();
        this.core = new NodeCore(
                self,
                settings,
                Durations.toNanos(node.config().lastCopyTimeout(), Long.MAX_VALUE / 4),
                bound.transport().limits().maxConnections(),
                environment.random(),
                environment.now());
        this.timers = new NodeTimers(node, links, admission, core);
        this.gossip =
                new GossipRoundPipeline(settings.tickInterval(), eventLoop, environment.nanos(), this::untilRound);
        this.membership = new MembershipPipeline(self.origin(), node.views(), node.log(), node.observer());
        this.antiEntropy =
                new AntiEntropyPipeline(node.views(), node.log(), node.observer(), node.commands(), eventLoop);
        this.dispatcher = new EffectDispatcher(self.origin(), node, eventLoop, links, admission);
        node.handshake().setMembershipCheck(core::refusalOf);
        node.handshake().setMemberCount(() -> core.peers().present().size());
        node.handshake().onRedial(peer -> node.commands().accept(new Input.Redialled(peer)));
        node.handshake().setDeployment(core.deployment(), core.starts(), core.clocks(), environment::now);
        node.views().members().setPeers(core.peers());
        node.views().setBadLinksSource(core::badLinks);
        links.setPublishCapacity(core.publishCapacity());
        node.views().stores().setEntriesSource(core.stores()::entries);
        node.views().stores().setCatalogSource(core.stores()::held, core.stores()::forEachChangedStore);
        node.storage().connect(eventLoop, node.commands(), core);
        if (node.config().disk() != null) {
            // In a later task, because a step reports its confirmations before it passes its changes to the log.
            Mono<Void> logged = node.storage().logged(eventLoop).subscribeOn(eventLoop);
            node.views().confirmations().setStorage(logged, node.storage()::logFailure);
        }
    }

    /** Runs the node until the subscription is cancelled or a step fails. Allows one subscriber. */
    Mono<Void> run(Flux<Input> seeds) {
        Flux<Step> steps = this.steps.asFlux();
        Flux<Input> inputs =
                Flux.merge(gossip.gossipRounds(steps), node.commands().flux(), accepted(), dialled(), seeds);
        return Mono.when(applyEffects(steps), inputs.doOnNext(this::step));
    }

    /** Subscribes the effect pipelines. Their order ensures that the views are updated before anything is sent or delivered. */
    Mono<Void> applyEffects(Flux<Step> steps) {
        return Mono.when(
                membership.membershipChanges(steps),
                antiEntropy.antiEntropyDiffs(steps),
                steps.doOnNext(this::dispatch));
    }

    private void step(Input input) {
        try {
            Time now = environment.now();
            Step step = new Step(input, now, core.step(input, now));
            environment.clock().follow(core.clocks().anchor());
            Sinks.EmitResult result = steps.tryEmitNext(step);
            if (result == Sinks.EmitResult.FAIL_OVERFLOW) { // other failures mean that the node has stopped
                result.orThrow();
            }
            // After every step, because a lagging peer stops holding up publishers without an event of its own.
            admission.resume();
        } catch (Throwable error) {
            // Reactor rethrows fatal errors past the subscriber, which would silently stall the node.
            throw new IllegalStateException(
                    "Failed to process input " + input.getClass().getSimpleName(), error);
        }
    }

    private void dispatch(Step step) {
        dispatcher.dispatch(step.effects());
        timers.checkBudget();
        if (step.input() instanceof Input.Tick) {
            timers.tick(step.time());
        } else if (step.input() instanceof Input.LinkUp || step.input() instanceof Input.LinkDown) {
            // Nothing else shows whether a peer that has left still runs.
            node.views().linksSampled(core.links(links::queuedBytes));
        }
    }

    private long untilRound(Time now) {
        long wait = core.planTick(now);
        return wait <= tickNanos ? wait : Math.max(tickNanos, Math.min(wait, timers.untilTick(now)));
    }

    /** Emits the events and frames of the links that the transport opened on its own. */
    private Flux<Input> accepted() {
        return endpoint.accepted()
                .flatMap(link -> link.dialled() ? links.renewal(link) : links.session(link, null), Integer.MAX_VALUE);
    }

    /** Emits the events and frames of the links that the core dialled. */
    private Flux<Input> dialled() {
        return dispatcher.dials().flatMap(this::dial, Integer.MAX_VALUE);
    }

    private Flux<Input> dial(Address address) {
        return connect(address)
                .flatMapMany(link -> links.session(link, address))
                .switchIfEmpty(Flux.just(new Input.DialFailed(address, DialFailure.DUPLICATE)))
                .onErrorResume(error -> Flux.just(dialFailure(address, error)));
    }

    private Mono<Link> connect(Address address) {
        String refusal = LoopbackRule.refusalToDial(node.config(), address);
        if (refusal == null) {
            return endpoint.connect(address);
        }
        node.handshake().distrusted(address, refusal);
        return Mono.error(
                new LinkRefusedException(DialFailure.NOT_TRUSTED, "No link to " + address + ": " + refusal, null));
    }

    private Input.DialFailed dialFailure(Address address, Throwable error) {
        if (error instanceof LinkRefusedException refused) {
            String message = String.valueOf(refused.getMessage());
            log.debug("{}", message);
            node.handshake().refusals().refused(address, refused.failure(), message);
            if (refused.failure() == DialFailure.FOREIGN_CLUSTER) {
                node.observer().rejected(RejectReason.FOREIGN_CLUSTER, message);
            }
            return new Input.DialFailed(address, refused.failure(), LogSanitizer.sanitize(message));
        }
        log.warn("Failed to dial {}: the transport signalled an error other than LinkRefusedException", address, error);
        return new Input.DialFailed(address, DialFailure.UNREACHABLE);
    }
}
