package dev.grapevine.protocol.topics.replay;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.replay.ReplayCursor.Step;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Range;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One subscription that starts with the retained messages. It asks the members for their history, and then delivers all
 * streams in the order of publication, within the subscriber's demand, until it has caught up with them. Live messages
 * wait until then, unless they are critical.
 *
 * <p>Streams that are discovered later, and those of silent publishers, catch up one at a time and delay no other.
 */
final class ReplaySession {

    /** The position of a live stream with no deliveries yet, which may turn out to start earlier than advertised. */
    static final long ANYWHERE = 0;

    private record Stream(Origin origin, String name) {}

    private final long subscription;
    private final String topic;
    private final ReplaySources sources;
    private final long startedAt;
    private final ReplaySurvey survey;

    /** The streams that have caught up, with their next sequence, which reveals duplicates and holes. */
    private final Map<Stream, Long> live = new HashMap<>();

    /** The streams that are catching up. After the merge, the first is being served. */
    private final Map<Stream, ReplayCursor> behind = new LinkedHashMap<>();

    /** The publishers with history beyond {@link Limits#REPLAY_STREAMS}, and whether that was reported. */
    private final Map<Origin, Boolean> overflowed = new LinkedHashMap<>();

    /** The starts of the open-ended gaps that may be due twice: for a silence, and for the death that ends it. */
    private final Map<Stream, Long> openEnds = new HashMap<>();

    private @Nullable ReplayMerge merge;
    private int demand;
    private boolean awaitsDemand;
    private boolean hasEndedHistory;

    ReplaySession(long subscription, String topic, ReplaySources sources, long now) {
        this.subscription = subscription;
        this.topic = topic;
        this.sources = sources;
        this.startedAt = now;
        this.merge = new ReplayMerge(this, sources);
        this.survey = new ReplaySurvey(this, sources, now);
    }

    long subscription() {
        return subscription;
    }

    String topic() {
        return topic;
    }

    ReplaySurvey survey() {
        return survey;
    }

    long startedAt() {
        return startedAt;
    }

    long sinceStart(long time) {
        return time - startedAt;
    }

    /** Returns whether a message of this publication time can still be reported as history. */
    boolean isHistory(long time) {
        return !hasEndedHistory && sinceStart(time) < 0;
    }

    /** Queues a stream that has history; {@code startsNow} is where a live subscription would start. */
    @Nullable ReplayCursor begin(Origin origin, String name, long startsNow) {
        if (!mayReplay(name)) {
            if (!StreamName.isCausal(name)) {
                overflowed.putIfAbsent(origin, false);
                sources.ready(this);
            }
            return null;
        }
        return add(new ReplayCursor(this, origin, name, startsNow, sources));
    }

    /** Queues a stream whose messages before a sequence have been delivered. */
    private ReplayCursor resume(Stream stream, long next) {
        live.remove(stream);
        ReplayCursor cursor = new ReplayCursor(this, stream.origin, stream.name, next, sources);
        cursor.skipHistory();
        return add(cursor);
    }

    private ReplayCursor add(ReplayCursor cursor) {
        behind.put(new Stream(cursor.origin(), cursor.name()), cursor);
        if (merge != null) {
            merge.add(cursor);
        }
        sources.ready(this);
        return cursor;
    }

    /** Handles a stream that its publisher reported. */
    void found(Origin origin, StreamHistory history, @Nullable PublicationTimes times) {
        Stream stream = new Stream(origin, history.topic());
        ReplayCursor cursor = behind.get(stream);
        if (cursor == null && isSubscribed(stream.name)) {
            KnownStream known = sources.find(origin, stream.name);
            long startsNow = (known != null ? known.last() : history.last()) + 1;
            Long next = live.get(stream);
            if (next == null && startsNow > 1) {
                cursor = begin(origin, stream.name, startsNow);
            } else if (next == null ? mayReplay(stream.name) : next != ANYWHERE && next < startsNow) {
                cursor = resume(stream, next == null ? 1 : next);
            }
        }
        if (cursor != null) {
            cursor.found(history, times);
        }
    }

    private boolean isSubscribed(String name) {
        return StreamName.isPattern(topic)
                ? StreamName.matches(topic, name)
                : StreamName.topic(name).equals(topic);
    }

    /** Handles the end of a publisher's report. */
    void foundAll(Origin origin) {
        openEnds.keySet().removeIf(stream -> stream.origin.equals(origin)); // from now on, a gap is a new loss
        behind.values().stream()
                .filter(cursor -> cursor.origin().equals(origin))
                .forEach(ReplayCursor::foundAll);
    }

