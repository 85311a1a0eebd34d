package dev.grapevine.bench;

import io.nats.client.Connection;
import io.nats.client.Dispatcher;
import io.nats.client.Nats;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Core NATS with its Java client. Dispatchers have no pending limit. */
@NullMarked
final class NatsFanout implements Fanout {

    private static final String SUBJECT = "load";

    private final List<Connection> connections = new ArrayList<>();

    NatsFanout(Placement placement, Board board) throws Exception {
        String url = server(placement);
        for (int member : placement.here().toArray()) {
            Connection connection = Nats.connect(url);
            connections.add(connection);
            if (member > 0) {
                Dispatcher dispatcher = connection.createDispatcher(
                        message -> board.arrived(member - 1, Numbered.number(message.getData(), 0)));
                dispatcher.setPendingLimits(0, 0);
                dispatcher.subscribe(SUBJECT);
                connection.flush(PATIENCE);
            }
        }
    }

    /** The URL of the server, which the publisher's process starts. */
    static String server(Placement placement) throws IOException, InterruptedException {
        Broker.NATS.start(placement, """
                "$0" --addr %s --port %d &
                cat
                kill -9 $!
                """.formatted(Placement.HOST, placement.port(0)));
        return "nats://" + placement.address(0);
    }

    @Override
    public void burst(byte[] message, int count) {
        for (int i = 0; i < count; i++) {
            publish(message);
        }
    }

    @Override
    public void publish(byte[] message) {
        connections.get(0).publish(SUBJECT, message);
    }

    @Override
    public void close() {
        try {
            for (Connection connection : connections) {
                connection.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
