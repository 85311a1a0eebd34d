package dev.grapevine.runtime.node;

import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.stores.readiness.ReadinessCondition;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.call.JobStore;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.runtime.link.AddressSelector;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.runtime.link.Registration;
import dev.grapevine.runtime.link.SeedResolver;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Binds the node's port and starts its {@link NodeLoop}. */
public final class NodeBinder {

    private final NodeComponents node;
    private final NodeConfig config;
    private final NodeStatus status;
    private final LocalMember self;
    private final NodeShutdown shutdown;
    private final Mono<Void> afterBind;
    private final AddressSelector addresses = new AddressSelector();

    /** Creates the binder; {@code afterBind} is subscribed to once the node runs. */
    public NodeBinder(NodeComponents node, NodeShutdown shutdown, Mono<Void> afterBind) {
        this.afterBind = afterBind;
        this.node = node;
        this.config = node.config();
        this.status = node.status();
        this.self = node.self();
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
        // The port opens first, so that peers learn that this member is loading and wait for its state.
        return Mono.defer(() -> transport.bind(LoopbackRule.bindAddress(config), node.handshake()))
                .publishOn(transport.scheduler())
                .flatMap(endpoint -> checkTls(endpoint)
                        .then(Mono.defer(
                                () -> addresses.select(endpoint.address(), config.advertise(), firstSeeds(transport))))
                        .flatMap(address -> node.storage()
                                .load(transport.scheduler(), self::newOrigin, status::isLeaving)
                                .then(Mono.fromCallable(() -> begin(transport, endpoint, address))))
                        .onErrorResume(error -> endpoint.close().then(Mono.error(error))))
                .onErrorResume(error -> node.storage()
                        .close(
                                transport.scheduler(),
                                Duration.ofNanos(config.shutdown().total()))
                        .then(Mono.defer(transport::dispose))
                        .then(Mono.error(error)));
    }

    private Mono<?> checkTls(Endpoint endpoint) {
        return config.requiresTls()
                ? endpoint.tls()
                        .next()
                        .doOnNext(tls -> node.log().checkTlsMode(tls.mode()))
                        .switchIfEmpty(Mono.error(() -> new IllegalArgumentException(
                                "TLS is configured, but the node's custom transport has none."
                                        + " Pass the Tls, such as Tls.secret(...), to RSocketTransport.create")))
                : Mono.empty();
    }

    private Mono<List<Address>> firstSeeds(Transport transport) {
        Mono<List<String>> provided = Mono.justOrEmpty(config.seedProvider()).flatMap(SeedProvider::seeds);
        Mono<List<String>> registered = Mono.justOrEmpty(config.seedRegistry())
                .flatMap(registry -> Mono.using(
                        this::registryThread,
                        thread -> Registration.peek(registry, config.cluster()).subscribeOn(thread),
                        thread -> thread.schedule(thread::dispose)));
        return SeedResolver.resolveOnce(
                List.of(Mono.just(config.seeds()), provided, registered), config.defaultPort(), transport);
    }

