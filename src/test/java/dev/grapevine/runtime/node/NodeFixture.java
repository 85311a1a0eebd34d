package dev.grapevine.runtime.node;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** The components of a node that expects three members and has no network. Subscribers run on the calling thread. */
@NullMarked
final class NodeFixture {

    static final Member SELF = member(1);

    /** The names of the observer methods that were called, in order. */
    final List<String> observed = new ArrayList<>();

    final NodeComponents node;
    final PeerLinks links;
    private final Scheduler eventLoop;

    NodeFixture(Scheduler eventLoop) {
        this.eventLoop = eventLoop;
        Scheduler caller = Schedulers.immediate();
        GrapevineObserver observer = (GrapevineObserver) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {GrapevineObserver.class},
                (proxy, method, arguments) -> observed.add(method.getName()));
        this.node = NodeComponents.of(new NodeConfig(
                "test",
                SELF.name(),
                SELF.address(),
                null,
                List.of(),
                null,
                null,
                1,
                3,
                "",
                Map.of(),
                SELF.id(),
                SELF.origin().epoch(),
                NodeSettings.defaults(),
                1L << 30,
                1L << 30,
                1L << 20,
                Duration.ZERO,
                ShutdownTimeouts.of(null, null, NodeSettings.defaults()),
                null,
                SyncPolicy.EVERY_SECOND,
                this::transport,
                false,
                true,
                new Environment(caller, caller, caller, () -> 0, () -> 0, new SplittableRandom(1)),
                false,
                observer));
        this.links = new PeerLinks(SELF.id(), LinkLimits.defaults(), eventLoop, () -> 0, node.observer());
        node.self().describe(SELF.origin(), SELF.address());
    }

    static Member member(int number) {
        return new Member(
                new Origin(new MemberId(number, 0), 1), "m" + number, new Address("127.0.0.1", number), "", Map.of());
    }

    static Step step(Effect... effects) {
        return new Step(new Input.Proceed(), new Time(0, 0), List.of(effects));
    }

    NodeLoop loop() {
        return new NodeLoop(
                node, new BoundResources(transport(), answering(Endpoint.class, Flux.never()), links), admission());
    }

    AdmissionController admission() {
        return new AdmissionController(links, eventLoop);
    }

    private Transport transport() {
        return (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(),
                new Class<?>[] {Transport.class},
                (proxy, method, arguments) -> method.getName().equals("limits") ? LinkLimits.defaults() : eventLoop);
    }

    private static <T> T answering(Class<T> type, Object result) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> result));
    }
}
