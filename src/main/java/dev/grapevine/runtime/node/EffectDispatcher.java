package dev.grapevine.runtime.node;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.runtime.call.CallRuntime;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.runtime.storage.NodeStorage;
import dev.grapevine.runtime.topic.MessageBatch;
import dev.grapevine.runtime.topic.ReplayRegistry;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Applies the link, topic, call, journal and diagnostic effects of a step in their order, then flushes the outboxes and wakes the
 * subscribers. Confined to the event loop.
 */
final class EffectDispatcher {

    private static final Logger log = LoggerFactory.getLogger(EffectDispatcher.class);

    private final Origin self;
    private final Scheduler eventLoop;
    private final PeerLinks links;
    private final AdmissionController admission;
    private final NodeViews views;
    private final ReplayRegistry replays;
    private final CallRuntime calls;
    private final NodeStorage storage;
    private final NodeLog nodeLog;
    private final GrapevineObserver observer;
    private final Sinks.Many<Address> dials = Sinks.many().unicast().onBackpressureBuffer();

    EffectDispatcher(
            Origin self, NodeComponents node, Scheduler eventLoop, PeerLinks links, AdmissionController admission) {
        this.self = self;
        this.eventLoop = eventLoop;
        this.links = links;
        this.admission = admission;
        this.views = node.views();
        this.replays = node.replays();
        this.calls = node.calls();
        this.storage = node.storage();
        this.nodeLog = node.log();
        this.observer = node.observer();
    }

    /** Emits the addresses that the core wants to dial. */
    Flux<Address> dials() {
        return dials.asFlux();
    }

    void dispatch(List<Effect> effects) {
        for (int i = 0; i < effects.size(); i++) {
            dispatch(effects.get(i));
        }
        boolean hasSent = links.flush();
        if (views.hasPendingSubscribers()) {
            wakeSubscribers(hasSent);
        }
    }

    private void dispatch(Effect effect) {
        // The effects of a message come first: a test for a class costs far less than one for an interface.
        if (effect instanceof Effect.Send send) {
            links.send(send.to(), send.lane(), send.frame());
        } else if (effect instanceof Effect.Deliver deliver) {
            deliver(deliver);
        } else if (effect instanceof Effect.OfLink link) {
            onLink(link);
        } else if (effect instanceof Effect.Calls batch) {
            calls.dispatch(batch.events());
        } else if (effect instanceof Effect.Journaled changes) {
            storage.append(changes);
        } else if (effect instanceof Effect.SyncRequested request) {
            storage.sync(request.position());
        } else if (effect instanceof Effect.OfTopic topic) {
            onTopic(topic);
        } else if (effect instanceof Effect.OfDiagnostics diagnostic) {
            onDiagnostic(diagnostic);
        } else if (!(effect instanceof Effect.OfStore || effect instanceof Effect.OfMembership)) {
            throw Step.unhandled(effect); // those two families have their own pipelines
        }
    }

    private void onLink(Effect.OfLink effect) {
        if (effect instanceof Effect.Dial dial) {
            Sinks.EmitResult result = dials.tryEmitNext(dial.address());
            if (result != Sinks.EmitResult.FAIL_CANCELLED) { // the node may have stopped during this step
                result.orThrow();
            }
        } else if (effect instanceof Effect.Close close) {
            links.close(close.peer());
        } else if (effect instanceof Effect.LinkChanged changed) {
            links.changed(changed);
        } else {
            throw Step.unhandled(effect);
        }
    }

    private void onTopic(Effect.OfTopic effect) {
        if (effect instanceof Effect.Gap gap) {
            observer.lost(StreamName.topic(gap.topic()), gap.to() - gap.from() + 1);
            views.offer(gap.topic(), MessageBatch.lost(gap));
        } else if (effect instanceof Effect.TailLoss unheard) {
            views.offer(unheard);
        } else if (effect instanceof Effect.CreditAvailable credit) {
            admission.creditAvailable(credit.stream());
        } else if (effect instanceof Effect.BackpressureBypassed bypass) {
            views.topics().bypassed(bypass);
        } else if (effect instanceof Effect.Replayed
                || effect instanceof Effect.ReplayGap
                || effect instanceof Effect.ReplayStarted
                || effect instanceof Effect.ReplayCaughtUp
                || effect instanceof Effect.ReplayAvailable) {
            replays.apply(effect);
        } else {
            throw Step.unhandled(effect);
        }
    }

    private void deliver(Effect.Deliver deliver) {
        int count = deliver.payloads().size();
        String topic = StreamName.topic(deliver.topic());
        if (deliver.origin().equals(self)) {
            observer.published(topic, count);
        }
        observer.delivered(topic, count);
        views.offer(deliver.topic(), MessageBatch.messages(deliver.origin(), deliver.first(), deliver.payloads()));
    }

    private void onDiagnostic(Effect.OfDiagnostics effect) {
        if (effect instanceof Effect.Noted noted) {
            observer.protocol(noted.event(), noted.count());
            if (noted.event() == ProtocolEvent.WRITTEN_ANEW) {
                nodeLog.writesReissued(noted.count());
            }
        } else if (effect instanceof Effect.RoundTrip roundTrip) {
            observer.roundTrip(roundTrip.nanos());
        } else if (effect instanceof Effect.Tuned tuned) {
            log.debug("Adapted the gossip rate: {}", tuned.tuning());
            observer.tuned(tuned.tuning());
            views.tuning().set(tuned.tuning());
        } else if (effect instanceof Effect.Rejected rejected) {
            reject(rejected);
        } else {
            throw Step.unhandled(effect);
        }
    }

    private void reject(Effect.Rejected rejected) {
        if (rejected.reason() == RejectReason.MISBEHAVED) {
            log.warn("Closed the link to {} for protocol violations: it {}", rejected.peer(), rejected.detail());
        } else {
            log.debug("Rejected input from {}: {} {}", rejected.peer(), rejected.reason(), rejected.detail());
        }
        observer.rejected(rejected.reason(), rejected.detail());
    }

    /**
     * Wakes the subscribers after the transport has flushed what the step sent. Waking a thread takes as long as a socket
     * write, so peers would otherwise wait for every local subscriber.
     */
    private void wakeSubscribers(boolean afterFlush) {
        try {
            if (afterFlush) {
                eventLoop.schedule(views::wake);
                return;
            }
        } catch (RejectedExecutionException stopped) {
            log.trace("The event loop has stopped; waking the subscribers directly", stopped);
        }
        views.wake();
    }
}
