package dev.grapevine.simulation;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Holds one subscription to the guarantees of {@code docs/guide/topics.md}.
 *
 * <p>It is owed every message that is published after it began, from the first one that a publisher publishes while it
 * sees the member. Each arrives once and in order, or a gap does, and every gap needs a cause. A replay is also
 * owed what is retained, of active and idle streams alike, in the order of publication.
 */
final class SubscriptionChecker {

    /** What the checker needs to know about the run. */
    interface World {

        Duration now();

        MemberLife life(Origin origin);

        NumberedStream stream(MemberLife publisher, String topic, Priority priority);

        /** The time from which there was no fault and nothing to repair, or null if that is not so now. */
        @Nullable Duration calmSince();

        /** Whether the cluster may have been in partial-view mode, which reports less about departed publishers. */
        boolean hasPartialViews();

        void report(String violation);
    }

    /** The options that change what a subscription is owed. */
    enum Kind {
        DELIVERIES,
        HANDLE,
        BACKPRESSURE,
        SMALL_BUFFER,
        RETAINED
    }

    /** Without faults, a message is not in flight for longer. */
    private static final Duration IN_FLIGHT = Duration.ofSeconds(1);

    /** Replayed messages that were published further apart are in order. */
    private static final Duration ORDER_RESOLUTION = Duration.ofMillis(10);

    final MemberLife member;
    final Duration since;

    private final World world;
    private final String filter;
    private final Pattern topics;
    private final Kind kind;

    private final Map<NumberedStream, Position> positions = new LinkedHashMap<>();

    /** The open-ended gaps, which also stand for streams of which the member knew nothing. */
    private final List<Gap<?>> openEnded = new ArrayList<>();

    /** The latest publication time of a normal message so far. */
    private Duration latest = Duration.ZERO;

    SubscriptionChecker(World world, MemberLife member, String filter, Kind kind) {
        this.world = world;
        this.member = member;
        this.filter = filter;
        this.topics =
                Pattern.compile(filter.replace(".", "\\.").replace("*", "[^.]+").replace(">", ".+"));
        this.kind = kind;
        this.since = world.now();
    }

    boolean matches(String topic) {
        return topics.matcher(topic).matches();
    }

    /** Call it for each existing stream when the subscription begins. */
    void existing(NumberedStream stream) {
        if (kind == Kind.RETAINED && !stream.publisher.hasEnded() && !world.hasPartialViews()) {
            publishing(stream);
        }
    }

    /** Call it before each publication. */
    void publishing(NumberedStream stream) {
        if (matches(stream.topic) && stream.publisher.sees(member)) {
            Position position = position(stream);
            position.wasSeen |= member.sees(stream.publisher);
            if (position.owedFrom == 0) {
                position.owedFrom = stream.called() + 1L;
            }
        }
    }

    void delivered(Delivery<Envelope<Bytes>> delivery) {
        if (member.hasEnded()) {
            return;
        }
        if (delivery instanceof Message<Envelope<Bytes>> message) {
            position(message.publisher(), message.topic(), message.priority()).message(message);
        } else if (delivery instanceof Gap<?> gap && gap.isOpenEnded()) {
            openEnded(gap);
        } else if (delivery instanceof Gap<?> gap) {
            position(gap.publisher(), gap.topic(), gap.priority()).gap(gap);
        }
    }

    private void openEnded(Gap<?> gap) {
        MemberLife publisher = world.life(gap.publisher());
        // A member also reports a publisher that may have removed it.
        if (!mayHaveLost(publisher) && (publisher.hasEnded() || isCalmSinceBefore())) {
            world.report(this + " got " + gap + " although " + publisher + " was not lost");
        }
        openEnded.add(gap);
        positions.values().forEach(position -> position.openEnded(gap));
    }

    /** Only a full mesh hands everything over at a graceful stop, and even there a replay is cut short. */
    private boolean mayHaveLost(MemberLife publisher) {
        return publisher.endedAbruptly()
                || member.hasRemoved(publisher, since.minusSeconds(10))
                || (publisher.hasEnded() && (kind == Kind.RETAINED || world.hasPartialViews()));
    }

    private boolean isCalmSinceBefore() {
        Duration calm = world.calmSince();
        return calm != null && calm.compareTo(since) <= 0 && !world.hasPartialViews();
    }

    /** Describes a message that was accepted before a time, and that is neither delivered nor covered by a gap. */
    Optional<String> missing(Duration acceptedBefore) {
        return positions.values().stream()
                .filter(position -> position.lacks(position.stream.acceptedBefore(acceptedBefore)))
                .findFirst()
                .map(position -> position.describe("lacks " + position.stream.describe(position.due())));
    }

    private Position position(Origin publisher, String topic, Priority priority) {
        if (!matches(topic)) {
            world.report(this + " got a delivery of " + topic);
        }
        return position(world.stream(world.life(publisher), topic, priority));
    }

    private Position position(NumberedStream stream) {
        return positions.computeIfAbsent(stream, Position::new);
    }

