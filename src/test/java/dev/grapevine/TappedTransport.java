package dev.grapevine;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.RSocketTransport;
import dev.grapevine.wire.Hello;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** RSocket over TCP, with a record of the node's links and of the peers that push messages to it. */
@NullMarked
final class TappedTransport implements Transport {

    private final Transport transport = RSocketTransport.create(LinkLimits.defaults(), "tapped");
    private final Set<Link> open = ConcurrentHashMap.newKeySet();
    private final Set<Origin> opened = ConcurrentHashMap.newKeySet();
    private final Map<Origin, Origin> parents = new ConcurrentHashMap<>();
    private volatile boolean isDeaf;

    /** Returns the peers with an open link. */
    Set<Origin> peers() {
        return open.stream().map(link -> link.remote().member().origin()).collect(Collectors.toSet());
    }

    /** Forgets the links that have closed. */
    void mark() {
        opened.clear();
        opened.addAll(peers());
    }

    /** Returns whether a link to a peer was open at any time since the {@link #mark}. */
    boolean wasLinkedTo(Origin peer) {
        return opened.contains(peer);
    }

    /** Returns the peer that last pushed messages of a publisher. */
    @Nullable Origin parent(Origin publisher) {
        return parents.get(publisher);
    }

    /** Discards all further incoming frames, like those in the socket buffers of a process that is about to die. */
    void deafen() {
        isDeaf = true;
    }

    @Override
    public Scheduler scheduler() {
        return transport.scheduler();
    }

    @Override
    public LinkLimits limits() {
        return transport.limits();
    }

    @Override
    public Mono<Endpoint> bind(Address address, Handshake handshake) {
        return transport.bind(address, handshake).map(TappedEndpoint::new);
    }

    @Override
    public Mono<List<Address>> resolve(Address host) {
        return transport.resolve(host);
    }

    @Override
    public Mono<List<Address>> resolveService(String service) {
        return transport.resolveService(service);
    }

    @Override
    public Mono<Void> dispose() {
        return transport.dispose();
    }

    private Link tap(Link link) {
        open.add(link);
        opened.add(link.remote().member().origin());
        link.onClose().subscribe(loss -> open.remove(link));
        return new TappedLink(link);
    }

    private final class TappedEndpoint implements Endpoint {

        private final Endpoint endpoint;

        TappedEndpoint(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        @Override
        public Address address() {
            return endpoint.address();
        }

        @Override
        public Flux<Link> accepted() {
            return endpoint.accepted().map(TappedTransport.this::tap);
        }

        @Override
        public Mono<Link> connect(Address address) {
            return endpoint.connect(address).map(TappedTransport.this::tap);
        }

        @Override
        public Mono<Void> close() {
            return endpoint.close();
        }
    }

    private final class TappedLink implements Link {

        private final Link link;

        TappedLink(Link link) {
            this.link = link;
        }

        @Override
        public Hello remote() {
            return link.remote();
        }

        @Override
        public long busyNanos() {
            return link.busyNanos();
        }

        @Override
        public boolean dialled() {
            return link.dialled();
        }

        @Override
        public Flux<List<Frame>> receive() {
            return link.receive().filter(batch -> !isDeaf).doOnNext(batch -> batch.forEach(this::received));
        }

        private void received(Frame frame) {
            if (frame instanceof DisseminationFrame.Pushed pushed) {
                parents.put(pushed.origin(), remote().member().origin());
            }
        }

        @Override
        public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
            return link.send(lane, batches);
        }

        @Override
        public Mono<LinkLoss> onClose() {
            return link.onClose();
        }

        @Override
        public void close() {
            link.close();
        }
    }
}
