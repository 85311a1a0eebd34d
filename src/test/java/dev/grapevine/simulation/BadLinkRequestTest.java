package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Member 1 calls member 0, the only responder. */
@NullMarked
@Tag("ci")
class BadLinkRequestTest {

    private static final byte[] SMALL = {1};

    private final List<Throwable> errors = new ArrayList<>();

    private static SimulatedCluster start(int members) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(members).seed(1).start();
        service(cluster, 0, "echo").serve(request -> Mono.just(request.value())).subscribe();
        cluster.advance(ofSeconds(10));
        cluster.await(service(cluster, 1, "echo").request(SMALL), ofSeconds(1));
        return cluster;
    }

    private static RequestService<byte[], byte[]> service(SimulatedCluster cluster, int member, String name) {
        return cluster.node(member).service(name, Codecs.byteArray(), Codecs.byteArray());
    }

    @ParameterizedTest
    @CsvSource({"2, 3", "2, 9", "3, 6", "3, 8", "3, 25", "5, 9"})
    void requestsQueuedDuringAPauseOfTheCallerSucceed(int members, int seconds) {
        SimulatedCluster cluster = start(members);
        List<byte[]> replies = new ArrayList<>();
        cluster.stall(1, ofSeconds(seconds));
        for (int i = 0; i < 10 * seconds; i++) {
            service(cluster, 1, "echo").request(SMALL).subscribe(replies::add, errors::add);
            cluster.advance(ofMillis(100));
        }
        cluster.advance(ofSeconds(3));

        assertThat(errors).isEmpty();
        assertThat(replies).hasSize(10 * seconds);
    }

    @Test
    void aCallThatIsLostInAPauseOfTheCallerNamesThePause() {
        SimulatedCluster cluster = start(3);
        service(cluster, 0, "watch").serve(request -> Flux.never()).subscribe();
        cluster.advance(ofSeconds(1));
        service(cluster, 1, "watch").stream(SMALL).subscribe(value -> {}, errors::add);
        cluster.advance(ofSeconds(1));
        cluster.stall(1, ofSeconds(9));
        cluster.advance(ofSeconds(12));

        assertThat(errors).singleElement().asString().contains("this node was paused for 90");
    }

    @ParameterizedTest
    @CsvSource({"5, 0, 1, 10000", "1, 0, 1, 10000", "5, 0, 4, 500000", "100, 0.03, 1, 10000"})
    void smallRepliesOvertakeStreams(int megabits, double loss, int streams, int replyBytes) {
        SimulatedCluster cluster = start(3);
        byte[] reply = new byte[replyBytes];
        service(cluster, 0, "export")
                .serve(request -> Mono.just(reply).repeat())
                .subscribe();
        cluster.advance(ofSeconds(1));
        cluster.faults().thinLink(1, megabits * 125_000L);
        cluster.faults().lossyLink(1, loss);
        cluster.faults().distantLink(1, ofMillis(20));
        List<Integer> streamed = new ArrayList<>();
        Flux.range(0, streams)
                .flatMap(stream -> service(cluster, 1, "export").stream(SMALL).map(value -> stream), streams, 1_024)
                .subscribe(streamed::add, errors::add);

        for (int i = 0; i < 20; i++) {
            cluster.advance(ofSeconds(1));
            Duration sent = cluster.time();
            cluster.await(service(cluster, 1, "echo").request(SMALL), ofSeconds(11));
            assertThat(cluster.time().minus(sent)).isLessThan(ofSeconds(4));
        }

        assertThat(errors).isEmpty();
        assertThat(streamed.stream().distinct()).hasSize(streams);
    }
}