    @Override
    public String toString() {
        return kind + " subscription to " + filter + " since " + since + " on " + member;
    }

    /** The progress in one stream. */
    private final class Position {

        private final NumberedStream stream;
        private final MemberLife publisher;

        /** The subscription begins with this message or an earlier one; 0 while it is owed none. */
        private long owedFrom;

        /** 0 until the subscription has begun. */
        private long next;

        private boolean wasSeen;

        private boolean isOpenEnded;

        Position(NumberedStream stream) {
            this.stream = stream;
            this.publisher = stream.publisher;
            openEnded.forEach(this::openEnded);
        }

        void message(Message<Envelope<Bytes>> message) {
            long sequence = message.sequence();
            if (sequence > stream.called() || !message.value().equals(stream.value(sequence))) {
                world.report(describe("got the wrong content as message " + sequence));
            }
            advance(sequence, sequence, stream.describe(sequence));
            if (kind == Kind.RETAINED && stream.priority == Priority.NORMAL && isCalmSinceBefore()) {
                checkOrder(sequence);
            }
        }

        /** History follows no message that is newer, whether that is history or live. */
        private void checkOrder(long sequence) {
            Duration at = stream.publishedAt(sequence);
            if (at == null) {
                return;
            }
            if (at.compareTo(since) < 0 && at.plus(ORDER_RESOLUTION).compareTo(latest) <= 0) {
                world.report(describe("got " + stream.describe(sequence) + " after a message of " + latest));
            }
            latest = at.compareTo(latest) > 0 ? at : latest;
        }

        void gap(Gap<?> gap) {
            boolean hasCause =
                    switch (gap.reason()) {
                        case OVERFLOW -> kind == Kind.SMALL_BUFFER;
                        case LOST -> mayHaveLost(publisher) || mayBeEvicted() || isCutOffByStop(gap) || wasRefused();
                        default -> false;
                    };
            if (!hasCause || gap.to() > stream.called()) {
                world.report(describe("got " + gap + " without cause"));
            }
            advance(gap.from(), gap.to(), gap.toString());
        }

        /** A replay also gives up on a publisher that does not answer. */
        private boolean mayBeEvicted() {
            return kind == Kind.RETAINED
                    ? !publisher.retainsAll() || !isCalmSinceBefore()
                    : !publisher.retainsAll() && !isCalmSinceBefore();
        }

        /** The messages of a stream without room in the table are reported as gaps. */
        private boolean wasRefused() {
            return publisher != member && member.hasRefused(stream.topic);
        }

        /** A stop does not wait for the messages of a call that is still pending. */
        private boolean isCutOffByStop(Gap<?> gap) {
            return publisher.hasEnded() && gap.from() > stream.accepted();
        }

        private void advance(long from, long to, String what) {
            if (next == 0 ? owedFrom != 0 && from > latestStart() : from != next) {
                world.report(
                        describe("got " + what + " instead of " + stream.describe(next == 0 ? latestStart() : next)));
            }
            if (kind != Kind.RETAINED && isCalmSinceBefore() && from <= stream.acceptedBefore(since.minus(IN_FLIGHT))) {
                world.report(describe("got the old " + what));
            }
            next = to + 1;
            isOpenEnded = false;
        }

        private long latestStart() {
            return isReplayed() ? 1 : owedFrom;
        }

        private boolean isReplayed() {
            return kind == Kind.RETAINED
                    && publisher.retainsAll()
                    && !mayHaveLost(publisher)
                    && !world.hasPartialViews();
        }

        void openEnded(Gap<?> gap) {
            if (!gap.publisher().equals(publisher.origin)) {
                return;
            }
            boolean isOfStream = gap.topic().equals(stream.topic) && gap.priority() == stream.priority;
            if (isOfStream && next != 0 && gap.from() > next) {
                world.report(describe("got " + gap + " instead of " + stream.describe(next)));
            }
            boolean isOfUnknownStreams = gap.topic().equals(filter) && gap.from() == 1;
            isOpenEnded |= isOfStream || (isOfUnknownStreams && next == 0);
        }

        long due() {
            return next != 0 || owedFrom == 0 ? next : latestStart();
        }

        boolean lacks(long last) {
            boolean isExcused =
                    publisher.hasEnded() && (isOpenEnded || (next == 0 && mayBeUnknown()) || mayBeUnreported());
            return due() != 0 && due() <= last && !isExcused;
        }

        /** Partial views do not report the rest of a replay, or of a publisher that stopped while it was cut off. */
        private boolean mayBeUnreported() {
            return world.hasPartialViews() && (owedFrom == 0 || (publisher.endedAbruptly() && !publisher.hasCrashed()));
        }

        /** A member reports nothing about a publisher or a stream that it has never heard of. */
        private boolean mayBeUnknown() {
            return !wasSeen || (!stream.isKnownTo(member) && (publisher.endedAbruptly() || world.hasPartialViews()));
        }

        String describe(String problem) {
            return SubscriptionChecker.this + " " + problem + ", in " + stream + " with " + stream.called()
                    + " messages, at " + world.now();
        }
    }
}
