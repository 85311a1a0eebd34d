package dev.grapevine.protocol.topics.replay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.PatternIndex;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.inbound.Transfer;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Manages the subscriptions that start with the retained messages. Each receives, before the live messages of a stream,
 * what this member or others retain of it. That applies to every stream known when the subscription starts, and to
 * every stream discovered later that already has earlier messages.
 *
 * <p>Fetched messages are not stored, since no more is requested than the subscriber demands. Requests use the frames
 * of repair, and are therefore served within the same limits.
 */
public final class ReplayManager {

    private final ReplaySources sources;
    private final Map<Long, ReplaySession> replays = new LinkedHashMap<>();
    private final Map<String, Set<ReplaySession>> byTopic = new LinkedHashMap<>();
    private final PatternIndex patterns = new PatternIndex();

    /** The sessions that a tick advances: those that have not caught up, unless they wait for the request budget. */
    private final Set<ReplaySession> behind = new LinkedHashSet<>();

    /** The sessions that wait for a response, rather than for their subscriber. */
    private final Set<ReplaySession> waiting = new LinkedHashSet<>();

    public ReplayManager(ReplaySources sources) {
        this.sources = sources;
    }

    public void begin(long subscription, String topic, Effects out) {
        ReplaySession replay = new ReplaySession(subscription, topic, sources);
        replays.put(subscription, replay);
        byTopic.computeIfAbsent(topic, key -> new LinkedHashSet<>(2)).add(replay);
        patterns.add(topic);
        sources.ready(replay);
        if (!StreamName.isPattern(topic)) {
            sources.reportIdle(replay, out);
        }
        for (KnownStream stream : sources.begun(topic)) {
            replay.begin(stream.origin(), stream.topic(), stream.last() + 1);
        }
    }

    /** Replays a stream that was muted when the sessions began. */
    public void discovered(KnownStream stream) {
        of(StreamName.topic(stream.topic())).forEach(replay -> replay.discovered(stream.origin(), stream.topic()));
    }

    public void demand(long subscription, int messages) {
        ReplaySession replay = replays.get(subscription);
        if (replay != null) {
            replay.demand(messages);
        }
    }

    public void end(long subscription) {
        ReplaySession replay = replays.remove(subscription);
        if (replay != null) {
            replay.end();
            behind.remove(replay);
            waiting.remove(replay);
            Set<ReplaySession> others = sessions(replay.topic());
            others.remove(replay);
            if (others.isEmpty()) {
                byTopic.remove(replay.topic());
                patterns.remove(replay.topic());
            }
        }
    }

    private Set<ReplaySession> sessions(String name) {
        return byTopic.getOrDefault(name, Set.of());
    }

    /** Returns the sessions of a topic, and of the patterns that match it. */
    private Collection<ReplaySession> of(String topic) {
        if (patterns.isEmpty()) {
            return sessions(topic);
        }
        List<ReplaySession> all = new ArrayList<>(sessions(topic));
        patterns.matching(topic).forEach(pattern -> all.addAll(sessions(pattern)));
        return all;
    }

    /** Wraps a sink so that the sessions observe live deliveries and gaps. */
    public Effects watch(Effects out) {
        return replays.isEmpty() ? out : effect -> passOn(effect, out);
    }

    private void passOn(Effect effect, Effects out) {
        out.add(effect);
        if (effect instanceof Effect.Deliver messages) {
            of(StreamName.topic(messages.topic())).forEach(replay -> replay.delivered(messages, out));
        } else if (effect instanceof Effect.Gap gap) {
            of(StreamName.topic(gap.topic())).forEach(replay -> replay.lost(gap, out));
        } else if (effect instanceof Effect.TailLoss unheard) {
            unheard(unheard, out);
        }
    }

    /**
     * Offers received messages to the sessions.
     *
     * @return whether they are consumed: a session requested them, and they were already delivered live
     */
    public boolean answered(Origin from, Publications run, long now, Effects out) {
        Neighbour by = replays.isEmpty() ? null : sources.neighbours().get(from);
        if (by == null || !Limits.isRun(run)) {
            return false;
        }
        boolean isAnswer = false;
        for (ReplaySession replay : of(StreamName.topic(run.topic()))) {
            isAnswer |= replay.answered(by, run, now, out);
        }
        KnownStream stream = isAnswer ? sources.find(run.origin(), run.topic()) : null;
        return stream != null && run.last() <= stream.last();
    }

    /** Returns whether an announced large message was requested by a session, and was already delivered live. */
    public boolean expects(Origin from, Announcement announcement, long now) {
        Neighbour by = replays.isEmpty() ? null : sources.neighbours().get(from);
        KnownStream stream = by == null ? null : sources.find(announcement.origin(), announcement.topic());
        if (by == null || stream == null || announcement.sequence() > stream.last()) {
            return false;
        }
        boolean isExpected = false;
        for (ReplaySession replay : of(StreamName.topic(announcement.topic()))) {
            isExpected |= replay.announced(by, announcement, now);
        }
        return isExpected;
    }

    /** Handles a chunk of a large message that is fetched for replays, possibly the last. */
    public void fetched(Transfer transfer, long now, Effects out) {
        of(StreamName.topic(transfer.stream().topic())).forEach(replay -> replay.fetched(transfer, now, out));
    }

    public void unavailable(Origin from, Unavailable answer, long now, Effects out) {
        Neighbour by = sources.neighbours().get(from);
        if (by != null) {
            of(StreamName.topic(answer.topic())).forEach(replay -> replay.unavailable(by, answer, now, out));
        }
    }

    /** Passes a neighbour's digest to the sessions, after the inbound streams have applied it. */
    public void onDigest(Origin from, StreamDigest digest, long now) {
        Neighbour by = replays.isEmpty() ? null : sources.neighbours().get(from);
        if (by != null) {
            for (StreamState state : digest.streams()) {
                of(StreamName.topic(state.topic())).forEach(replay -> replay.onDigest(by, state, now));
            }
        }
    }

    public void linkDown(Neighbour neighbour) {
        replays.values().forEach(replay -> replay.linkDown(neighbour));
    }

    /** Passes a publisher's possible tail loss to the sessions. */
    private void unheard(Effect.TailLoss unheard, Effects out) {
        unheard.route(byTopic.keySet(), patterns::matching, (name, stream, next) -> sessions(name)
                .forEach(replay -> replay.unheard(unheard.publisher(), stream, next, out)));
    }

    /** Handles a departure, which may have evicted the streams of members that departed earlier. */
    public void memberGone() {
        if (!replays.isEmpty()) {
            Set<Origin> known = sources.publishers();
            replays.values().forEach(replay -> replay.retainOnly(known));
        }
    }

    /** Returns whether no session is waiting for a response. */
    public boolean isIdle() {
        return waiting.isEmpty();
    }

    public void tick() {
        behind.forEach(sources::ready);
    }

    /** Advances the scheduled sessions at the end of a step. */
    public void proceed(long now, Effects out) {
        for (ReplaySession next = sources.nextReady(); next != null; next = sources.nextReady()) {
            next.proceed(now, out);
            if (next.hasCaughtUp() || sources.isDeferred(next)) {
                behind.remove(next);
            } else {
                behind.add(next);
            }
            if (next.isWaiting()) {
                waiting.add(next);
            } else {
                waiting.remove(next);
            }
        }
    }
}
