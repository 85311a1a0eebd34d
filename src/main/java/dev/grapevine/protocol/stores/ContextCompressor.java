package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.SettledDots;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.ContextFrame;
import dev.grapevine.protocol.frame.ContextFrame.Compressed;
import dev.grapevine.protocol.frame.ContextFrame.Prefix;
import dev.grapevine.protocol.frame.ContextFrame.SettledAnswer;
import dev.grapevine.protocol.frame.ContextFrame.SettledQuery;
import dev.grapevine.protocol.frame.ContextFrame.Suffix;
import dev.grapevine.protocol.frame.ContextFrame.Wanted;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the {@linkplain SettledDots settled part} of each outgoing causal context by its hash, and sends that part to
 * a peer that does not know the hash. {@link ContextExpander} is the receiving side.
 */
final class ContextCompressor {

    private static final long RETENTION_NANOS = 30_000_000_000L;
    /** Bounds the recent parts to about 12 MiB. Most of them are current, and take no memory of their own. */
    private static final int MAX_RETAINED_ORIGINS = 1 << 20;
    /** The overhead of a retained part, in origins. */
    private static final int ENTRY_WEIGHT = 16;

    /** Each answer repeats its table of origins, so its counters may take three times as much, within these bounds. */
    private static final int MIN_ANSWER_BYTES = 64 << 10;

    private static final int MAX_ANSWER_BYTES = 384 << 10;
    /** A small answer does not queue behind state transfers, because confirmations wait for it. */
    private static final int URGENT_BYTES = 8 << 10;

    private record Use(SettledDots dots, long at) {}

    private final Function<String, CausalContext> current;
    private final UnaryOperator<CausalContext> settle;
    /** The parts that frames have named, least recent first. A store may have moved on when a peer asks for one. */
    private final Map<Long, Use> recent = new LinkedHashMap<>(16, 0.75f, true);

    private long retainedOrigins;

    /**
     * Creates a compressor.
     *
     * @param current returns the settled context of a local store
     * @param settle settles the origins of a context that are absent now
     */
    ContextCompressor(Function<String, CausalContext> current, UnaryOperator<CausalContext> settle) {
        this.current = current;
        this.settle = settle;
    }

    /** Returns the compressed frame, or the same if none of its contexts has a settled part. */
    AntiEntropyFrame compress(AntiEntropyFrame frame, Time now) {
        List<Long> hashes = new ArrayList<>(0);
        AntiEntropyFrame rest = ContextFrame.mapContexts(frame, (store, context) -> {
            CausalContext latest = current.apply(store);
            CausalContext settled = latest.equals(context) ? latest : settle.apply(context);
            retain(settled.settled(), now);
            hashes.add(settled.settled().hash());
            return settled.withSettled(SettledDots.EMPTY);
        });
        return hashes.isEmpty() || Collections.frequency(hashes, 0L) == hashes.size()
                ? frame
                : new Compressed(hashes, rest);
    }

    /** Returns the current settled part of a local store. */
    SettledDots settled(String store) {
        return current.apply(store).settled();
    }

    /** Returns the part with a hash, if it is the store's current one or was used recently. */
    @Nullable SettledDots find(String store, long hash, Time now) {
        SettledDots own = hash == 0 ? SettledDots.EMPTY : settled(store);
        Use use = recent.get(hash);
        SettledDots found = own.hash() == hash ? own : use == null ? null : use.dots;
        if (found != null) {
            retain(found, now);
        }
        return found;
    }

    void retain(SettledDots dots, Time now) {
        if (!dots.isEmpty() && recent.put(dots.hash(), new Use(dots, now.nanos())) == null) {
            retainedOrigins += ENTRY_WEIGHT + dots.size();
            evict(now);
        }
    }

    void evict(Time now) {
        for (Iterator<Use> uses = recent.values().iterator(); uses.hasNext(); ) {
            Use oldest = uses.next();
            if (retainedOrigins <= MAX_RETAINED_ORIGINS && now.nanos() - oldest.at < RETENTION_NANOS) {
                return;
            }
            retainedOrigins -= ENTRY_WEIGHT + oldest.dots.size();
            uses.remove();
        }
    }

    /** Sends as many of the wanted parts as fit, and at least one. */
    void answer(Origin to, SettledQuery query, Time now, Effects out) {
        List<Suffix> suffixes = new ArrayList<>();
        Set<Origin> origins = new HashSet<>();
        int bytes = 0;
        for (Wanted wanted : query.wanted()) {
            Suffix suffix = suffix(wanted, now);
            suffix.addOriginsTo(origins);
            bytes += suffix.size();
            boolean fits = origins.size() <= AntiEntropyFrame.MAX_ORIGINS
                    && bytes <= MAX_ANSWER_BYTES
                    && bytes <= Math.max(MIN_ANSWER_BYTES, 3 * origins.size() * SettledAnswer.ORIGIN_BYTES);
            if (!fits && !suffixes.isEmpty()) {
                break;
            }
            suffixes.add(suffix);
        }
        SettledAnswer answer = new SettledAnswer(suffixes);
        out.add(new Effect.Send(to, answer.size() <= URGENT_BYTES ? Lane.DATA : Lane.BULK, answer));
    }

    private Suffix suffix(Wanted wanted, Time now) {
        SettledDots dots = Objects.requireNonNullElse(find(wanted.store(), wanted.hash(), now), SettledDots.EMPTY);
        for (Prefix known : wanted.known()) {
            SettledDots later = dots.filter(origin -> origin.epoch() >= known.beforeEpoch());
            if (dots.hash() - later.hash() == known.hash()) {
                return new Suffix(wanted.hash(), known.beforeEpoch(), later);
            }
        }
        return new Suffix(wanted.hash(), 0, dots);
    }
}
