package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JoinerClockTest {

    @ParameterizedTest
    @ValueSource(ints = {-20, -2, 0, 2})
    void runningMembersReceiveTheFirstMessageOfAJoinerWhateverItsClock(int secondsAhead) {
        Seeds.run("JoinerClockTest", 5, seed -> {
            SimulatedCluster cluster =
                    SimulatedCluster.builder().members(4).seed(seed).start();
            cluster.awaitMembership(Duration.ofSeconds(20));
            IntStream.range(0, 4).forEach(cluster::stop);
            cluster.advance(Duration.ofSeconds(30));
            List<String> received = new ArrayList<>();
            for (int node = 0; node < 3; node++) {
                cluster.restart(node);
                cluster.node(node)
                        .topic("t", Codecs.utf8())
                        .messages()
                        .subscribe(message -> received.add(message.value()));
            }
            cluster.advance(Duration.ofSeconds(1));

            cluster.faults().clock(3, Duration.ofSeconds(secondsAhead));
            cluster.restart(3);
            cluster.node(3).topic("t", Codecs.utf8()).publish("hello").subscribe();
            cluster.advance(Duration.ofSeconds(10));

            assertThat(received).containsExactly("hello", "hello", "hello");
        });
    }
}