    private BoundResources begin(Transport transport, Endpoint endpoint, Address address) {
        PeerLinks links = new PeerLinks(
                config.id(),
                transport.limits(),
                transport.scheduler(),
                config.environment().nanos(),
                node.observer());
        AdmissionController admission = new AdmissionController(links, transport.scheduler());
        links.onDrained(admission::resume);
        BoundResources resources = new BoundResources(transport, endpoint, links);
        Origin origin = Objects.requireNonNullElseGet(node.storage().origin(), self::newOrigin);
        status.becomeBound(resources, () -> self.describe(origin, address));
        Member described = self.member();
        node.log().bound(config.cluster(), described);
        if (config.isConfined() && config.bind() == null) {
            node.log().confinedByDefault();
        }
        node.log()
                .checkLimits(
                        config.settings().overlay().maxPeers(),
                        transport.limits().maxConnections());
        node.handshake().identify(described, links);
        node.storage().restore(node.commands());
        node.handles().maps().forEach(map -> node.commands()
                .accept(new Input.OpenStore(map, node.views().stores().of(map).expiry())));
        node.replays().open(transport.scheduler());
        node.backlog().warnings().node(node.log().node());
        node.backlog().open(described.origin(), transport.scheduler());
        Mono.defer(() -> new NodeLoop(node, resources, admission)
                        .run(seeds(transport).mergeWith(trackVoters(transport))))
                .takeUntilOther(status.stopping())
                .subscribe(null, error -> shutdown.failed(error).subscribe());
        endpoint.tls().subscribe(this::tlsChanged);
        node.ingress().open(admission);
        node.ingress()
                .followInitialSync(node.views().initialSync().changes(Schedulers.immediate()), transport.scheduler())
                .subscribe();
        node.calls().open(transport.scheduler());
        NodeViews views = node.views();
        JobStore jobs = new JobStore(
                node.hostNode(),
                described.origin(),
                transport.scheduler(),
                node.storage(),
                views.initialSync(),
                views.joinState(),
                views::badLinks);
        node.calls().runJobs(jobs).and(status.failure()).subscribe(null, error -> shutdown.failed(error)
                .subscribe());
        node.views().stores().tracker().run().subscribe();
        afterBind.subscribe();
        return resources;
    }

    private void tlsChanged(TlsStatus status) {
        node.views().tlsChanged(status);
        node.observer().tlsChanged(status);
    }

    /** Emits when the application first uses a majority, on any thread. */
    private Mono<Input> trackVoters(Transport transport) {
        return node.views()
                .quorum()
                .tracked()
                .<Input>thenReturn(new Input.TrackVoters())
                .publishOn(transport.scheduler())
                .onErrorComplete(RejectedExecutionException.class);
    }

    /** Emits the resolved seed addresses from the join on, and again whenever they change. */
    private Flux<Input> seeds(Transport transport) {
        if (!node.hasSeeds()) {
            return Flux.empty();
        }
        SeedResolver watch = new SeedResolver(
                node.log().node(),
                self.member().address(),
                config.seeds(),
                config.seedProvider(),
                register(transport),
                config.defaultPort(),
                config.expectedMembers() > 1,
                transport,
                config.environment().random(),
                this::phase);
        return status.joined()
                .thenMany(Flux.defer(watch::changes))
                .doOnNext(seeds -> node.log().seedsChanged(seeds.seeds()))
                .doOnNext(seeds ->
                        addresses.check(node.log().node(), self.member().address(), seeds.seeds()))
                .cast(Input.class);
    }

    /** The registry gets a thread of its own, so that a database that hangs delays nothing else. */
    private Scheduler registryThread() {
        Environment environment = config.environment();
        return config.ownsThreads()
                ? new UserThreads("grapevine-" + config.cluster() + "-seeds", 1, environment.nanos())
                : Schedulers.fromExecutor(environment.lifecycle()::schedule);
    }

    private @Nullable Registration register(Transport transport) {
        SeedRegistry registry = config.seedRegistry();
        if (registry == null) {
            return null;
        }

        Registration registration = new Registration(
                registry,
                config.cluster(),
                self.member().address(),
                node.log().node(),
                transport.scheduler(),
                registryThread(),
                address -> node.views().members().members().stream()
                        .anyMatch(member -> member.address().equals(address)),
                () -> phase() == SeedResolver.Phase.READY);
        status.registered(registration);
        return registration;
    }

    private SeedResolver.Phase phase() {
        if (node.views().initialSync().get().isReady()) {
            return SeedResolver.Phase.READY;
        }
        List<String> unmet = node.views().initialSync().get().unmetConditions();
        boolean isSearching = node.views().members().members().size() <= 1
                || unmet.contains(ReadinessCondition.SEEDS.label())
                || unmet.contains(ReadinessCondition.SEED_ANSWER.label());
        return isSearching ? SeedResolver.Phase.SEARCHING : SeedResolver.Phase.STARTING;
    }
}
