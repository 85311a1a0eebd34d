package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.RetainedRuns;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.BitSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The streams of the others, at most {@code maxStreams} at a time, and of one publisher at most
 * {@link Limits#STREAMS_SHARE} times what is left (dynamic thresholds: Choudhury, Hahne, "Dynamic queue length thresholds for
 * shared-memory packet switches", 1998), so that whoever publishes to ever more topics leaves room to others. The streams of members that left count too and are
 * remembered for their return, for at most {@link Limits#GONE_SOURCES} members; the one that left first is forgotten first,
 * and when there is no room for a new stream otherwise. Should a forgotten one come back in the same life after all, its
 * streams begin anew where it says they begin, which may be before what was delivered.
 */
public final class InboundTable {

    private final DisseminationSettings settings;
    private final Topology topology;
    private final Pacer pacer;
    private final ByteBudget budget;
    private final Predicate<Origin> isPresent;
    private final Map<Origin, InboundSource> sources = new LinkedHashMap<>();
    private final Set<InboundSource> gone = new LinkedHashSet<>();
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
            Predicate<Origin> isPresent) {
        this.settings = settings;
        this.topology = topology;
        this.pacer = pacer;
        this.budget = budget;
        this.isPresent = isPresent;
        this.departed = new DepartedMembers(topology, isPresent);
    }

    public @Nullable InboundSource source(Origin origin) {
        InboundSource source = latest;
        if (source == null || !source.origin().equals(origin)) {
            source = sources.get(origin);
            latest = source;
        }
        return source;
    }

    /** Who left, be anything known of its streams or not. */
    public DepartedMembers departed() {
        return departed;
    }

    public Collection<InboundSource> sources() {
        return sources.values();
    }

    /** From now on what is delivered is retained for others; null for no longer. */
    void retainIn(@Nullable RetainedWindow window) {
        forwarded = window;

        forEach(stream -> stream.progress().retainIn(window));
    }

    /** A stream that a peer tells of; null if it does not begin. */
    @Nullable InboundStream open(Origin from, Origin origin, String topic, long now, Effects out) {
        InboundStream stream = find(origin, topic);
        return stream != null ? stream : begin(from, origin, topic, now, out);
    }

    public @Nullable InboundStream find(Origin origin, String topic) {
        InboundSource source = source(origin);
        if (source == null) {
            return null;
        }
        if (source.isGone() && isPresent.test(origin)) {
            returned(source);
        }
        return source.find(topic);
    }

    /** A stream that a peer tells of for the first time; null, which is counted, if no topic has that name or there is no room. */
    @Nullable InboundStream begin(Origin from, Origin origin, String topic, long now, Effects out) {
        if (!Limits.isName(topic)) {
            String detail = "Invalid topic name of " + topic.length() + " characters";
            out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, detail));
            return null;
        }
        while (!hasCapacityFor(origin) && !gone.isEmpty()) {
            evictEldest(now, out);
        }
        if (!hasCapacityFor(origin)) {
            out.add(new Effect.Rejected(
                    RejectReason.TOO_MANY_STREAMS, from, "Stream limit reached: cannot track topic " + topic));
            return null;
        }
        InboundSource source = sources.computeIfAbsent(origin, InboundSource::new);
        int index = indexes.nextClearBit(0);
        indexes.set(index);
        StreamId place = new StreamId(origin, topic, index, everKnown);
        InboundStream stream = new InboundStream(place, source.edges(), settings, pacer, budget, now);
        long idleLast = source.idleLast(topic);
        if (idleLast > 0) {
            stream.resumeAfter(idleLast);
        }
        stream.progress().retainIn(forwarded);
        source.add(topic, stream);
        streamCount++;
        everKnown++;
        if (departed.contains(origin) && !source.isGone()) {
            left(source, now, out);
        }
        return stream;
    }

    private boolean hasCapacityFor(Origin origin) {
        int left = settings.maxStreams() - streamCount;
        InboundSource source = sources.get(origin);
        return left > 0 && (source == null || source.streams().size() < (long) Limits.STREAMS_SHARE * left);
    }

    /** Where all streams were before they went on lately, by their index; for {@link Neighbour#setStarts}. */
    long[] lastByIndex(Map<RetainedRuns, Long> firstAddedSince) {
        long[] last = new long[indexes.length()];
        forEach(stream -> {
            Long first = firstAddedSince.get(stream.runs());
            last[stream.index()] = first == null ? stream.last() : Math.min(stream.last(), first - 1);
        });
        return last;
    }

    /** How many streams were known so far, ever. */
    long everKnown() {
        return everKnown;
    }

    /** How many streams were forgotten so far, ever. */
    public long everEvicted() {
        return everEvicted;
    }

    public void forEach(Consumer<InboundStream> visitor) {
        for (InboundSource source : sources.values()) {
            source.streams().forEach(visitor);
        }
    }

    /** The member is back. */
    void returned(InboundSource source) {
        source.returned();
        gone.remove(source);
        departed.remove(source.origin());
    }

    /** In a full mesh nobody else has what the member had; beyond it the neighbours may. */
    public void memberGone(Origin member, long now, Effects out) {
        InboundSource source = source(member);
        if (source != null && !topology.isPartial()) {
            end(source, now, out);
        }
        if (source != null) {
            left(source, now, out);
        }
        departed.add(member); // in a full mesh too: where a split heals there may be none any more
    }

    /** The member left: what is known of its streams is remembered for its return. */
    private void left(InboundSource source, long now, Effects out) {
        if (source.streams().isEmpty()) {
            sources.remove(source.origin());
            latest = null;
        } else {
            source.left(now);
            gone.add(source);
        }
        if (gone.size() > Limits.GONE_SOURCES) {
            evictEldest(now, out);
        }
    }

    /** Ends all streams of a source, and forgets those of which nothing is known that would be worth remembering. */
    void end(InboundSource source, long now, Effects out) {
        source.streams().removeIf(stream -> {
            boolean isOver = !stream.end(now, out);
            if (isOver) {
                forget(stream);
            }
            return isOver;
        });
        source.forgetLatest();
    }

    /** Ends all streams of those who left. */
    void endGone(long now, Effects out) {
        gone.forEach(source -> end(source, now, out));
        gone.stream().filter(source -> source.streams().isEmpty()).forEach(source -> sources.remove(source.origin()));
        gone.removeIf(source -> source.streams().isEmpty());
        latest = null;
    }

    /** Lets streams rest that did not go on for long, of publishers with many. */
    public void evictIdle(long now) {
        sources.values().forEach(source -> source.evictIdle(now).forEach(this::forget));
    }

    /** Whether a stream rests, and did not go on since. */
    boolean isIdleAt(StreamState state) {
        InboundSource source = source(state.origin());
        return source != null && state.last() > 0 && source.idleLast(state.topic()) == state.last();
    }

    private void forget(InboundStream stream) {
        indexes.clear(stream.index());
        streamCount--;
        everEvicted++;
    }

    private void evictEldest(long now, Effects out) {
        Iterator<InboundSource> eldest = gone.iterator();
        InboundSource source = eldest.next();
        eldest.remove();
        sources.remove(source.origin());
        departed.remove(source.origin());
        latest = null;
        end(source, now, out);
        source.streams().forEach(this::forget);
    }
}
