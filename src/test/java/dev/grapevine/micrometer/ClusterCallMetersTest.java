package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.OutcomeUnknownException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.RequestService;
import dev.grapevine.simulation.SimulatedCluster;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** The meters of member 0, whose requests and jobs member 1 handles. */
class ClusterCallMetersTest {

    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final List<MicrometerObserver> observers = List.of(new MicrometerObserver(), new MicrometerObserver());
    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).observers(observers::get).start();

    @BeforeEach
    void join() {
        observers.get(0).bindTo(registry);
        cluster.awaitMembership(DEADLINE);
    }

    @Test
    void aRequestIsTimedUntilItsReplyArrives() {
        await(prices(1).serve(request -> Mono.delay(SECOND, cluster.scheduler()).thenReturn("42")));
        await(prices(0).request("tea"));

        assertThat(outcomes("grapevine.requests")).isEqualTo(Map.of("success", 1L));
        assertThat(seconds("grapevine.requests", "service", "prices")).isBetween(1.0, 1.1);
    }

    @Test
    void eachFailureOfARequestHasItsOwnOutcome() {
        assertThatExceptionOfType(NoResponderException.class)
                .isThrownBy(() -> await(prices(0).request("early")));
        await(prices(1)
                .serve(request -> request.value().equals("bad")
                        ? Mono.error(new IllegalArgumentException("bad"))
                        : Mono.never()));
        assertThatExceptionOfType(RemoteFailureException.class)
                .isThrownBy(() -> await(prices(0).request("bad")));
        assertThatExceptionOfType(OutcomeUnknownException.class)
                .isThrownBy(() -> await(prices(0).request("slow")));
        Disposable call = prices(0).request("slow").subscribe();
        cluster.advance(SECOND);
        call.dispose();
        cluster.advance(SECOND);

        assertThat(outcomes("grapevine.requests"))
                .isEqualTo(Map.of("no_responder", 1L, "remote_failure", 1L, "unknown", 1L, "cancelled", 1L));
    }

    @Test
    void jobsAreInTheBacklogAndOnTheTimerUntilAWorkerHasFinishedThem() {
        mails(0).send("ada").subscribe();
        mails(0).send("bob").subscribe();
        cluster.advance(Duration.ofSeconds(30));
        assertThat(gauge("grapevine.jobs.backlog")).isEqualTo(2);
        assertThat(gauge("grapevine.jobs.backlog.bytes")).isEqualTo(2 * (3 + QueueOptions.JOB_OVERHEAD_BYTES));

        await(mails(1).work(job -> Mono.empty()));
        cluster.advance(SECOND);
        assertThat(gauge("grapevine.jobs.backlog")).isZero();
        assertThat(gauge("grapevine.jobs.backlog.bytes")).isZero();
        assertThat(outcomes("grapevine.jobs")).isEqualTo(Map.of("success", 2L));
        assertThat(seconds("grapevine.jobs", "queue", "mails")).isBetween(60.0, 62.0);
    }

    @Test
    void aJobThatAlwaysFailsCountsFourRetriesAndOneDeadLetter() {
        await(mails(1).work(job -> Mono.error(new IllegalStateException("mailbox full"))));
        assertThatExceptionOfType(DeadLetterException.class).isThrownBy(() -> await(mails(0).send("ada")));

        assertThat(count("grapevine.jobs.retries")).isEqualTo(4);
        assertThat(count("grapevine.jobs.dead.letters")).isEqualTo(1);
        assertThat(outcomes("grapevine.jobs")).isEqualTo(Map.of("remote_failure", 1L));
    }

    @Test
    void jobsThatAreUnfinishedWhenTheSenderStopsLeaveTheBacklogAsDeadLetters() {
        mails(0).send("ada").onErrorComplete().subscribe();
        cluster.advance(SECOND);
        await(cluster.node(0).stop());

        assertThat(count("grapevine.jobs.dead.letters")).isEqualTo(1);
        assertThat(gauge("grapevine.jobs.backlog")).isZero();
    }

    private RequestService<String, String> prices(int member) {
        return cluster.node(member).service("prices", Codecs.utf8(), Codecs.utf8());
    }

    private WorkQueue<String> mails(int member) {
        return cluster.node(member).queue("mails", Codecs.utf8());
    }

    private void await(Mono<?> call) {
        cluster.await(call, DEADLINE);
    }

    private Map<String, Long> outcomes(String name) {
        return registry.get(name).timers().stream()
                .filter(timer -> timer.count() > 0)
                .collect(Collectors.toMap(timer -> timer.getId().getTag("outcome"), Timer::count));
    }

    private double seconds(String name, String tag, String value) {
        return registry.get(name).tags(tag, value, "outcome", "success").timer().totalTime(TimeUnit.SECONDS);
    }

    private double gauge(String name) {
        return registry.get(name).tag("queue", "mails").gauge().value();
    }

    private double count(String name) {
        return registry.get(name).tag("queue", "mails").functionCounter().count();
    }
}
