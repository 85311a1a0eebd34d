package dev.grapevine.protocol.stores;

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
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/**
 * Restores the frames that a peer's {@link ContextCompressor} has compressed. A frame with an unknown hash is held while
 * that part is fetched. To the protocols it is then a late frame or, if the sender no longer has the part, a lost one.
 */
public final class ContextExpander {

    private static final long MAX_HELD_BYTES_PER_PEER = 16 << 20;
    /** All peers name the same parts to a new member, which asks another only if the first takes this long. */
    private static final long HEDGE_NANOS = 500_000_000L;
    /** Members mostly differ in their newest origins, so a query describes the local part without this many of them. */
    private static final int[] OMITTED_ORIGINS = {8, 64, 512};

    /** A frame with the parts that are known so far, and the stores of the others, each by its hash. */
    private record Expansion(Origin from, Compressed frame, Map<Long, SettledDots> parts, Map<Long, String> unknown) {

        AntiEntropyFrame result() {
            Iterator<Long> hashes = frame.hashes().iterator();
            return ContextFrame.mapContexts(
                    frame.frame(),
                    (store, context) -> context.withSettled(Objects.requireNonNull(parts.get(hashes.next()))));
        }
    }

    /** An unknown part, the local one that the answer builds on, and the frames that wait for it. */
    private static final class Fetch {
        final String store;
        final SettledDots local;
        final List<Expansion> held = new ArrayList<>(1);
        long heldBytes;

        Fetch(String store, SettledDots local) {
            this.store = store;
            this.local = local;
        }
    }

    private static final class Source {
        final Map<Long, Fetch> fetches = new LinkedHashMap<>();
        long heldBytes;
        boolean isAsked;
        long askedAt;
        /** The first hash of the latest query. The answer to a repeated query must not trigger a second successor. */
        long awaited;

        List<Expansion> release(long hash) {
            Fetch fetch = fetches.remove(hash);
            heldBytes -= fetch == null ? 0 : fetch.heldBytes;
            return fetch == null ? List.of() : fetch.held;
        }
    }

    private final ContextCompressor local;
    private final BacklogDetector backlogs;
    private final Collection<Origin> links;
    /** The peers with held frames. */
    private final Map<Origin, Source> sources = new LinkedHashMap<>();

    ContextExpander(ContextCompressor local, BacklogDetector backlogs, Collection<Origin> links) {
        this.local = local;
        this.backlogs = backlogs;
        this.links = links;
    }

    /** Handles a frame, and passes each frame that it restores to {@code receiver}, with its sender. */
    public void receive(
            Origin from, ContextFrame frame, BiConsumer<Origin, AntiEntropyFrame> receiver, Time now, Effects out) {
        List<Expansion> complete = new ArrayList<>(1);
        if (frame instanceof Compressed compressed) {
            expand(from, compressed, complete, now, out);
        } else if (frame instanceof SettledQuery query) {
            local.answer(from, query, now, out);
        } else if (frame instanceof SettledAnswer answer) {
            answered(from, answer, complete, now, out);
        }
        ask(now, out);
        complete.forEach(expansion -> receiver.accept(expansion.from, expansion.result()));
    }

    private void expand(Origin from, Compressed frame, List<Expansion> complete, Time now, Effects out) {
        List<String> stores = ContextFrame.storesOfContexts(frame.frame());
        if (stores.size() != frame.hashes().size()) {
            out.add(new Effect.Rejected(
                    RejectReason.INVALID_RANGE, from, "compressed frame without one hash per context"));
            return;
        }
        Expansion expansion = new Expansion(from, frame, new HashMap<>(), new LinkedHashMap<>());
        for (int i = 0; i < stores.size(); i++) {
            long hash = frame.hashes().get(i);
            SettledDots part = local.find(stores.get(i), hash, now);
            if (part == null) {
                expansion.unknown.put(hash, stores.get(i));
            } else {
                expansion.parts.put(hash, part);
            }
        }
        if (expansion.unknown.isEmpty()) {
            complete.add(expansion);
        } else if (links.contains(from)) {
            hold(expansion, out);
        }
    }

    private void hold(Expansion expansion, Effects out) {
        Source source = sources.computeIfAbsent(expansion.from, peer -> new Source());
        if (source.heldBytes >= MAX_HELD_BYTES_PER_PEER) {
            out.add(new Effect.Rejected(
                    RejectReason.CONTEXT_OVERFLOW,
                    expansion.from,
                    "too many frames are waiting for their causal contexts"));
            return;
        }
        int share = expansion.frame.size() / expansion.unknown.size();
        expansion.unknown.forEach((hash, store) -> {
            Fetch fetch = source.fetches.computeIfAbsent(hash, same -> new Fetch(store, local.settled(store)));
            fetch.held.add(expansion);
            fetch.heldBytes += share;
            source.heldBytes += share;
        });
    }

