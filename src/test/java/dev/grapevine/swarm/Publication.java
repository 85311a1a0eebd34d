package dev.grapevine.swarm;

import static dev.grapevine.swarm.Timeline.TRANSFER;

import dev.grapevine.topic.Priority;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A message as its publisher sent it. Its number is unique in its workload, and its sequence in its source. */
@NullMarked
record Publication(int number, Source source, long sequence, long at) {

    /** The time that the announcement of a leave may take. */
    private static final long LEAVE = 100;

    /** The messages of one source are ordered. */
    record Source(Instance publisher, String topic, Priority priority) {}

    Instance publisher() {
        return source.publisher;
    }

    /** Returns whether the message has had time to reach an instance, or the news of its publisher's end has. */
    boolean isDue(Instance receiver, SwarmRun run) {
        Timeline timeline = run.timeline;
        Instance publisher = publisher();
        long from = timeline.now() - TRANSFER;
        return at < from
                && (publisher.isRunning() || publisher.exitedAt < from - Timeline.RECOVERY)
                && timeline.during(from, timeline.now())
                        .noneMatch(outage -> outage.separates(publisher, receiver)
                                || (outage.separates() && (run.hasPartialViews() || !publisher.isRunning())));
    }

    /** Returns whether the publisher has ended without a chance to get the message to an instance. */
    boolean isStranded(Instance receiver, Timeline timeline) {
        Instance publisher = publisher();
        return !publisher.isRunning()
                && !hadContact(timeline, publisher, receiver, at)
                && (publisher.wasKilled
                        || !timeline.wereConnected(publisher, receiver, publisher.leftAt, publisher.exitedAt));
    }

    /** Returns whether the message is critical and so late that it may arrive after its publisher's final digest. */
    boolean racesWithStop(long now) {
        return source.priority == Priority.CRITICAL && at >= Math.max(publisher().leftAt, now - TRANSFER);
    }

    /** Returns whether it followed its publisher's leave, and none of some received messages did. */
    boolean isFirstAfterLeave(Stream<Publication> received) {
        Instance publisher = publisher();
        return at >= publisher.leftAt
                && publisher.leftAt < publisher.exitedAt
                && received.noneMatch(
                        other -> other.publisher().equals(publisher) && other.at > publisher.leftAt + LEAVE);
    }

    /** Returns whether no remaining member has been in contact with the publisher since an instance started. */
    boolean isFromStranger(Instance receiver, Timeline timeline) {
        return isStranded(receiver, timeline)
                && timeline.servingSince(timeline.now()).stream()
                        .noneMatch(other -> hadContact(timeline, publisher(), other, receiver.startedAt));
    }

    /** Returns since when the publisher had been separated from an instance at a time, or that time if it was not. */
    long cutOffSince(Instance receiver, long time, Timeline timeline) {
        long from = timeline.during(time, time)
                .filter(outage -> outage.separates(publisher(), receiver))
                .mapToLong(Outage::from)
                .min()
                .orElse(time);
        return from < time ? cutOffSince(receiver, from, timeline) : time;
    }

    /** Returns whether two instances have been connected for the time of a transfer, at some point since a time. */
    private static boolean hadContact(Timeline timeline, Instance one, Instance other, long since) {
        long from = Math.max(since, Math.max(one.readyAt, other.readyAt));
        long until = Math.min(timeline.now(), Math.min(one.exitedAt, other.exitedAt));
        return LongStream.concat(
                        LongStream.of(from),
                        timeline.during(from, until).mapToLong(outage -> outage.to() + outage.recovery() + 1))
                .anyMatch(start ->
                        start + TRANSFER <= until && timeline.wereConnected(one, other, start, start + TRANSFER));
    }

    @Override
    public String toString() {
        return "%s %s #%d of %s from %d".formatted(source.topic, source.priority, sequence, publisher(), at);
    }
}
