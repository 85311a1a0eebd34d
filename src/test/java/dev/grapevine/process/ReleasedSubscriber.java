package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A member that uses only the API of the latest release. It subscribes to the topic that each line of its standard input
 * names, and prints a summary of each delivery.
 */
final class ReleasedSubscriber {

    static final String CLUSTER = "released-subscriber";
    static final String SUBSCRIBED = "SUBSCRIBED ";

    private ReleasedSubscriber() {}

    /** Name, address to listen on, seed. */
    public static void main(String[] args) throws IOException {
        Grapevine node = Grapevine.builder(CLUSTER)
                .name(args[0])
                .bind(args[1])
                .seeds(args[2])
                .build();
        node.start().block(Duration.ofMinutes(1));
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String topic = input.readLine(); topic != null; topic = input.readLine()) {
            node.topic(topic, Codecs.utf8())
                    .deliveries()
                    .subscribe(delivery -> MemberMain.tell(MemberMain.HEARD + summary(delivery), node.self()));
            MemberMain.tell(SUBSCRIBED + topic, node.self());
        }
        Runtime.getRuntime().halt(0);
    }

    private static String summary(Delivery<String> delivery) {
        return delivery instanceof Message<String> message ? summary(message.value()) : delivery.toString();
    }

    static String summary(String value) {
        return value.length() + " characters with hash " + value.hashCode();
    }
}