    private void answered(Origin from, SettledAnswer answer, List<Expansion> complete, Time now, Effects out) {
        Source source = sources.get(from);
        if (source == null) {
            return;
        }
        backlogs.received(from, now);
        source.isAsked &=
                answer.suffixes().isEmpty() || answer.suffixes().get(0).hash() != source.awaited;
        for (Suffix suffix : answer.suffixes()) {

            Fetch fetch = source.fetches.get(suffix.hash());
            if (fetch == null) {
                continue;
            }
            SettledDots part = fetch.local
                    .filter(origin -> origin.epoch() < suffix.fromEpoch())
                    .with(suffix.dots());
            String problem = FrameValidator.problem(part);
            if (problem != null) {
                out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, fetch.store + ": " + problem));
            } else if (part.hash() != suffix.hash()) {
                out.note(ProtocolEvent.STALE_DIGEST);
            } else {
                local.retain(part, now);
                resolve(part, complete);
            }
            source.release(suffix.hash());
        }
        sources.values().removeIf(idle -> idle.fetches.isEmpty());
    }

    private void resolve(SettledDots part, List<Expansion> complete) {
        for (Source source : sources.values()) {
            for (Expansion expansion : source.release(part.hash())) {
                expansion.parts.put(part.hash(), part);
                expansion.unknown.remove(part.hash());
                if (expansion.unknown.isEmpty()) {
                    complete.add(expansion);
                }
            }
        }
    }

    /** Keeps one query in flight to each peer, so that the parts that are missed meanwhile share the next. */
    void ask(Time now, Effects out) {
        sources.forEach((peer, source) -> {
            if (source.isAsked && backlogs.isBacklogged(peer, source.askedAt, now)) {
                return;
            }
            Long first = source.fetches.keySet().iterator().next();
            List<Source> others = sources.values().stream()
                    .filter(other -> !other.equals(source) && other.isAsked && other.fetches.containsKey(first))
                    .toList();
            // If several peers are slow, this member's own link is, and more answers would only queue there.
            long delay = others.size() < 2 ? HEDGE_NANOS : HEDGE_NANOS * others.size() * others.size();
            if (others.stream().allMatch(other -> now.nanos() - other.askedAt >= delay)) {
                boolean fromEnd =
                        others.stream().anyMatch(other -> other.awaited == first); // so that both answers are useful
                out.add(new Effect.Send(peer, Lane.DATA, query(source, fromEnd, now)));
            }
        });
    }

    private static SettledQuery query(Source source, boolean fromEnd, Time now) {
        List<Map.Entry<Long, Fetch>> fetches = new ArrayList<>(source.fetches.entrySet());
        if (fromEnd) {
            Collections.reverse(fetches);
        }
        source.isAsked = true;
        source.askedAt = now.nanos();
        source.awaited = fetches.get(0).getKey();
        return new SettledQuery(fetches.stream()
                .limit(ContextFrame.MAX_WANTED)
                .map(fetch -> new Wanted(fetch.getValue().store, fetch.getKey(), prefixes(fetch.getValue().local)))
                .toList());
    }

    private static List<Prefix> prefixes(SettledDots dots) {
        long[] epochs = new long[dots.size()];
        Arrays.setAll(epochs, index -> dots.origin(index).epoch());
        Arrays.sort(epochs);
        return Arrays.stream(OMITTED_ORIGINS)
                .filter(omitted -> omitted < epochs.length)
                .mapToLong(omitted -> epochs[epochs.length - omitted])
                .mapToObj(epoch -> new Prefix(
                        epoch,
                        dots.hash()
                                - dots.filter(origin -> origin.epoch() >= epoch).hash()))
                .toList();
    }

    public boolean holdsFramesOf(Origin peer) {
        return sources.containsKey(peer);
    }

    boolean isIdle() {
        return sources.isEmpty();
    }

    /** Handles a new or replaced path to a peer, with which a query may have been lost. */
    void linkUp(Origin peer) {
        Source source = sources.get(peer);
        if (source != null) {
            source.isAsked = false;
        }
    }

    void linkDown(Origin peer) {
        sources.remove(peer);
    }
}
