package dev.grapevine.simulation;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Publishes to one stream so that no call overtakes another. The n-th value therefore has sequence number n. */
final class NumberedStream {

    static final int MAX_LENGTH = 2 << 20;

    private static final int MAX_SMALL = 47 << 10;
    private static final int OFFSETS = 4_096;

    /** Payloads are slices of it, so they differ and take no memory. */
    private static final Bytes NOISE = noise();

    final MemberLife publisher;
    final String topic;
    final Priority priority;

    private final SimulatedCluster cluster;
    private final Topic<Envelope<Bytes>> envelopes;
    private final List<Envelope<Bytes>> values = new ArrayList<>();
    private final List<Duration> acceptedAt = new ArrayList<>();
    private final Set<MemberLife> knownTo = new HashSet<>();
    private final BitSet singles = new BitSet();
    private boolean mayBeOvertaken;

    NumberedStream(SimulatedCluster cluster, MemberLife publisher, String topic, Priority priority) {
        this.cluster = cluster;
        this.publisher = publisher;
        this.topic = topic;
        this.priority = priority;
        this.envelopes = publisher.node.topic(topic, Codecs.bytes()).envelopes();
    }

    private static Bytes noise() {
        byte[] bytes = new byte[MAX_LENGTH + OFFSETS];
        new Random(1).nextBytes(bytes);
        return Bytes.wrap(bytes);
    }

    /** Publishes messages of these lengths, unless an earlier call is pending that they could overtake. */
    void publish(List<Integer> lengths, boolean singly) {
        boolean isSimple = singly && lengths.stream().allMatch(length -> length <= MAX_SMALL);
        if (called() > accepted() && (mayBeOvertaken || !isSimple)) {
            return;
        }
        mayBeOvertaken = !isSimple;
        List<Envelope<Bytes>> batch = lengths.stream().map(this::next).toList();
        if (singly && (isSimple || batch.size() == 1)) {
            singles.set(called() - batch.size() + 1, called() + 1);
            batch.forEach(value -> follow(envelopes.publish(value, priority), 1));
        } else {
            follow(envelopes.publishAll(Flux.fromIterable(batch), priority), batch.size());
        }
    }

    private Envelope<Bytes> next(int length) {
        int number = called() + 1;
        Headers headers = number % 3 == 0 ? Headers.of("number", Integer.toString(number)) : Headers.EMPTY;
        Envelope<Bytes> value = new Envelope<>(NOISE.slice(number % OFFSETS, length), headers);
        values.add(value);
        publisher.published(length);
        return value;
    }

    private void follow(Mono<Void> call, int count) {
        call.subscribe(nothing -> {}, this::refused, () -> {
            for (int i = 0; i < count; i++) {
                acceptedAt.add(cluster.time());
            }
        });
    }

    private void refused(Throwable error) {
        if (!publisher.hasEnded()) {
            cluster.report(this + " refused a message: " + error);
        }
    }

    /** The number of messages that were passed to the node. */
    int called() {
        return values.size();
    }

    /** The number of messages whose call has completed. */
    int accepted() {
        return acceptedAt.size();
    }

    /** The number of messages whose call had completed before a time. */
    int acceptedBefore(Duration time) {
        int count = accepted();
        while (count > 0 && acceptedAt.get(count - 1).compareTo(time) >= 0) {
            count--;
        }
        return count;
    }

    /** When the call of a message completed, which is when it was published unless it was part of a bulk. */
    @Nullable Duration publishedAt(long sequence) {
        return sequence <= accepted() && singles.get((int) sequence) ? acceptedAt.get((int) sequence - 1) : null;
    }

    /** Records that these members have been sent some of the stream while there were no faults. */
    void knownTo(List<MemberLife> members) {
        knownTo.addAll(members);
    }

    boolean isKnownTo(MemberLife member) {
        return knownTo.contains(member);
    }

    Envelope<Bytes> value(long sequence) {
        return values.get((int) sequence - 1);
    }

    String describe(long sequence) {
        boolean isAccepted = sequence >= 1 && sequence <= accepted();
        return "message " + sequence + (isAccepted ? " of " + acceptedAt.get((int) sequence - 1) : "");
    }

    @Override
    public String toString() {
        return topic + "/" + priority + " of " + publisher;
    }
}
