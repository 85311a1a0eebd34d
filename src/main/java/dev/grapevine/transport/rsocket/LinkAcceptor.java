package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.Handshake;
import dev.grapevine.wire.Hello;
import dev.grapevine.wire.HelloCodec;
import dev.grapevine.wire.MalformedFrameException;
import dev.grapevine.wire.Refusal;
import io.rsocket.ConnectionSetupPayload;
import io.rsocket.Payload;
import io.rsocket.RSocket;
import io.rsocket.core.RSocketServer;
import io.rsocket.exceptions.RejectedSetupException;
import io.rsocket.frame.decoder.PayloadDecoder;
import io.rsocket.util.ByteBufPayload;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs the acceptor's side of the link handshake. It validates the dialler's hello from the SETUP frame, answers the
 * dialler's single request with the local hello, and accepts the lanes in order. The link is emitted when the last lane
 * opens.
 */
final class LinkAcceptor {

    private final RSocketEndpoint endpoint;
    private final RSocketTransport transport;
    private final Handshake handshake;

    LinkAcceptor(RSocketEndpoint endpoint, RSocketTransport transport, Handshake handshake) {
        this.endpoint = endpoint;
        this.transport = transport;
        this.handshake = handshake;
    }

    /**
     * Starts the handshake of a new connection. No RSocket server is created until the first frame proves to be a
     * SETUP.
     */
    void begin(PeerConnection connection) {
        Attempt attempt = new Attempt(connection);
        connection.onSetup(attempt::serve);
        var deadline = connection
                .channel()
                .eventLoop()
                .schedule(attempt::expire, transport.limits().handshakeTimeout().toNanos(), TimeUnit.NANOSECONDS);
        attempt.deadline = () -> deadline.cancel(false);
        connection.end().then(attempt.deadline);
    }

    /** The handshake of one connection. */
    private final class Attempt implements RSocket {

        private final PeerConnection connection;
        private Runnable deadline = () -> {};
        private @Nullable RSocketLink link;
        private int openLanes;

        Attempt(PeerConnection connection) {
            this.connection = connection;
        }

        void expire() {
            if (!connection.end().isDone()) {
                connection.rejected(RejectReason.HANDSHAKE_TIMEOUT, "handshake timeout on a connection");
            }
            connection.close(LinkLoss.LOCAL);
        }

        void serve() {
            RSocketServer.create((setup, rsocket) -> Mono.fromCallable(() -> admit(setup)))
                    .payloadDecoder(PayloadDecoder.ZERO_COPY)
                    .interceptors(interceptors -> endpoint.intercept(interceptors, connection))
                    .asConnectionAcceptor()
                    .apply(connection)
                    .subscribe(
                            nothing -> {},
                            error -> connection.abort(
                                    RejectReason.MALFORMED_FRAME, "an invalid SETUP frame (" + error + ")"));
        }

        private RSocket admit(ConnectionSetupPayload setup) {
            HelloCodec.Extended received;
            try {
                received = HelloCodec.decodeExtended(setup.data());
            } catch (MalformedFrameException | IndexOutOfBoundsException e) {
                throw refuse(RejectReason.MALFORMED_FRAME, DialFailure.NOT_A_PEER, String.valueOf(e.getMessage()));
            }
            if (!endpoint.isReady()) {
                throw refuse(RejectReason.NOT_READY, DialFailure.NOT_READY, "not accepting links");
            }
            Hello remote = received.hello();
            DialFailure failure = handshake.judge(remote, received.extension(), false);
            if (failure != null) {
                throw refuse(DialFailures.counted(failure), failure, describe(failure, remote));
            }
            if (!connection.tls().isAdmitted(remote.member())) {
                throw refuse(RejectReason.NOT_TRUSTED, DialFailure.NOT_TRUSTED, TlsSession.NOT_ADMITTED);
            }
            if (!endpoint.admit(connection)) {
                throw refuse(null, DialFailure.NOT_READY, RSocketEndpoint.AT_CONNECTION_LIMIT);
            }
            connection.admit();
            handshake.admitted(received.extension());
            link = new RSocketLink(
                    connection, remote, transport.limits(), transport.codec(), transport.scheduler(), transport::nanos);
            return this;
        }

        private String describe(DialFailure failure, Hello remote) {
            boolean namesake = failure == DialFailure.FOREIGN_CLUSTER
                    && remote.cluster().equals(handshake.hello().cluster());
            return namesake
                    ? remote.member() + " belongs to another deployment of cluster '" + remote.cluster()
                            + "', with other seeds"
                    : DialFailures.describe(failure, remote);
        }

        private RejectedSetupException refuse(@Nullable RejectReason counted, DialFailure failure, String detail) {
            if (counted != null) {
                connection.rejected(counted, detail);
            }
            return new RejectedSetupException(HelloCodec.encodeRefusal(new Refusal(failure, detail)));
        }

        @Override
        public Mono<Payload> requestResponse(Payload request) {
            request.release();
            return Mono.fromSupplier(() -> ByteBufPayload.create(
                    HelloCodec.encode(handshake.hello(), handshake.extension(null), connection.alloc())));
        }

        @Override
        public Flux<Payload> requestChannel(Publisher<Payload> payloads) {
            Lane lane = StreamIds.LANES.get(openLanes++);
            RSocketLink opening = Objects.requireNonNull(link);
            payloads.subscribe(opening.receiver(lane));
            if (openLanes == StreamIds.LANES.size() && connection.isOpen()) {
                deadline.run();
                endpoint.watch(opening);
                endpoint.handOver(opening);
            }
            return opening.sender(lane);
        }
    }
}
