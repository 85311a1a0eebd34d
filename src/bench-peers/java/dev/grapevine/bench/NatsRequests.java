package dev.grapevine.bench;

import io.nats.client.Connection;
import io.nats.client.Nats;
import io.nats.client.Options;
import reactor.core.publisher.Mono;

/**
 * Core NATS requests to a queue group. Responders reply on the thread of their dispatcher.
 *
 * <p>The client sets {@code dontForceFlushOnRequest}. Without that option, it reaches less than half the throughput.
 */
final class NatsRequests implements Requests {

    private static final String SUBJECT = "load";

    private final Connection connection;

    NatsRequests(Placement placement, Tally tally) throws Exception {
        // By default the client flushes each request separately, which more than halves its throughput.
        connection = Nats.connect(Options.builder()
                .server(NatsFanout.server(placement))
                .dontForceFlushOnRequest()
                .build());
        if (!placement.publishesHere()) {
            connection
                    .createDispatcher(request -> {
                        tally.add(Numbered.number(request.getData(), 0));
                        connection.publish(request.getReplyTo(), request.getData());
                    })
                    .subscribe(SUBJECT, "responders");
            connection.flush(Fanout.PATIENCE);
        }
    }

    @Override
    public Mono<Long> request(byte[] message) {
        return Mono.fromFuture(() -> connection.request(SUBJECT, message))
                .map(reply -> Numbered.number(reply.getData(), 0));
    }
}