    /** Reports a member that did not say what it has published. Its known streams report for themselves. */
    void silent(Origin member, Effects out) {
        Stream stream = new Stream(member, topic);
        if (merge != null) {
            merge.skip(member);
        }
        if (!behind.containsKey(stream)) {
            unheard(member, topic, 1, out);
        }
    }

    boolean hasSeveralPublishers() {
        return behind.keySet().stream().map(Stream::origin).distinct().limit(2).count() > 1;
    }

    /** Handles a live delivery. */
    void delivered(Effect.Deliver messages, long now, Effects out) {
        Stream stream = new Stream(messages.origin(), messages.topic());
        long first = messages.first();
        ReplayCursor cursor = cursorFor(stream, first);
        if (cursor != null) {
            if (!cursor.delivered(messages, now)) {
                awaitDemand(out); // makes a subscriber with backpressure pause the publishers
            }
            return;
        }
        Range rest = takeLive(stream, first, first + messages.payloads().size() - 1);
        if (rest.count() > 0) {
            List<Bytes> payloads = rest.of(messages.payloads(), first);
            Effect.Deliver given = new Effect.Deliver(messages.topic(), messages.origin(), rest.from(), payloads);
            out.add(new Effect.Replayed(subscription, given));
        }
    }

    /** Handles a live gap. */
    void lost(Effect.Gap gap, Effects out) {
        Stream stream = new Stream(gap.origin(), gap.topic());
        ReplayCursor cursor = cursorFor(stream, gap.from());
        if (cursor != null) {
            cursor.lost(gap);
            return;
        }
        Range rest = takeLive(stream, gap.from(), gap.to());
        if (rest.count() > 0) {
            giveUp(new Effect.Gap(gap.topic(), gap.origin(), rest.from(), rest.to()), out);
        }
    }

    /** Returns the cursor behind which a live sequence must wait, or null if it is passed on at once. */
    private @Nullable ReplayCursor cursorFor(Stream stream, long first) {
        Long next = live.get(stream);
        if (next == null) {
            ReplayCursor cursor = behind.get(stream);
            if (cursor != null) {
                sources.ready(this);
                return cursor;
            } else if (first > 1) {
                return begin(stream.origin, stream.name, first);
            } else if (!mayReplay(stream.name)) {
                return null;
            }
            live.put(stream, first);
        }
        long from = next == null || next == ANYWHERE ? first : next;
        return first > from || (merge != null && !StreamName.isCritical(stream.name)) ? resume(stream, from) : null;
    }

    /** Returns the part of a live range that is new to the subscriber, and moves past it. */
    private Range takeLive(Stream stream, long first, long last) {
        Long next = live.get(stream);
        if (next != null && next <= last) {
            live.put(stream, last + 1);
        }
        return new Range(next == null ? first : Math.max(first, next), last);
    }

    /** Reports a publisher's possible tail loss, or defers the report if the stream is still catching up. */
    void unheard(Origin publisher, String name, long next, Effects out) {
        Stream stream = new Stream(publisher, name);
        ReplayCursor cursor = behind.get(stream);
        if (cursor != null) {
            cursor.unheard();
        } else {
            long from =
                    live.containsKey(stream) || !mayReplay(name) ? Math.max(next, live.getOrDefault(stream, 1L)) : 1;
            openEnd(publisher, name, from, survey.isWaiting(), out);
        }
    }

    /** A causal stream that matches a pattern is delivered live only, and so is any stream beyond the limit. */
    private boolean mayReplay(String name) {
        return live.size() + behind.size() < Limits.REPLAY_STREAMS && !StreamName.isCausal(name);
    }

    /** Returns how many more messages the subscriber accepts. */
    int demand() {
        return demand;
    }

    void demand(int messages) {
        demand = messages;
        awaitsDemand = false;
        sources.ready(this);
    }

    void awaitDemand(Effects out) {
        if (!awaitsDemand) {
            awaitsDemand = true;
            out.add(new Effect.ReplayAvailable(subscription));
        }
    }

    void deliver(Effect.Deliver messages, Effects out) {
        // Demand counts messages, but a large one uses more than one unit, so ask the subscriber again after each.
        boolean isLarge = Limits.isLarge(messages.payloads().get(0).length());
        demand = isLarge
                ? 0
                : Math.max(0, demand - messages.payloads().size()); // more may be in flight behind a large one
        out.add(new Effect.Replayed(subscription, messages));
    }

