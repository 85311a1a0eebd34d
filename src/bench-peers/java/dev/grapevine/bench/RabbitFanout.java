package dev.grapevine.bench;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * RabbitMQ's fanout exchange by the client of Spring AMQP. Each receiver has a connection and an exclusive queue that goes with
 * it, as with Spring Cloud Bus, but acknowledges automatically, and messages are not persistent. The broker holds back the
 * publisher.
 */
final class RabbitFanout implements Fanout {

    private static final String EXCHANGE = "load";

    /**
     * Ports and files are its own, and all is on loopback, so that it disturbs no other broker. It has no plugins, and runs as
     * under systemd, which is without a script that looks after it.
     */
    private static final String SCRIPT = """
            export HOME="$(mktemp -d)"
            export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=%s
            export RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT=%s RABBITMQ_DIST_PORT=%s
            export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"
            export RABBITMQ_NODENAME=bench@localhost RUNNING_UNDER_SYSTEMD=true
            export RABBITMQ_MNESIA_BASE="$HOME" RABBITMQ_LOG_BASE="$HOME" RABBITMQ_PID_FILE="$HOME/pid"
            export RABBITMQ_ENABLED_PLUGINS_FILE="$HOME/plugins"
            export RABBITMQ_CONFIG_FILE="$HOME/none.conf" RABBITMQ_CONF_ENV_FILE="$HOME/none"
            epmd &
            epmd=$!
            "$0" &
            cat
            kill -9 $! $epmd
            wait
            rm -r "$HOME"
            """;

    private final List<Connection> connections = new ArrayList<>();
    private final Channel publisher;

    RabbitFanout(Placement placement, Board board) throws Exception {
        ConnectionFactory factory = factory(placement);
        for (int member : placement.here().toArray()) {
            Connection connection = factory.newConnection();
            connections.add(connection);
            if (member > 0) {
                receive(connection.createChannel(), board, member - 1);
            }
        }
        publisher = connections.get(0).createChannel();
        publisher.exchangeDeclare(EXCHANGE, "fanout");
    }

    /** Connects to the broker, which the publisher's process starts. */
    static ConnectionFactory factory(Placement placement) throws IOException, InterruptedException {
        String[] ports = FanoutCluster.freePorts(2).split(",");
        Broker.RABBITMQ.start(placement, SCRIPT.formatted(ports[0], placement.port(0), ports[1]));
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(Placement.HOST);
        factory.setPort(placement.port(0));
        return factory;
    }

    private static void receive(Channel channel, Board board, int receiver) throws IOException {
        channel.exchangeDeclare(EXCHANGE, "fanout");
        String queue = channel.queueDeclare().getQueue();
        channel.queueBind(queue, EXCHANGE, "");
        channel.basicConsume(
                queue,
                true,
                (consumer, message) -> board.arrived(receiver, Numbered.number(message.getBody(), 0)),
                consumer -> {});
    }

    @Override
    public void burst(byte[] message, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            publish(message);
        }
    }

    @Override
    public void publish(byte[] message) throws IOException {
        publisher.basicPublish(EXCHANGE, "", null, message);
    }

    @Override
    public void close() {
        connections.forEach(Connection::abort);
    }
}
