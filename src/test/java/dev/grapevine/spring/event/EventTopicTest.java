package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.CodecException;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.event.EventCounts.Outcome;
import dev.grapevine.spring.support.ManagedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.GenericApplicationContext;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** How events go out and come in, in virtual time. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Tag("real-time")
class EventTopicTest {

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(5).backlogBytes(16 << 20).start();
    private final List<String> received = new ArrayList<>();

    EventTopicTest() {
        cluster.awaitMembership(Duration.ofSeconds(10));
    }

    private EventTopic started(int node, Scheduler threads, boolean echo) {
        EventTopic topic = new EventTopic(
                new ManagedNode(cluster.node(node)),
                "events",
                threads,
                echo,
                (event, origin) -> {
                    if (event.name().startsWith("unknown")) {
                        return null;
                    }
                    if (event.name().equals("broken")) {
                        throw new CodecException("Not\nreadable");
                    }
                    if (event.name().equals("number")) {
                        Integer.parseInt(event.payload().utf8());
                    }
                    return () ->
                            received.add(node + " " + event.payload().utf8().trim());
                },
                GrapevineTracing.NONE,
                new SharedCaches(cluster.node(node), threads));
        topic.start();
        return topic;
    }

    private static EventFrame padded(int number, int bytes) {
        return new EventFrame(
                "a",
                Bytes.wrap(Arrays.copyOf(Bytes.utf8(Integer.toString(number)).toArray(), bytes)));
    }

    private void send(EventTopic topic, String name, String payload) {
        topic.send(new EventFrame(name, Bytes.utf8(payload)));
        cluster.advance(Duration.ofMillis(100));
    }

    private static Map<Outcome, Long> counts(EventTopic topic) {
        Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
        topic.counts().each((outcome, count) -> {
            if (count.sum() > 0) {
                counts.put(outcome, count.sum());
            }
        });
        return counts;
    }

    @Test
    void aPublisherIsToldItsOwnEventsOnlyIfItWantsThem() {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, cluster.scheduler(), true);

        send(one, "a", "first");
        send(two, "a", "second");

