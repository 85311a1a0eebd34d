package dev.grapevine.protocol.topics.replay;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.inbound.Transfer;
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
 * One subscription that starts with the retained messages. It catches up with one stream at a time, within the
 * subscriber's demand. Live messages of the streams that have caught up are interleaved, as for any subscription.
 */
final class ReplaySession {

    private record Stream(Origin origin, String name) {}

    private final long subscription;
    private final String topic;
    private final ReplaySources sources;

    /**
     * The streams that have caught up, with the next sequence at that time. The sequence prevents duplicates: a stream
     * with no deliveries yet may turn out to start earlier than first advertised.
     */
    private final Map<Stream, Long> live = new HashMap<>();

    /** The streams that are catching up, in queue order; the first is being served. */
    private final Map<Stream, ReplayCursor> behind = new LinkedHashMap<>();

    private int demand;
    private boolean awaitsDemand;
    private boolean hasEndedHistory;

    ReplaySession(long subscription, String topic, ReplaySources sources) {
        this.subscription = subscription;
        this.topic = topic;
        this.sources = sources;
    }

    long subscription() {
        return subscription;
    }

    String topic() {
        return topic;
    }

    /** Queues a non-empty stream for replay; {@code startsNow} is where a live subscription would start. */
    void begin(Origin origin, String name, long startsNow) {
        behind.put(new Stream(origin, name), new ReplayCursor(this, origin, name, startsNow, sources));
        sources.ready(this);
    }

    /** Handles a live delivery. */
    void delivered(Effect.Deliver messages, Effects out) {
        Stream stream = new Stream(messages.origin(), messages.topic());
        if (isLive(stream, messages.first())) {
            deliverLive(messages, Math.max(messages.first(), deliveredBefore(stream)), out);
            return;
        }
        ReplayCursor served = served(stream);
        if (served != null) {
            served.delivered(messages);
        }
    }

    private long deliveredBefore(Stream stream) {
        return live.getOrDefault(stream, 1L);
    }

    private void deliverLive(Effect.Deliver messages, long from, Effects out) {
        long first = messages.first();
        Range rest = new Range(from, first + messages.payloads().size() - 1);
        if (rest.count() > 0) {
            List<Bytes> payloads = rest.of(messages.payloads(), first);
            Effect.Deliver given = new Effect.Deliver(messages.topic(), messages.origin(), rest.from(), payloads);
            out.add(new Effect.Replayed(subscription, given));
        }
    }

    /** Reports a publisher's possible tail loss, or defers the report if the stream is still catching up. */
    void unheard(Origin publisher, String name, long next, Effects out) {
        Stream stream = new Stream(publisher, name);
        ReplayCursor cursor = behind.get(stream);
        if (cursor != null) {
            cursor.unheard();
        } else {
            long from = live.containsKey(stream) || !mayReplay(name) ? Math.max(next, deliveredBefore(stream)) : 1;
            giveUp(new Effect.Gap(name, publisher, from, from - 1), out);
        }
    }

    /** Handles a live gap. */
    void lost(Effect.Gap gap, Effects out) {
        Stream stream = new Stream(gap.origin(), gap.topic());
        if (isLive(stream, gap.from())) {
            long from = Math.max(gap.from(), deliveredBefore(stream));
            if (from <= gap.to()) {
                giveUp(new Effect.Gap(gap.topic(), gap.origin(), from, gap.to()), out);
            }
        }
    }

    /** Returns whether a stream is delivered live. One that starts at sequence 1 has nothing to replay. */
    private boolean isLive(Stream stream, long first) {
        if (live.containsKey(stream)) {
            return true;
        }
        if (behind.containsKey(stream)) {
            return false;
        }
        if (!mayReplay(stream.name)) {
            return true;
        }
        if (first == 1) {
            live.put(stream, 1L);
            return true;
        }
        begin(stream.origin, stream.name, first);
        return false;
    }

    /** A causal stream that matches a pattern is delivered live only, and so is any stream beyond the limit. */
    private boolean mayReplay(String name) {
        return live.size() + behind.size() < Limits.REPLAY_STREAMS && !StreamName.isCausal(name);
    }

