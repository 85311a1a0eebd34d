package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What becomes of the jobs that {@code send} gives up, above all when the node stops. */
class DeadLetterShutdownTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String QUEUE_LOG = "dev.grapevine.runtime.call.QueueState";
    private static final String SHUTDOWN_LOG = "dev.grapevine.runtime.node.NodeShutdown";

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();
    private final WorkQueue<String> mails = cluster.node(0).queue("mails", Codecs.utf8());
    private final AtomicInteger saved = new AtomicInteger();

    @BeforeEach
    void form() {
        cluster.awaitMembership(LIMIT);
    }

    @Test
    void theLogHasTheTotalOfTheJobsGivenUpAtShutdown() {
        send(537);

        List<String> lines = LogLines.of(QUEUE_LOG, this::stop);

        assertThat(lines).hasSize(2);
        assertThat(lines.get(1)).contains("queue 'mails' and 535 before it (attempts: 0, dead letters so far: 537)");
    }

    @Test
    void theLogHasTheTotalOfABurstTenSecondsLater() {
        cluster.await(mails.work(job -> Mono.error(new NonRetryableException("invalid"))), LIMIT);

        List<String> lines = LogLines.of(QUEUE_LOG, () -> {
            send(40);
            cluster.advance(Duration.ofSeconds(10));
        });

        assertThat(lines).hasSize(2).last().asString().contains("dead letters so far: 40");
    }

    @Test
    void stopWaitsUntilASubscriberHasSavedEveryDeadLetter() {
        save(mails.deadLetters(), Duration.ofMillis(10));
        send(1_000);

        assertThat(LogLines.of(SHUTDOWN_LOG, this::stop))
                .singleElement()
                .asString()
                .endsWith("may be lost: 1000 sends that became dead letters");
        assertThat(saved).hasValue(1_000);
    }

    @Test
    void stopWaitsForTheSubscriberOfSendAll() {
        save(mails.sendAll(Flux.range(0, 500).map(String::valueOf)), Duration.ofMillis(10));
        cluster.advance(Duration.ofSeconds(1));

        stop();

        assertThat(saved).hasValue(500);
    }

    @Test
    void stopWaitsForASlowSubscriberOnlyUntilTheDrainTimeout() {
        save(mails.deadLetters(), Duration.ofSeconds(1));
        send(100);

        assertThat(stop()).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(21));
    }

    @Test
    void stopAbandonsAStuckSubscriberAndLogsWhatItMissed() {
        save(mails.deadLetters(), Duration.ofDays(1));
        send(100);

        List<String> lines = LogLines.of(SHUTDOWN_LOG, () -> assertThat(stop()).isLessThan(Duration.ofSeconds(3)));

        assertThat(lines).singleElement().asString().contains("99 dead letters not yet consumed");
    }

    @Test
    void stopDoesNotWaitForASubscriberWithoutDeadLetters() {
        save(mails.deadLetters(), Duration.ofSeconds(1));

        assertThat(stop()).isLessThan(Duration.ofMillis(500));
    }

    private void save(Flux<DeadLetter<String>> letters, Duration each) {
        letters.concatMap(letter -> Mono.delay(each, cluster.scheduler())).subscribe(row -> saved.incrementAndGet());
    }

    private void send(int jobs) {
        for (int i = 0; i < jobs; i++) {
            mails.send("mail-" + i).onErrorComplete().subscribe();
        }
        cluster.advance(Duration.ofSeconds(1));
    }

    private Duration stop() {
        Duration start = cluster.time();
        cluster.await(cluster.node(0).stop(), LIMIT);
        return cluster.time().minus(start);
    }
}
