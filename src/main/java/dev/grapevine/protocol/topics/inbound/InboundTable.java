package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The table of remote streams, at most {@code maxStreams} in total. One publisher may have at most
 * {@link Limits#STREAMS_SHARE} times the free capacity, so that it cannot crowd out the others (dynamic thresholds:
 * Choudhury, Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998). Streams with local
 * subscribers may also use the rest.
 *
 * <p>The streams of up to {@link Limits#GONE_SOURCES} departed members are kept in case they return, and count towards
 * the limit. When a new stream needs the capacity, those of the earliest departure are reduced to their positions. If a
 * member returns with the same epoch after these are forgotten too, its streams restart where it says, which may repeat
 * delivered messages.
 */
public final class InboundTable {

    private final DisseminationSettings settings;
    private final Topology topology;
    private final Pacer pacer;
    private final ByteBudget budget;
    private final Subscriptions subscriptions;
    private final Map<Origin, InboundSource> sources = new LinkedHashMap<>();

    /** The departed publishers that have streams, earliest first. */
    private final Set<InboundSource> gone = new LinkedHashSet<>();

    /** The departed publishers of which only positions are left, earliest first. */
    private final Set<InboundSource> emptied = new LinkedHashSet<>();

    private final DepartedMembers departed;
    private final BitSet indexes = new BitSet();
    private @Nullable InboundSource latest;
    private @Nullable RetainedWindow forwarded;
    private int streamCount;
    private long everKnown;
    private long everEvicted;

    InboundTable(
            DisseminationSettings settings,
            Topology topology,
            Pacer pacer,
            ByteBudget budget,
            Subscriptions subscriptions) {
        this.subscriptions = subscriptions;
        this.settings = settings;
        this.topology = topology;
        this.pacer = pacer;
        this.budget = budget;
        this.departed = new DepartedMembers(topology);
    }

    public @Nullable InboundSource source(Origin origin) {
        InboundSource source = latest;
        if (source == null || !source.origin().equals(origin)) {
            source = sources.get(origin);
            latest = source;
        }
        return source;
    }

    /** Returns the departed members, including those with no known streams. */
    public DepartedMembers departed() {
        return departed;
    }

    public Collection<InboundSource> sources() {
        return sources.values();
    }

    /** Sets the window in which delivered messages are retained for other members; null stops retention. */
    void retainIn(@Nullable RetainedWindow window) {
        forwarded = window;
        forEach(stream -> stream.progress().retainIn(window));
    }

    /** Returns a stream, creating it if necessary, or null if it is rejected. */
    @Nullable InboundStream open(Origin from, Origin origin, String topic, long now, Effects out) {
        InboundStream stream = find(origin, topic);
        return stream != null ? stream : begin(from, origin, topic, now, out);
    }

    public @Nullable InboundStream find(Origin origin, String topic) {
        InboundSource source = source(origin);
        if (source == null) {
            return null;
        }
        if (source.isGone() && topology.isPresent(origin)) {
            returned(source);
        }
        return source.find(topic);
    }

    /** Returns the position of a stream, even an idle one, or 0 if it is unknown. */
    public long lastReceived(Origin publisher, String name) {
        InboundStream stream = find(publisher, name);
        InboundSource source = source(publisher);
        return stream != null ? stream.last() : source != null ? source.idleLast(name) : 0;
    }

    /** Creates a stream. Rejects it and returns null if its name is invalid or there is no capacity. */
    @Nullable InboundStream begin(Origin from, Origin origin, String topic, long now, Effects out) {
        if (!Limits.isName(topic)) {
            String detail = "Invalid topic name of " + topic.length() + " characters";
            out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, detail));
            return null;
        }
        while (!hasCapacityFor(origin, topic) && !gone.isEmpty()) {
            evictStreams(gone.iterator().next(), now, out);
        }
        if (!hasCapacityFor(origin, topic)) {
            out.add(new Effect.Rejected(
                    RejectReason.TOO_MANY_STREAMS, from, "Stream limit reached: cannot track topic " + topic));
            return null;
        }
        InboundSource source = sources.computeIfAbsent(origin, InboundSource::new);
        int index = indexes.nextClearBit(0);
        indexes.set(index);
        StreamId place = new StreamId(origin, topic, index, everKnown);
        InboundStream stream = new InboundStream(place, source, settings, pacer, budget, now);
        long idleLast = source.idleLast(topic);
        if (idleLast > 0) {
            stream.resumeAfter(idleLast);
        }
        stream.progress().retainIn(forwarded);
        source.add(topic, stream);
        streamCount++;
        everKnown++;
        if (source.isGone() || departed.contains(origin)) {
            left(source, now, out);
        }
        return stream;
    }

    private boolean hasCapacityFor(Origin origin, String topic) {
        int left = settings.maxStreams() - streamCount;
        InboundSource source = sources.get(origin);
        return left > 0
                && (source == null || source.streams().size() < (long) Limits.STREAMS_SHARE * left || isWanted(topic));
    }

    boolean isWanted(String topic) {
        return subscriptions.since(topic) != null;
    }

    /**
     * Reports the messages of a stream that has no room as a gap. They cannot be left for later, because a stream that
     * becomes idle is not advertised.
     *
     * @param start where the stream starts for this member, or 1 if that is unknown
     */
    void refused(Origin origin, String topic, long start, long last, long now, Effects out) {
        // The causal order keeps state for each stream that it sees, which only subscribers justify.
        if (!Limits.isName(topic) || (StreamName.isCausal(topic) && !isWanted(topic))) {
            return;
        }
        InboundSource source = sources.computeIfAbsent(origin, InboundSource::new);
        long known = source.idleLast(topic);
        long first = known > 0 ? known + 1 : start;
        if (first <= last) {
            out.add(new Effect.Gap(topic, origin, first, last));
            out.note(ProtocolEvent.GAP_ANNOUNCED);
        }
        source.remember(topic, Math.max(known, last));
        if (source.isGone() || departed.contains(origin)) {
            left(source, now, out);
        }
    }

    /** Returns each stream's position before its recent messages, by index: where it starts for a new neighbour. */
    long[] lastByIndex(ToLongFunction<InboundStream> first) {
        long[] last = new long[indexes.length()];
        forEach(stream -> last[stream.index()] = Math.min(stream.last(), first.applyAsLong(stream) - 1));
        return last;
    }

    /** Returns the number of streams ever created. */
    long everKnown() {
        return everKnown;
    }

    /** Returns the number of streams ever evicted. */
    public long everEvicted() {
        return everEvicted;
    }

    public void forEach(Consumer<InboundStream> visitor) {
        for (InboundSource source : sources.values()) {
            source.streams().forEach(visitor);
        }
    }

    /** Marks a departed publisher as present again. */
    void returned(InboundSource source) {
        source.returned();
        gone.remove(source);
        emptied.remove(source);
        departed.remove(source.origin());
    }

    /** Handles a departure. The member's missing messages remain so until its streams are ended. */
    void memberGone(Origin member, long now, Effects out) {
        InboundSource source = source(member);
        if (source != null) {
            left(source, now, out);
        }
        departed.add(member); // in a full mesh too, since a healing partition may switch the mode
    }

    /** Marks a publisher as departed, and keeps its streams in case it returns. */
    private void left(InboundSource source, long now, Effects out) {
        source.left(now);
        if (source.streams().isEmpty()) {
            keepPositions(source);
        } else {
            emptied.remove(source);
            gone.add(source);
        }
        if (gone.size() > Limits.GONE_SOURCES) {
            evictStreams(gone.iterator().next(), now, out);
        }
    }

    /** Keeps a departed publisher without streams for its positions, and forgets the earliest beyond the limits. */
    private void keepPositions(InboundSource source) {
        gone.remove(source);
        if (source.positions() == 0) {
            remove(source);
            return;
        }
        emptied.add(source);
        long positions = emptied.stream().mapToLong(InboundSource::positions).sum();
        while (emptied.size() > topology.maxDeparted(Limits.GONE_SOURCES) || positions > Limits.GONE_POSITIONS) {
            InboundSource eldest = emptied.iterator().next();
            positions -= eldest.positions();
            remove(eldest);
            departed.remove(eldest.origin());
        }
    }

    private void remove(InboundSource source) {
        emptied.remove(source);
        sources.remove(source.origin());
        latest = null;
    }

    /** Ends the selected streams of a publisher, except in partial-view mode, where neighbours may repair them. */
    public void end(Origin publisher, Predicate<InboundStream> which, long now, Effects out) {
        InboundSource source = source(publisher);
        if (source != null && !topology.isPartial()) {
            end(source, which, now, out);
        }
    }

    /** Ends streams, and evicts those with no state worth keeping. */
    private void end(InboundSource source, Predicate<InboundStream> which, long now, Effects out) {
        source.ended();
        for (InboundStream stream : List.copyOf(source.streams())) {
            if (which.test(stream) && !stream.end(now, out)) {
                source.remove(stream);
                forget(stream);
            }
        }
    }

    /** Ends the streams of all departed publishers. */
    void endGone(long now, Effects out) {
        gone.forEach(source -> end(source, stream -> true, now, out));
        gone.stream().filter(source -> source.streams().isEmpty()).toList().forEach(this::keepPositions);
    }

    /** Evicts idle streams of publishers that have many. */
    public void evictIdle(long now) {
        sources.values().forEach(source -> source.evictIdle(now).forEach(this::forget));
    }

    /** Returns whether a stream was evicted as idle at exactly the advertised position. */
    boolean isIdleAt(StreamState state) {
        InboundSource source = source(state.origin());
        return source != null && state.last() > 0 && source.idleLast(state.topic()) == state.last();
    }

    private void forget(InboundStream stream) {
        indexes.clear(stream.index());
        streamCount--;
        everEvicted++;
    }

    private void evictStreams(InboundSource source, long now, Effects out) {
        end(source, stream -> true, now, out);
        for (InboundStream stream : List.copyOf(source.streams())) {
            source.remove(stream);
            if (!stream.isMuted()) { // a muted position may be far behind
                source.remember(stream.topic(), stream.last());
            }
            forget(stream);
        }
        keepPositions(source);
    }
}
