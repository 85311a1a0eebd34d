package dev.grapevine.swarm;

import dev.grapevine.swarm.Publication.Source;
import dev.grapevine.topic.Gap;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** What one subscription to a topic or pattern has received. */
@NullMarked
final class Inbox {

    enum Kind {
        LIVE,
        /** It is also owed what the running publishers have sent before. */
        REPLAY,
        /** It is slow, and the publishers wait for it. */
        BACKPRESSURE,
        /** It is slow, and its buffer overflows. */
        DROPPING
    }

    record Receipt(Publication message, long at) {}

    record Report(Gap<String> gap, long at) {}

    final Instance instance;
    final String topic;
    final Kind kind;
    final long since;
    final BitSet received = new BitSet();
    final Map<Source, Receipt> latest = new HashMap<>();
    final List<Report> gaps = new ArrayList<>();

    /** The messages that it is owed, and whose arrival has yet to be checked. */
    final List<Publication> awaited = new ArrayList<>();

    boolean isOpen = true;

    Inbox(Instance instance, String topic, Kind kind, long since) {
        this.instance = instance;
        this.topic = topic;
        this.kind = kind;
        this.since = since;
    }

    boolean isSlow() {
        return kind == Kind.BACKPRESSURE || kind == Kind.DROPPING;
    }

    boolean has(Publication message) {
        return received.get(message.number());
    }

    boolean knows(Instance publisher, String name) {
        return latest.keySet().stream()
                .anyMatch(source ->
                        source.publisher().equals(publisher) && source.topic().equals(name));
    }

    /** Returns whether a gap names a message. */
    boolean hasGap(Source source, long sequence) {
        return gaps.stream()
                .map(Report::gap)
                .anyMatch(gap -> isOf(gap, source)
                        && gap.priority() == source.priority()
                        && gap.from() <= sequence
                        && sequence <= gap.to());
    }

    /** Returns whether an open-ended gap has followed a message, or has arrived since a time and still applied to it. */
    boolean hasOpenGap(Publication message, long from) {
        Source source = message.source();
        Receipt last = latest.get(source);
        long earliest = last == null || last.message.sequence() > message.sequence()
                ? from
                : Math.min(message.at(), Math.max(from, last.at));
        return gaps.stream()
                .anyMatch(report -> report.gap.isOpenEnded() && report.at >= earliest && isOf(report.gap, source));
    }

    List<String> describeGaps(Source source) {
        return gaps.stream()
                .filter(report -> isOf(report.gap, source))
                .map(report -> "%s %d..%s at %d"
                        .formatted(
                                report.gap.reason(),
                                report.gap.from(),
                                report.gap.isOpenEnded() ? "" : report.gap.to(),
                                report.at))
                .toList();
    }

    /** A pattern's gap for all of its topics bears its own name. */
    private boolean isOf(Gap<String> gap, Source source) {
        return gap.publisher().equals(source.publisher().origin)
                && (gap.topic().equals(source.topic()) || gap.topic().equals(topic));
    }

    @Override
    public String toString() {
        return "%s subscriber of %s since %d".formatted(kind, instance, since);
    }
}
