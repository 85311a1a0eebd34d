package dev.grapevine.runtime.node;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.runtime.link.SeedResolver;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Transport;
import java.util.concurrent.RejectedExecutionException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Holds the port and starts the node's pipeline. */
public final class NodeBinder {

    private final NodeComponents parts;
    private final NodeConfig config;
    private final NodeStatus status;
    private final LocalMember self;
    private final NodeShutdown shutdown;

    public NodeBinder(NodeComponents parts, NodeShutdown shutdown) {
        this.parts = parts;
        this.config = parts.config();
        this.status = parts.status();
        this.self = parts.self();
        this.shutdown = shutdown;
    }

    public Mono<Void> bind() {
        return Mono.defer(() -> status.binding(this::bindNow))
                .publishOn(config.environment().lifecycle())
                .onErrorMap(RejectedExecutionException.class, rejected -> StoppedErrors.create())
                .then();
    }

    private Mono<BoundResources> bindNow() {
        Transport transport = config.transport().get();
        return transport
                .bind(config.bind(), parts.handshake())
                .publishOn(transport.scheduler())
                .flatMap(endpoint -> checkTls(endpoint)
                        .then(Mono.fromCallable(() -> begin(transport, endpoint)))
                        .onErrorResume(error -> endpoint.close().then(Mono.error(error))))
                .onErrorResume(error -> transport.dispose().then(Mono.error(error)));
    }

    private Mono<?> checkTls(Endpoint endpoint) {
        return config.requiresTls()
                ? endpoint.tls()
                        .next()
                        .switchIfEmpty(
                                Mono.error(
                                        () -> new IllegalArgumentException(
                                                "TLS is configured, but the node's custom transport has none. Pass it to RSocketTransport.create")))
                : Mono.empty();
    }

    private BoundResources begin(Transport transport, Endpoint endpoint) {
        PeerLinks links = new PeerLinks(
                config.id(),
                transport.limits(),
                transport.scheduler(),
                config.environment().nanos(),
                parts.observer());
        AdmissionController admission = new AdmissionController(links, transport.scheduler());
        links.onDrained(admission::resume);
        BoundResources begun = new BoundResources(transport, endpoint, links);
        status.becomeBound(begun, () -> self.describe(endpoint.address()));
        Member described = self.member();
        parts.log().named(config.cluster(), described);
        parts.handshake().identify(described, links);
        parts.handles().maps().forEach(map -> parts.commands()
                .accept(new Input.OpenStore(map, parts.views().stores().of(map).expiry())));
        parts.replays().open(transport.scheduler());
        parts.backlog().warnings().node(parts.log().node());
        parts.backlog().open(described.origin(), transport.scheduler());
        Mono.defer(() -> new NodeLoop(parts, begun, admission).run(seeds(transport)))
                .takeUntilOther(status.stopping())
                .subscribe(null, error -> shutdown.failed(error).subscribe());
        endpoint.tls().subscribe(this::tlsChanged);
        parts.ingress().open(admission);
        parts.views().stores().tracker().run().subscribe();
        return begun;
    }

    private void tlsChanged(TlsStatus status) {
        parts.views().tlsChanged(status);
        parts.observer().tlsChanged(status);
    }

    /** From joining on, what the seeds are, and whenever that changes. */
    private Flux<Input> seeds(Transport transport) {
        if (!parts.hasSeeds()) {
            return Flux.empty();
        }
        SeedResolver watch = new SeedResolver(
                parts.log().node(),
                config.seeds(),
                config.seedProvider(),
                config.defaultPort(),
                transport,
                config.environment().random(),
                () -> parts.views().currentFilling().isReady());
        return status.joined()
                .thenMany(Flux.defer(watch::changes))
                .doOnNext(seeds -> parts.log().seedsChanged(seeds.seeds()))
                .cast(Input.class);
    }
}