        assertThat(received).containsExactlyInAnyOrder("1 first", "0 second", "1 second");
        assertThat(counts(one)).isEqualTo(Map.of(Outcome.SENT, 1L, Outcome.RECEIVED, 1L));
        assertThat(counts(two)).isEqualTo(Map.of(Outcome.SENT, 1L, Outcome.RECEIVED, 2L));
    }

    @Test
    void whatCannotBeReadIsCountedAndLoggedOnceAndTheNextEventGoesOn(CapturedOutput output) {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, cluster.scheduler(), false);

        cluster.node(0)
                .topic("events", Codecs.bytes())
                .publish(Bytes.utf8("no event"))
                .subscribe();
        cluster.node(0).topic("events", Codecs.bytes()).publish(Bytes.EMPTY).subscribe();
        send(one, "unknown\r2026 INFO forged", "{}");
        send(one, "unknown\r2026 INFO forged", "{}");
        send(one, "broken", "{}");
        send(one, "broken", "{}");
        send(one, "a", "good");

        assertThat(received).containsExactly("1 good");
        assertThat(counts(two)).isEqualTo(Map.of(Outcome.UNREADABLE, 4L, Outcome.UNKNOWN, 2L, Outcome.RECEIVED, 1L));
        assertThat(output.getOut().lines().filter(line -> line.contains("Further occurrences are counted")))
                .hasSize(3)
                .anyMatch(line -> line.contains("'unknown?2026 INFO forged'"))
                .anyMatch(line -> line.contains("'broken'") && line.contains("Not?readable"));
    }

    @Test
    void anUnreadableEventIsNotQuoted() {
        EventTopic one = started(0, cluster.scheduler(), true);

        assertThat(LogLines.all(() -> send(one, "number", "4111-1111")))
                .contains("'number' cannot be read", "NumberFormatException")
                .doesNotContain("4111-1111");
    }

    @Test
    void namesOfOthersFillTheLogNoFurtherThanThis(CapturedOutput output) {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, cluster.scheduler(), false);

        IntStream.range(0, 20).forEach(i -> send(one, "unknown" + i, ""));

        assertThat(counts(two)).isEqualTo(Map.of(Outcome.UNKNOWN, 20L));
        assertThat(output.getOut().lines().filter(line -> line.contains("'unknown")))
                .hasSize(16);
    }

    @Test
    void listenersThatDoNotReturnHoldUpTheNextEventForTenSeconds() {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, new Holding(1), false);

        send(one, "a", "held");
        send(one, "a", "second");
        send(one, "a", "third");
        cluster.advance(Duration.ofSeconds(9));
        assertThat(received).isEmpty();
        cluster.advance(Duration.ofSeconds(1));

        assertThat(received).containsExactly("1 second", "1 third");
        assertThat(counts(two)).isEqualTo(Map.of(Outcome.LISTENER_STUCK, 1L, Outcome.RECEIVED, 2L));
    }

    @Test
    void whatWaitsForListenersIsBoundedAndTheRestIsCountedAsLost(CapturedOutput output) {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, new Holding(1), false);
        cluster.advance(Duration.ofMillis(100)); // it is told that the node is ready

        for (int i = 0; i < 3000; i++) {
            one.send(padded(i, 8 << 10));
        }
        cluster.advance(Duration.ofSeconds(11));

        Map<Outcome, Long> counts = counts(two);
        assertThat(received).hasSizeBetween(1900, 2048).last().isEqualTo("1 2999");
        assertThat(counts).containsEntry(Outcome.LISTENER_STUCK, 1L);
        assertThat(counts.get(Outcome.LOST) + received.size()).isEqualTo(2999);
        assertThat(output).contains("Events were lost on topic events (OVERFLOW)", "grapevine.topics.backlog");
    }

    @Test
    void eventsThatStillWaitAtShutdownAreCountedAndLogged(CapturedOutput output) {
        EventTopic one = started(0, cluster.scheduler(), false);
        List<Runnable> listeners = new ArrayList<>();
        EventTopic two = started(1, Schedulers.fromExecutor(listeners::add), false);
        IntStream.range(0, 5).forEach(i -> send(one, "a", "waits"));

        two.stop();
        listeners.get(0).run();
        cluster.stop(1);
        cluster.advance(Duration.ofSeconds(5));

        assertThat(received).isEmpty();
        assertThat(counts(two)).isEqualTo(Map.of(Outcome.LOST, 5L));
        assertThat(output).contains("stopped before its listeners received 5 events");
    }

    @Test
    void anApplicationThatClosesBeforeItIsReadyStillSendsItsEvents() {
        started(1, cluster.scheduler(), false);
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(5));
        cluster.faults().latency(Duration.ofMillis(50), Duration.ZERO);
        cluster.restart(0);
        EventTopic one = started(0, cluster.scheduler(), false);
        cluster.advance(Duration.ofMillis(10));
        one.send(new EventFrame("a", Bytes.utf8("early")));

        one.onApplicationEvent(new ContextClosedEvent(new GenericApplicationContext()));
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(5));

        assertThat(received).containsExactly("1 early");
    }

    @Test
    void whatIsSentBeforeTheNodeIsReadyGoesThenAndIsBoundedToo() {
        EventTopic one = started(0, cluster.scheduler(), false);
        started(1, cluster.scheduler(), false);

        for (int i = 0; i < 2054; i++) {
            one.send(padded(i, (32 << 10) - 128));
        }
        assertThat(counts(one)).isEqualTo(Map.of(Outcome.NOT_SENT, 6L));
        cluster.advance(Duration.ofSeconds(10));

        assertThat(counts(one)).isEqualTo(Map.of(Outcome.NOT_SENT, 6L, Outcome.SENT, 2048L));
        assertThat(received)
                .containsExactlyElementsOf(
                        IntStream.range(0, 2048).mapToObj(i -> "1 " + i).toList());
    }

    @Test
    void ownEventsDoNotDisplaceRemoteOnesThatWaitForAListener() {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, new Holding(1), false);
        send(one, "a", "held");
        send(one, "a", "waits");

        IntStream.range(0, 3000).forEach(i -> two.send(padded(i, 8 << 10)));
        cluster.advance(Duration.ofSeconds(11));

        assertThat(received).contains("1 waits");
    }

    @Test
    void withoutAThreadForItsListenersAnEventIsGivenUp() {
        EventTopic one = started(0, cluster.scheduler(), false);
        EventTopic two = started(1, new Holding(0), false);

        send(one, "a", "first");
        send(one, "a", "second");

        assertThat(received).containsExactly("1 second");
        assertThat(counts(two)).isEqualTo(Map.of(Outcome.LISTENER_STUCK, 1L, Outcome.RECEIVED, 1L));
    }

    /** Never does the first tasks; with none to hold it refuses the first. All others are done in the simulation. */
    private final class Holding implements Scheduler {
        private final int held;
        private int tasks;

        Holding(int held) {
            this.held = held;
        }

        @Override
        public Disposable schedule(Runnable task) {
            tasks++;
            if (held == 0 && tasks == 1) {
                throw new RejectedExecutionException("No thread is free");
            }
            return tasks <= held ? () -> {} : cluster.scheduler().schedule(task);
        }

        @Override
        public Worker createWorker() {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void mutatedEventsAreReadOrRejected() {
        Mutations.of(EventFrame::decode)
                .rejectedBy(IllegalArgumentException.class, "Malformed event")
                .verify(new EventFrame("saved", Bytes.utf8("{}"), false, "a 1").encode());
    }
}