    void started(Origin origin, String name, long first, long startsNow, Effects out) {
        out.add(new Effect.ReplayStarted(subscription, name, origin, first, startsNow));
    }

    void giveUp(Effect.Gap gap, Effects out) {
        out.add(new Effect.ReplayGap(subscription, gap));
    }

    /** Reports an open-ended gap, unless the publisher's silence or death has just caused the same one. */
    void openEnd(Origin origin, String name, long from, boolean mayRepeat, Effects out) {
        Stream stream = new Stream(origin, name);
        Long reported = openEnds.remove(stream);
        if (reported == null || reported != from) {
            giveUp(new Effect.Gap(name, origin, from, from - 1), out);
            if (mayRepeat && openEnds.size() < Limits.REPLAY_STREAMS) {
                openEnds.put(stream, from);
            }
        }
    }

    boolean hasEndedHistory() {
        return hasEndedHistory;
    }

    void endHistory(Effects out) {
        hasEndedHistory = true;
        out.add(new Effect.ReplayCaughtUp(subscription));
    }

    /** Advances as far as possible. */
    void proceed(long now, Effects out) {
        boolean isSurveyed = survey.proceed(now, out);
        overflowed.replaceAll((publisher, isReported) -> {
            if (!isReported) {
                giveUp(new Effect.Gap(topic, publisher, 1, 0), out);
            }
            return true;
        });
        if (merge != null && isSurveyed && merge.proceed(now, out)) {
            merge = null;
        }
        if (merge == null) {
            catchUpInTurn(now, out);
        }
    }

    private void catchUpInTurn(long now, Effects out) {
        ReplayCursor cursor = first();
        for (int others = behind.size() - 1; others > 0 && cursor != null && cursor.isStuck(now); others--) {
            cursor.suspend(); // a stuck stream must not block the others
            Stream stream = new Stream(cursor.origin(), cursor.name());
            behind.remove(stream);
            behind.put(stream, cursor);
            cursor = first();
        }
        while (cursor != null && cursor.advance(Long.MAX_VALUE, now, out) == Step.CAUGHT_UP) {
            caughtUp(cursor, out);
            cursor = first();
        }
    }

    private @Nullable ReplayCursor first() {
        return behind.isEmpty() ? null : behind.values().iterator().next();
    }

    /** Delivers a stream live from here on. */
    void caughtUp(ReplayCursor cursor, Effects out) {
        Stream stream = new Stream(cursor.origin(), cursor.name());
        cursor.end();
        behind.remove(stream);
        if (!cursor.isUnresolved()) {
            live.put(stream, cursor.position());
        } // else its publisher is gone, and is asked if it returns
        cursor.reportUnheard(out);
    }

    /** Returns whether nothing can advance before a queued query is sent, which schedules this session. */
    boolean isQueued() {
        return survey.isQueued() || (merge == null && behind.isEmpty() && survey.isOnlyQueued());
    }

    /** Returns whether all members have answered, and all streams have caught up. */
    boolean hasCaughtUp() {
        return merge == null && behind.isEmpty() && !survey.isWaiting();
    }

    /** Returns whether a timeout is pending. */
    boolean isWaiting() {
        ReplayCursor served = first();
        return survey.isWaiting() || (merge != null ? merge.isWaiting() : served != null && served.isWaiting());
    }

    /** Returns the cursor of a stream that is catching up, and schedules this session to follow up on it. */
    @Nullable ReplayCursor wake(Origin origin, String name) {
        ReplayCursor cursor = behind.get(new Stream(origin, name));
        if (cursor != null) {
            sources.ready(this);
        }
        return cursor;
    }

    /** Queues a stream for replay if it is new to this session and has earlier messages. */
    void discovered(Origin origin, String name) {
        if (wake(origin, name) == null && !live.containsKey(new Stream(origin, name))) {
            KnownStream known = sources.find(origin, name);
            if (known != null && known.last() > 0) {
                begin(origin, name, known.last() + 1);
            }
        }
    }

    void linkDown(Neighbour neighbour) {
        behind.values().forEach(cursor -> cursor.linkDown(neighbour));
    }

    /** Forgets all publishers except the given ones. */
    void retainOnly(Set<Origin> known) {
        live.keySet().removeIf(stream -> !known.contains(stream.origin));
        overflowed.keySet().retainAll(known);
    }

    /** Ends the subscription, and releases its resources. */
    void end() {
        survey.end();
        behind.values().forEach(ReplayCursor::end);
        behind.clear();
        sources.forget(this);
    }
}
