package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A simulated cluster with publishers and subscribers that count, and check that every sequence is a message or part of a gap. */
final class FlowScenario {

    static final int MIB = 1 << 20;
    static final Bytes SMALL = Bytes.wrap(new byte[100]);
    static final Bytes KIB = Bytes.wrap(new byte[1024]);

    final SimulatedCluster cluster;
    long backlogMessages;
    long backlogBytes;
    long peakBacklogBytes;

    FlowScenario(SimulatedClusterBuilder builder) {
        cluster = builder.observers(node -> new GrapevineObserver() {
                    @Override
                    public void backlogChanged(long messages, long bytes) {
                        backlogMessages = messages;
                        backlogBytes = bytes;
                        peakBacklogBytes = Math.max(peakBacklogBytes, bytes);
                    }
                })
                .start();
        cluster.awaitMembership(Duration.ofSeconds(20));
    }

    Topic<Bytes> topic(int node) {
        return topic(node, "t");
    }

    Topic<Bytes> topic(int node, String name) {
        return cluster.node(node).topic(name, Codecs.bytes());
    }

    static Flux<Bytes> burst(int count, Bytes payload) {
        return Flux.range(0, count).map(i -> payload);
    }

    Mono<Long> work(long micros) {
        return Mono.delay(Duration.ofNanos(micros * 1000), cluster.scheduler());
    }

    /** The virtual time that a call takes. */
    Duration time(Mono<?> call) {
        Duration start = cluster.time();
        cluster.await(call, Duration.ofMinutes(5));
        return cluster.time().minus(start);
    }

    void pass(int seconds) {
        cluster.advance(Duration.ofSeconds(seconds));
    }

    /** A subscriber that takes so long for each message. */
    Reader read(Topic<Bytes> topic, long micros) {
        Reader reader = stuck(topic);
        reader.resume(micros);
        return reader;
    }

    /** A subscriber that requests nothing until it is resumed. */
    Reader stuck(Topic<Bytes> topic) {
        return topic.deliveries().subscribeWith(new Reader());
    }

    final class Reader extends BaseSubscriber<Delivery<Bytes>> {
        private final Map<List<Object>, Long> last = new HashMap<>();
        private long micros;
        long received;
        long lost;

        void resume(long microsEach) {
            micros = microsEach;
            request(1);
        }

        void pause() {
            micros = -1;
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {}

        @Override
        protected void hookOnNext(Delivery<Bytes> delivery) {
            if (delivery instanceof Message<Bytes> message) {
                received++;
                follows(List.of(message.publisher(), message.priority()), message.sequence(), message.sequence());
            } else if (delivery instanceof Gap<Bytes> gap && !gap.isOpenEnded()) {
                lost += gap.count();
                follows(List.of(gap.publisher(), gap.priority()), gap.from(), gap.to());
            }
            if (micros > 0) {
                work(micros).subscribe(done -> request(1));
            } else if (micros == 0) {
                request(1);
            }
        }

        private void follows(List<Object> stream, long from, long to) {
            Long before = last.put(stream, to);
            if (before != null && from != before + 1) {
                cluster.report(from + " follows " + before);
            }
        }

        void assertAccountsFor(long count) {
            cluster.runUntil(() -> received + lost >= count, Duration.ofMinutes(5));
            assertThat(received + lost).as("received or lost").isEqualTo(count);
        }

        void assertReceives(long count) {
            assertAccountsFor(count);
            assertThat(lost).as("lost").isZero();
        }
    }
}
