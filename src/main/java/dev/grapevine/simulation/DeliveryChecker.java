package dev.grapevine.simulation;

import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks the delivery guarantees of topics: no duplicates, per-publisher order, a gap for every missing message, and
 * the same content for all subscribers.
 *
 * <p>A subscription may begin anywhere in a publisher's stream. One that predates the stream must receive it from the
 * first message.
 */
final class DeliveryChecker {

    private final TreeMap<String, Stream> streams = new TreeMap<>();
    private final TreeMap<String, String> values = new TreeMap<>();
    private final TreeSet<String> parted = new TreeSet<>();
    private final Consumer<String> violations;

    /**
     * Creates a checker.
     *
     * @param violations receives a description of each violation
     */
    DeliveryChecker(Consumer<String> violations) {
        this.violations = violations;
    }

    /**
     * Records that a publisher is about to publish its first message on a topic.
     *
     * <p>Every subscriber that has received something from this publisher on any topic must then receive the stream
     * from its first message, unless the two have {@link #parted}.
     *
     * @param topic the topic
     * @param publisher identifies one epoch of the publisher
     */
    void begins(String topic, String publisher) {
        List<String> known = streams.values().stream()
                .filter(stream -> stream.publisher.equals(publisher) && stream.next > 1)
                .filter(stream -> !parted.contains(pair(stream.subscriber, publisher)))
                .map(stream -> stream.subscriber)
                .distinct()
                .toList();
        for (String subscriber : known) {
            Stream stream = stream(subscriber, topic, publisher);
            if (stream.next == 0) {
                stream.next = 1;
            }
        }
    }

    /**
     * Records that one of two members has removed the other from its view, so they start afresh when they reconnect.
     *
     * @param subscriber identifies one subscription
     * @param publisher identifies one epoch of the publisher
     */
    void parted(String subscriber, String publisher) {
        parted.add(pair(subscriber, publisher));
        for (Stream stream : streams.values()) {
            boolean concerned = stream.subscriber.equals(subscriber) && stream.publisher.equals(publisher);
            if (concerned && stream.next == 1) {
                stream.next = 0;
            }
        }
    }

    private static String pair(String subscriber, String publisher) {
        return subscriber + " of " + publisher;
    }

    /**
     * Checks a message that a subscriber received.
     *
     * @param subscriber identifies one subscription
     * @param topic the topic
     * @param publisher identifies one epoch of the publisher
     * @param sequence the sequence number, starting at 1
     * @param value the message's value
     */
    void message(String subscriber, String topic, String publisher, long sequence, String value) {
        Stream stream = stream(subscriber, topic, publisher);
        if (stream.next != 0 && sequence < stream.next) {
            stream.report(stream.seen.get(Math.toIntExact(sequence)) ? "twice" : "out of order", sequence);
        } else if (stream.next != 0 && sequence > stream.next) {
            stream.report("after a hole from " + stream.next + " that no gap reported", sequence);
        }
        stream.seen.set(Math.toIntExact(sequence));
        stream.next = Math.max(stream.next, sequence + 1);
        String first = values.putIfAbsent(topic + " " + publisher + " " + sequence, value);
        if (first != null && !first.equals(value)) {
            violations.accept(stream.name + ": message " + sequence + " has the value '" + value + "' here and '"
                    + first + "' elsewhere");
        }
    }

    /**
     * Checks a gap that a subscriber received.
     *
     * @param subscriber identifies one subscription
     * @param topic the topic
     * @param publisher identifies one epoch of the publisher
     * @param from the first missing sequence number
     * @param to the last missing sequence number, inclusive; {@code from - 1} if the size of the gap is unknown
     */
    void gap(String subscriber, String topic, String publisher, long from, long to) {
        Stream stream = stream(subscriber, topic, publisher);
        if (from > to + 1 || from < 1) {
            violations.accept(stream.name + ": an empty gap from " + from + " to " + to);
        } else if (stream.next != 0 && from != stream.next) {
            violations.accept(stream.name + ": a gap from " + from + " where " + stream.next + " was expected");
        }
        if (from <= to) { // a gap of unknown size does not fix the position of a stream that has not begun
            stream.next = Math.max(stream.next, to + 1);
        }
    }

    /**
     * Returns a subscriber's position in a publisher's stream.
     *
     * @param subscriber identifies one subscription
     * @param topic the topic
     * @param publisher identifies one epoch of the publisher
     * @return the sequence number of the last message or gap received; 0 if there was none
     */
    long last(String subscriber, String topic, String publisher) {
        return Math.max(0, stream(subscriber, topic, publisher).next - 1);
    }

    private Stream stream(String subscriber, String topic, String publisher) {
        String name = subscriber + " of topic '" + topic + "' from " + publisher;
        return streams.computeIfAbsent(name, unused -> new Stream(name, subscriber, publisher));
    }

    private final class Stream {
        private final String name;
        private final String subscriber;
        private final String publisher;
        private final BitSet seen = new BitSet();
        private long next;

        private Stream(String name, String subscriber, String publisher) {
            this.name = name;
            this.subscriber = subscriber;
            this.publisher = publisher;
        }

        private void report(String how, long sequence) {
            violations.accept(name + ": message " + sequence + " arrived " + how);
        }
    }
}