    private @Nullable ReplayCursor first() {
        return behind.isEmpty() ? null : behind.values().iterator().next();
    }

    /** Returns the cursor of a stream if it is the one being served, or else null. */
    private @Nullable ReplayCursor served(Stream stream) {
        ReplayCursor cursor = behind.get(stream);
        return cursor == first() ? cursor : null;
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

    /** Advances as far as possible. */
    void proceed(long now, Effects out) {
        ReplayCursor cursor = first();
        for (int others = behind.size() - 1; others > 0 && cursor != null && cursor.isStuck(now); others--) {
            cursor.suspend(); // a stuck stream must not block the others
            Stream stream = new Stream(cursor.origin(), cursor.name());
            behind.remove(stream);
            behind.put(stream, cursor);
            cursor = first();
        }
        while (cursor != null && cursor.hasCaughtUp(now, out)) {
            Stream stream = new Stream(cursor.origin(), cursor.name());
            cursor.suspend();
            behind.remove(stream);
            if (!cursor.isUnresolved()) {
                live.put(stream, cursor.deliveredBefore());
            } // else its publisher is gone, and is asked if it returns
            cursor.reportUnheard(out);
            cursor = first();
        }
        if (cursor == null && !hasEndedHistory) {
            hasEndedHistory = true;
            out.add(new Effect.ReplayCaughtUp(subscription));
        }
    }

    /** Returns whether all streams have caught up. */
    boolean hasCaughtUp() {
        return behind.isEmpty();
    }

    /** Returns whether a timeout is pending. */
    boolean isWaiting() {
        ReplayCursor served = first();
        return served != null && served.isWaiting();
    }

    boolean answered(Neighbour by, Publications run, long now, Effects out) {
        ReplayCursor cursor = served(new Stream(run.origin(), run.topic()));
        boolean isAnswer = cursor != null && cursor.answered(by, run, now, out);
        if (isAnswer) {
            sources.ready(this);
        }
        return isAnswer;
    }

    /** Handles the announcement of a large message, and returns whether this session requested it. */
    boolean announced(Neighbour by, Announcement announcement, long now) {
        ReplayCursor cursor = served(new Stream(announcement.origin(), announcement.topic()));
        return cursor != null && cursor.announced(by, announcement, now);
    }

    /** Handles a chunk of a large message, possibly the last. */
    void fetched(Transfer transfer, long now, Effects out) {
        ReplayCursor cursor =
                served(new Stream(transfer.stream().origin(), transfer.stream().topic()));
        if (cursor != null) {
            cursor.fetched(transfer, now, out);
            sources.ready(this);
        }
    }

    void unavailable(Neighbour by, Unavailable answer, long now, Effects out) {
        ReplayCursor cursor = served(new Stream(answer.origin(), answer.topic()));
        if (cursor != null) {
            cursor.unavailable(by, answer, now, out);
            sources.ready(this);
        }
    }

    void onDigest(Neighbour by, StreamState state, long now) {
        Stream stream = new Stream(state.origin(), state.topic());
        ReplayCursor cursor = behind.get(stream);
        if (cursor != null) {
            cursor.onDigest(by, state, now);
            sources.ready(this);
        } else {
            discovered(stream.origin, stream.name);
        }
    }

    /** Queues a stream for replay if it is new to this session and has earlier messages. */
    void discovered(Origin origin, String name) {
        Stream stream = new Stream(origin, name);
        if (!live.containsKey(stream) && !behind.containsKey(stream) && mayReplay(name)) {
            KnownStream known = sources.find(origin, name);
            if (known != null && known.last() > 0) {
                begin(origin, name, known.last() + 1);
            }
        }
    }

    void linkDown(Neighbour neighbour) {
        behind.values().forEach(cursor -> cursor.linkDown(neighbour));
    }

    /** Forgets the live streams of all publishers except the given ones. */
    void retainOnly(Set<Origin> known) {
        live.keySet().removeIf(stream -> !known.contains(stream.origin));
    }

    /** Ends the subscription, and releases its resources. */
    void end() {
        behind.values().forEach(ReplayCursor::suspend);
        behind.clear();
        sources.forget(this);
    }
}
