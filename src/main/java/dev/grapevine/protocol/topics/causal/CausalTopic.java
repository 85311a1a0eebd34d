package dev.grapevine.protocol.topics.causal;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.causal.CausalEnvelope.Cause;
import dev.grapevine.protocol.topics.causal.CausalStream.Part;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Orders the streams of one causal topic, and tracks the dependencies of this member's next message to it. */
final class CausalTopic {

    /** Supplies what is known about publishers beyond their delivered messages. */
    interface Publishers {

        /** Returns whether a publisher departed so long ago that no member still waits for its messages. */
        boolean isExpired(Origin publisher, long now);

        /**
         * Returns the sequence up to which a publisher with nothing buffered need not be waited for, because its
         * messages predate this member or no member has them.
         *
         * @param publisher the publisher
         * @param waited the time waited so far, in nanoseconds
         */
        long exemptUpTo(Origin publisher, long waited);

        /** Returns whether a message is known to exist, and its stream is making progress towards it. */
        boolean isComing(Origin publisher, long sequence, long now);
    }

    private static final int MANY = 16;
    private static final float LOAD = 0.75f;

    private final String name;
    private final CausalBudget budget;
    private final Publishers publishers;
    private final Map<Origin, CausalStream> streams = new LinkedHashMap<>();

    /** The blocked streams, by the publisher that they wait for. */
    private final Map<Origin, Set<CausalStream>> waiting = new HashMap<>();

    private final Set<CausalStream> blocked = new LinkedHashSet<>();

    /** Positions delivered since this member's last message, and those that did not fit into it; newest last. */
    private Map<Origin, Long> sinceLast = newestLast();

    private final ArrayDeque<CausalStream> runnable = new ArrayDeque<>();
    private int untilFullCauses;

    /**
     * Creates an empty topic.
     *
     * @param name the stream name
     * @param budget the limit on buffered bytes
     * @param publishers information about the publishers
     */
    CausalTopic(String name, CausalBudget budget, Publishers publishers) {
        this.name = name;
        this.budget = budget;
        this.publishers = publishers;
    }

    private static Map<Origin, Long> newestLast() {
        return new LinkedHashMap<>(MANY, LOAD, true);
    }

    /**
     * Returns up to {@code max} dependencies for this member's next message: the new ones, and periodically all except
     * those of expired publishers. The most recent take priority, as they are the most likely to be in flight
     * elsewhere.
     */
    List<Cause> causes(int max, long now) {
        if (untilFullCauses-- == 0) {
            untilFullCauses = Limits.FULL_CAUSES_EVERY - 1;
            Map<Origin, Long> all = newestLast();
            streams.values().stream()
                    .filter(stream -> stream.hasDelivered() && !publishers.isExpired(stream.origin(), now))
                    .forEach(stream -> all.put(stream.origin(), stream.delivered()));
            all.putAll(sinceLast);
            sinceLast = all;
        }
        List<Cause> causes = new ArrayList<>();
        Iterator<Map.Entry<Origin, Long>> entries = sinceLast.entrySet().iterator();
        for (int left = sinceLast.size(); left > 0; left--) {
            Map.Entry<Origin, Long> entry = entries.next();
            if (left <= max) {
                causes.add(new Cause(entry.getKey(), entry.getValue()));
                entries.remove();
            }
        }
        return causes;
    }

    /** Makes the next message list all dependencies, because a peer may start with it. */
    void sendFullCausesNext() {
        untilFullCauses = 0;
    }

    CausalStream stream(Origin origin, long first) {
        return streams.computeIfAbsent(origin, key -> new CausalStream(this, key, first - 1));
    }

    /** Defers a report of possible tail loss until the publisher's buffer is empty; returns false if it already is. */
    boolean deferUnheard(Origin publisher) {
        CausalStream stream = streams.get(publisher);
        if (stream == null || stream.isEmpty()) {
            return false;
        }
        stream.unheard(true);
        return true;
    }

    /** Delivers the next part of a stream; returns false if it has to wait. */
    boolean tryDeliver(CausalStream stream, Part part, long now, Effects out) {
        if (!stream.isEmpty() || unmet(stream, part, now) != null) {
            return false;
        }
        deliver(stream, part, out);
        drain(now, out);
        return true;
    }

    /** Buffers a part whose budget is reserved, and delivers it if it need not wait any longer. */
    void hold(CausalStream stream, Part part, long now, Effects out) {
        stream.add(part);
        if (stream.waitsFor() == null) {
            runnable.add(stream);
            drain(now, out);
        }
    }

    /** Delivers a part that can never fit into the budget, after everything buffered before it. */
    void force(CausalStream stream, Part part, long now, Effects out) {
        flush(stream, now, out);
        giveUp(stream, part, now);
        deliver(stream, part, out);
        drain(now, out);
    }

    /** Delivers everything buffered of a stream regardless of dependencies, to free the budget. */
    void flush(CausalStream stream, long now, Effects out) {
        unblock(stream);
        for (Part part = stream.peek(); part != null; part = stream.peek()) {
            giveUp(stream, part, now);
            deliverFirst(stream, out);
        }
        drain(now, out);
    }

    private void drain(long now, Effects out) {
        for (CausalStream stream = runnable.poll(); stream != null; stream = runnable.poll()) {
            for (Part part = stream.peek(); part != null; part = stream.peek()) {
                Cause unmet = unmet(stream, part, now);
                while (unmet != null && !isWaitedFor(unmet, now - part.since(), now)) {
                    skip(stream, unmet);
                    unmet = unmet(stream, part, now);
                }
                if (unmet != null) {
                    block(stream, unmet.origin());
                    break;
                }
                deliverFirst(stream, out);
            }
        }
    }

    private boolean isWaitedFor(Cause unmet, long waited, long now) {
        return waited < Limits.CAUSE_NANOS || (waited < Limits.MAX_CAUSE_NANOS && isComing(unmet, now));
    }

    /** Returns whether a missing cause is making progress or, if it is itself blocked, whether its causes are. */
    private boolean isComing(Cause unmet, long now) {
        Cause cause = unmet;
        for (int links = 0; links < Limits.CAUSE_LINKS; links++) {
            Cause behind = firstCause(streams.get(cause.origin()));
            if (behind == null) {
                return publishers.isComing(cause.origin(), cause.sequence(), now);
            }
            cause = behind;
        }
        return false;
    }

    private void block(CausalStream stream, Origin publisher) {
        unblock(stream);
        stream.waitsFor(publisher);
        waiting.computeIfAbsent(publisher, key -> new LinkedHashSet<>()).add(stream);
        blocked.add(stream);
    }

    private void unblock(CausalStream stream) {
        Origin publisher = stream.waitsFor();
        if (publisher != null) {
            Set<CausalStream> waiters = waiting.getOrDefault(publisher, Set.of());
            waiters.remove(stream);
            if (waiters.isEmpty()) {
                waiting.remove(publisher);
            }
            blocked.remove(stream);
            stream.waitsFor(null);
        }
    }

    /** Returns the first unmet cause of a stream's head part, or null. Met causes are not checked again. */
    private @Nullable Cause unmet(CausalStream stream, Part part, long now) {
        Cause cause = stream.next(part);
        while (cause != null && isMet(stream, cause, now - part.since())) {
            stream.met();
            cause = stream.next(part);
        }
        return cause;
    }

    private boolean isMet(CausalStream by, Cause cause, long waited) {
        CausalStream stream = streams.get(cause.origin());
        long delivered = stream == null ? 0 : stream.delivered();
        boolean mayCome = stream != null && !stream.isEmpty();
        return delivered >= cause.sequence()
                || (!mayCome && publishers.exemptUpTo(cause.origin(), waited) >= cause.sequence())
                || by.isSkipped(cause.origin(), delivered);
    }

    /** Returns whether a cause was expected but has not been delivered. */
    private boolean isLacking(Cause cause) {
        CausalStream stream = streams.get(cause.origin());
        long delivered =
                stream == null ? publishers.exemptUpTo(cause.origin(), Limits.CAUSE_NANOS) : stream.delivered();
        return delivered < cause.sequence();
    }

    private void deliverFirst(CausalStream stream, Effects out) {
        Part part = stream.take();
        budget.release(stream, part.cost());
        deliver(stream, part, out);
        if (stream.isUnheard() && stream.isEmpty()) {
            stream.unheard(false);
            out.add(new Effect.TailLoss(stream.origin(), Map.of(name, part.last() + 1), false));
        }
    }

    private void deliver(CausalStream stream, Part part, Effects out) {
        if (part.causes().stream().anyMatch(this::isLacking)) {
            out.note(ProtocolEvent.CAUSE_GIVEN_UP);
        }
        if (part.isGap()) {
            out.add(new Effect.Gap(name, stream.origin(), part.first(), part.last()));
        } else {
            out.add(new Effect.Deliver(name, stream.origin(), part.first(), part.payloads()));
        }
        stream.delivered(part.last());
        sinceLast.put(stream.origin(), part.last());
        for (CausalStream waiter : List.copyOf(waiting.getOrDefault(stream.origin(), Set.of()))) {
            release(waiter);
        }
    }

    private void release(CausalStream stream) {
        unblock(stream);
        runnable.add(stream);
    }

    /** Returns the pending cause of a stream's head part, or null if there is no such part or cause. */
    private static @Nullable Cause firstCause(@Nullable CausalStream stream) {
        Part first = stream == null ? null : stream.peek();
        return stream == null || first == null ? null : stream.next(first);
    }

    /** Skips a part's unmet causes. Later parts also skip those publishers, until something of theirs is delivered. */
    private void giveUp(CausalStream stream, Part part, long now) {
        for (Cause cause = unmet(stream, part, now); cause != null; cause = unmet(stream, part, now)) {
            skip(stream, cause);
        }
    }

    private void skip(CausalStream stream, Cause cause) {
        CausalStream lacking = streams.get(cause.origin());
        stream.skip(cause.origin(), lacking == null ? 0 : lacking.delivered());
    }

    /** Checks again whether the blocked streams still have to wait. */
    void tick(long now, Effects out) {
        List.copyOf(blocked).forEach(this::release);
        drain(now, out);
    }

    /**
     * Evicts the publishers that are not known elsewhere, unless they have buffered parts.
     *
     * @return whether the topic is now empty
     */
    boolean retainOnly(Predicate<Origin> isKnown) {
        streams.values().removeIf(stream -> stream.isEmpty() && !isKnown.test(stream.origin()));
        sinceLast.keySet().removeIf(origin -> !isKnown.test(origin));
        return streams.isEmpty();
    }
}
