package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.internal.Trait;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Pushed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.BroadcastTree;
import dev.grapevine.protocol.topics.stream.DigestBatch;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.Topology;
import dev.grapevine.protocol.topics.stream.TreeDigestSender;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The publishing side of topics: sends this member's streams, and serves the peers that read them. */
public final class LocalStreams {

    /** How long after announcing a large message a stopping member waits for peers to fetch it. */
    private static final long RECENT_NANOS = 10_000_000_000L;

    private final Origin self;
    private final Topology topology;
    private final RetainedWindow window;
    private final long maxUnfetched;
    private final RepairBudget repairs = new RepairBudget();
    private final DigestSchedule schedule;
    private final BroadcastTree tree;
    private final TreeDigestSender digests;
    private final ZoneRelays zones;
    private final LocalStreamTable streams;
    private final HistoryPages histories;
    private final Readers readers;
    private final MissedStreams missed = new MissedStreams();
    private final InterestRouter interest;
    private final StartOrderResolver startOrder;
    private long bytesSinceTick;

    private long announcedAt;

    /** When a peer last requested messages, or linked after it may have missed some. */
    private @Nullable Long repairedAt;

    /** Whether every peer has its full allowance and none is waiting, which is the common case. */
    private boolean isIdle;

    /** Whether a request arrived since the last tick, so that some allowance may need renewal. */
    private boolean isAsked;

    /** False if no peer is waiting, which saves each step a visit to all of them. */
    private boolean mayBeServing;

    public LocalStreams(
            Origin self,
            DisseminationSettings settings,
            Topology topology,
            Pacer pacer,
            BroadcastTree tree,
            TreeDigestSender digests,
            StartOrderResolver startOrder,
            Predicate<Publications> isOwed) {
        this.self = self;
        this.topology = topology;
        this.zones = new ZoneRelays(self);
        this.window = new RetainedWindow(settings.retainedBytes(), isOwed);
        this.streams = new LocalStreamTable(self, settings.maxStreams(), window);
        this.histories = new HistoryPages(streams);
        this.maxUnfetched =
                Math.min(Limits.UNFETCHED_BYTES, Math.max(0, settings.retainedBytes() - settings.longestMessage()));
        this.schedule = new DigestSchedule(pacer);
        this.readers = new Readers(topology, streams, window, repairs);
        this.interest = new InterestRouter(topology, streams, readers, settings.retainedBytes());
        this.tree = tree;
        this.startOrder = startOrder;
        this.digests = digests;
    }

    /** Limits retransmissions to all peers together, to a rate and a burst size. A rate of 0 means unlimited. */
    public void limitRepairs(long bytesPerSecond, long burstBytes) {
        repairs.limit(bytesPerSecond, burstBytes);
    }

    public Collection<LocalStream> streams() {
        return streams.all();
    }

    /** Returns the active and idle streams of both priorities for a topic, or for the topics that match a pattern. */
    public List<LocalStream> select(String name) {
        return streams.select(name);
    }

    /** Returns this member's links in its own broadcast tree. */
    public TreeEdges edges() {
        return streams.edges();
    }

    /** Resets the tree for a change of mode, and schedules digests of all streams as the new mode sends them. */
    public void prepareSwitch(boolean partial, long now) {
        isIdle = false;
        streams.edges().forgetAll();
        for (LocalStream stream : streams.all()) {
            if (partial) {
                digests.changed(stream, -1, now);
            } else {
                schedule.published(stream, now);
            }
        }
    }

    public void publish(String topic, List<Bytes> payloads, long now, Effects out) {
        if (payloads.isEmpty()) {
            return;
        }
        LocalStream stream = streams.open(topic);
        if (stream == null) {
            out.add(new Effect.Rejected(
                    RejectReason.TOO_MANY_STREAMS, null, "Cannot publish to " + topic + ": maxStreams is reached"));
            return;
        }
        if (streams.mayBeForgotten(stream, now) && readers.areAllLinked()) {
            missed.record(stream, readers::removed);
            stream.startHere();
        }
        stream.used(now);
        List<Bytes> all = List.copyOf(payloads);
        long first = stream.last() + 1;
        for (int from = 0; from < all.size(); ) {
            int to = endOfRun(all, from);
            // Copy a partial batch, so that evicting the other parts frees their memory.
            List<Bytes> part = to - from == all.size() ? all : List.copyOf(all.subList(from, to));
            Publications run = new Publications(self, stream.topic(), stream.last() + 1, part);
            window.add(stream.runs(), run, now);
            stream.published(run);
            if (Limits.isLarge(run)) {
                announce(stream, run, now, out);
            } else {
                bytesSinceTick += run.size();
                send(stream, run, now, out);
            }
            interest.published(stream, run, now, out);
            from = to;
        }
        if (topology.isPartial()) {
            digests.changed(stream, -1, now);
        } else {
            schedule.published(stream, now);
        }
        out.add(new Effect.Deliver(stream.topic(), self, first, all));
    }

    /** Returns whether the stream exists, or there is capacity for another. */
    public boolean mayPublish(String topic) {
        return streams.mayPublish(topic);
    }

    public @Nullable LocalStream find(String topic) {
        return streams.find(topic);
    }

    /** Returns an active or idle stream. */
    public @Nullable LocalStream known(String topic) {
        return streams.known(topic);
    }

    /** Returns an upper bound of the last sequence of a stream that may have been forgotten, or else 0. */
    public long forgottenLast(String topic) {
        return streams.forgottenLast(topic);
    }

    public long last(String topic) {
        return streams.last(topic);
    }

    private static int endOfRun(List<Bytes> payloads, int from) {
        int end = from + 1;
        int max = Math.min(payloads.size(), from + DisseminationFrame.MAX_PAYLOADS);
        long bytes = HeaderedBytes.size(payloads.get(from));
        if (Limits.isLarge(payloads.get(from).length())) {
            return end;
        }
        while (end < max
                && (bytes += HeaderedBytes.size(payloads.get(end))) <= DisseminationFrame.RUN_BYTES
                && !Limits.isLarge(payloads.get(end).length())) {
            end++;
        }
        return end;
    }

    /** Announces a large message instead of pushing it; peers that lack it fetch it. */
    private void announce(LocalStream stream, Publications run, long now, Effects out) {

        announcedAt = now;
        mayBeServing = true;
        int length = run.payloads().get(0).length();
        Bytes headers = HeaderedBytes.headersOf(run.payloads().get(0));
        send(stream, new Announcement(self, stream.topic(), run.first(), length, PathMetrics.NONE, headers), now, out);
        for (RemoteReader peer : readers.linked()) {
            if (topology.isPartial() ? tree.isPushed(stream, peer.origin()) : !peer.mutes(stream)) {
                peer.unfetched().announced(stream, run.first(), length, now);
            }
        }
        moved(length, now, out);
    }

    /** Raises the peers' allowances for large-message bytes published or received, so that serving keeps up. */
    public void moved(int length, long now, Effects out) {
        bytesSinceTick += length;
        for (RemoteReader peer : readers.linked()) {
            peer.moved(length, now, out);
        }
    }

    /** Stops waiting for a peer to fetch this member's large messages once it has pruned this member's tree. */
    public void pruned(Origin peer, Origin publisher) {
        RemoteReader reader = readers.linked(peer);
        if (reader != null && publisher.equals(self)) {
            reader.unfetched().clear();
        }
    }

    /** Returns whether another large message can be retained without evicting one that a peer has yet to fetch. */
    public boolean hasRoomForLarge(long now) {
        return readers.linked().stream()
                .allMatch(peer -> peer.unfetched().bytes(now) <= maxUnfetched || readers.isSkipped(peer));
    }

    /** Returns whether publishers would have to wait for a peer to fetch retained messages. */
    public boolean isFetching(Origin peer, long now) {
        RemoteReader reader = readers.linked(peer);
        return reader != null && (reader.unfetched().bytes(now) > maxUnfetched || interest.isBehind(reader, now));
    }

    /** Like {@link #isFetching} for large messages, but also true for a peer that has recently stalled. */
    public boolean hasFetchBacklog(Origin peer, long now) {
        RemoteReader reader = readers.linked(peer);
        return reader != null && reader.unfetched().exceeds(maxUnfetched, RECENT_NANOS, now);
    }

    /** Returns whether a peer has just fetched the last of the large messages. */
    public boolean hasJustFetched(Origin peer, long now) {
        RemoteReader reader = readers.linked(peer);
        return reader != null && reader.unfetched().isJustFetched(now);
    }

    /** Returns the peer of a full mesh that alone has not muted a stream, or null. */
    public @Nullable Origin onlyReceiver(String topic) {
        LocalStream stream = streams.find(topic);
        Origin only = null;
        for (RemoteReader peer : readers.linked()) {
            if (stream == null || !peer.mutes(stream)) {
                if (only != null) {
                    return null;
                }
                only = peer.origin();
            }
        }
        return topology.isPartial() ? null : only;
    }

    /** Returns the largest fetch backlog in bytes among the peers that have not stalled. */
    public long unfetched(long now) {
        long max = 0;
        for (RemoteReader peer : readers.linked()) {
            max = Math.max(max, peer.unfetched().bytes(now));
        }
        return max;
    }

    /** Returns whether a large message was announced recently, and a peer that has not stalled has some to fetch. */
    public boolean isFetchingRecent(long now) {
        return unfetched(now) > 0 && now - announcedAt < RECENT_NANOS;
    }

    /** Gives a peer that may have missed messages the time to request them before this member stops. */
    public void expectRepairs(long now) {
        repairedAt = now;
    }

    /** Peers do not acknowledge messages, so they count as repaired when they have requested nothing for a second. */
    public boolean isRepairing(long now) {
        return repairedAt != null && now - repairedAt < ReaderInterest.SILENCE_NANOS;
    }

    private void send(LocalStream stream, Pushed run, long now, Effects out) {
        if (topology.isPartial()) {
            tree.push(stream, run, -1, out);
            return;
        }
        boolean isRelayed = zones.isUsed()
                && !stream.isCritical()
                && run instanceof Publications
                && !Trait.BYPASSES_ZONE_RELAYS.appliesToTopic(stream.topic());
        if (isRelayed) {
            zones.send(
                    (Publications) run,
                    stream.lane(),
                    interest.isUsed() ? peer -> wants(peer, stream) : null,
                    now,
                    out);
        }
        for (RemoteReader peer : readers.linked()) {
            boolean needsDirectCopy = !peer.mutes(stream) && !(isRelayed && zones.reaches(peer.origin(), now));
            if (needsDirectCopy) {
                out.add(new Effect.Send(peer.origin(), stream.lane(), run));
            }
        }
    }

    private boolean wants(Origin peer, LocalStream stream) {
        RemoteReader reader = readers.linked(peer);
        return reader == null || !reader.mutes(stream);
    }

    public InterestRouter interest() {
        return interest;
    }

    /** Returns the relays for other zones. */
    public ZoneRelays zones() {
        return zones;
    }

    public void linkUp(Origin peer, @Nullable Long presentSince, long now, Effects out) {
        schedule.suspectLoss(now);
        isIdle = false;
        mayBeServing = true;
        RemoteReader reader = readers.linkUp(peer, presentSince);
        reader.interest().reset(); // the peer may have forgotten its mutes, and otherwise repeats them
        missed.linkUp(peer, now);
        if (!reader.starts().isFinal) {
            reader.starts().isFinal = true;
            streams.all().forEach(stream -> coverLifetime(reader, stream, now));
            streams.idle().forEach(stream -> coverLifetime(reader, stream, now));
        }
        List<LocalStream> advertised = new ArrayList<>(streams.all());
        for (String topic : missed.starts(peer).keySet()) {
            LocalStream stream = streams.known(topic);
            if (stream != null && isIdle(stream)) {
                advertised.add(stream);
            }
        }
        sendDigest(reader, advertised, out);
        if (advertised.stream().anyMatch(stream -> start(stream, reader) <= stream.last())) {
            repairedAt = now;
        }
    }

    /** Moves a start back to the first message of the reader's lifetime. If that is evicted, a gap covers all evicted. */
    private void coverLifetime(RemoteReader reader, LocalStream stream, long now) {
        Long startedAt = startOrder.startOf(reader.origin());
        long owed = startedAt == null ? Long.MAX_VALUE : window.firstOwed(stream.runs(), startedAt, now);
        long first = owed == 0 || startOrder.wasRunningFirst(reader.origin(), now) ? stream.begin() : owed;
        if (!isIdle(stream)) {
            reader.starts().moveBack(stream, first);
        }
        // With partial views, it may have read an idle stream through others, and forgotten it.
        if (first < start(stream, reader) && !topology.wasEverPartial()) {
            missed.add(reader.origin(), stream.topic(), first, now);
        }
    }

    /** Sends the final positions to a peer that has a link, whether or not it is a neighbour. */
    public void leave(Origin peer, @Nullable Long presentSince, Effects out) {
        isIdle = false;
        RemoteReader reader = readers.linkUp(peer, presentSince);
        sendDigest(reader, unmuted(reader, streams.all()), out);
    }

    private Collection<LocalStream> unmuted(RemoteReader reader, Collection<LocalStream> all) {
        return interest.isUsed() && !topology.isPartial()
                ? all.stream().filter(stream -> !reader.mutes(stream)).toList()
                : all;
    }

    /** Returns the reader for a peer that sent a request, or null if it is not linked. */
    public @Nullable RemoteReader reader(Origin peer) {
        asked();
        return readers.linked(peer);
    }

    /** Returns a reader for a peer that is not a neighbour, or null if too many of them are being served. */
    public @Nullable RemoteReader guest(Origin peer) {
        return readers.guest(peer);
    }

    /** Returns where a stream starts for a linked peer. */
    public long start(LocalStream stream, Origin peer) {
        RemoteReader reader = readers.linked(peer);
        return reader == null ? stream.last() + 1 : reader.start(stream);
    }

    public void linkDown(Origin peer) {
        zones.remove(peer);
        readers.linkDown(peer);
    }

    /** Fixes the start positions for a visible member, since the application may publish for it before it is linked. */
    public void memberPresent(Origin member) {
        if (!topology.isPartial()) {
            readers.memberPresent(member);
        }
    }

    /** Prepares for the return of a member that is declared dead. */
    public void memberDied(Origin member, long now) {
        missed.died(member, readers.maxRemoved(), now);
    }

    public void memberGone(Origin member) {
        readers.memberGone(member);
    }

    public void pull(Origin from, Pull pull, long now, Effects out) {
        asked();
        if (!recordRequest(from, pull.topic(), now)) {
            repairedAt = now;
            zones.missed(from, now);
            schedule.suspectLoss(now);
        }
        boolean asksForForgottenStream =
                readers.served(from) != null && pull.origin().equals(self) && isForgotten(pull);
        if (asksForForgottenStream) {
            Unavailable gone = new Unavailable(self, pull.topic(), pull.from(), pull.to());
            out.add(new Effect.Send(from, KnownStream.repairLane(pull.topic()), gone));
            return;
        }
        LocalStream stream = own(from, pull.origin(), pull.topic(), now, out);
        RemoteReader reader = readers.linked(from);
        if (stream == null || reader == null) {
            return;
        }
        if (!Limits.isRange(pull.from(), pull.to()) || pull.to() > stream.last()) {
            reject(RejectReason.INVALID_RANGE, from, "Invalid pull of " + pull.from() + " to " + pull.to(), out);
        } else if (!reader.pull(stream, pull.from(), pull.to(), out)) {
            reject(RejectReason.TOO_MANY_REQUESTS, from, "Pull rejected: too many repairs are pending", out);
        } else if (pull.to() == stream.last() && !isIdle(stream)) {
            schedule.lost(stream, now);
        }
    }

    /** Returns whether a pull is for messages of a local stream that is idle or forgotten. */
    public boolean isEvictedAsIdle(Pull pull) {
        LocalStream stream = streams.known(pull.topic());
        return pull.origin().equals(self)
                && (stream == null ? isForgotten(pull) : isIdle(stream) && pull.to() <= stream.last());
    }

    private boolean isForgotten(Pull pull) {
        return pull.to() <= streams.forgottenLast(pull.topic());
    }

    private boolean isIdle(LocalStream stream) {
        return streams.find(stream.topic()) == null;
    }

    /** Answers a query for history. A digest precedes it, from which the reader learns the streams that it will fetch. */
    public void history(Origin from, HistoryQuery query, long now, Effects out) {
        RemoteReader reader = readers.linked(from);
        if (!Limits.isNameOrPattern(query.topic()) || StreamName.isCausal(query.topic())) {
            reject(RejectReason.INVALID_RANGE, from, "Query for the history of an invalid topic", out);
        } else if (reader != null) { // otherwise it asks again
            History answer = histories.answer(query, now);
            List<LocalStream> retaining = answer.streams().stream()
                    .filter(stream -> !stream.times().isEmpty())
                    .map(stream -> Objects.requireNonNull(streams.known(stream.topic())))
                    .toList();
            if (query.from() == 0) {
                sendDigest(reader, retaining, out);
            }
            // An answer without times is small, and measures the clock best if it does not queue behind messages.
            out.add(new Effect.Send(from, retaining.isEmpty() ? Lane.CONTROL : Lane.DATA, answer));
        }
    }

    public void query(Origin from, StreamQuery query, long now, Effects out) {
        asked();
        LocalStream stream = own(from, query.origin(), query.topic(), now, out);
        RemoteReader reader = readers.linked(from);
        if (stream == null || reader == null) {
            return;
        }
        if (!reader.charge(query.size())) {
            reject(RejectReason.TOO_MANY_REQUESTS, from, "Query rejected: repair allowance is exhausted", out);
            return;
        }
        sendDigest(reader, List.of(stream), out);
    }

    public void chunkRequest(Origin from, ChunkRequest request, long now, Effects out) {
        asked();
        recordRequest(from, request.topic(), now);
        LocalStream stream = own(from, request.origin(), request.topic(), now, out);
        RemoteReader reader = readers.served(from);
        if (stream == null || reader == null) {
            return;
        }
        int length = stream.largeLength(request.sequence());
        if (!Limits.isPart(request, length) || request.sequence() > stream.last()) {
            String detail = "Invalid chunk request for " + request.length() + " bytes of message " + request.sequence();
            reject(RejectReason.INVALID_RANGE, from, detail, out);
        } else {
            reader.chunk(stream, request, now, out);
        }
    }

    /** Records a request, and returns whether it is for messages that were skipped while the stream was muted. */
    private boolean recordRequest(Origin peer, String stream, long now) {
        RemoteReader reader = readers.linked(peer);
        return reader != null && reader.interest().progressed(stream, now);
    }

    /** Returns the local stream that a request is for, or else rejects the request and returns null. */
    private @Nullable LocalStream own(Origin from, Origin origin, String topic, long now, Effects out) {
        if (readers.served(from) == null) {
            reject(RejectReason.NOT_READY, from, "Request from a peer that is not a neighbour", out);
            return null;
        }
        if (!origin.equals(self)) {
            reject(RejectReason.FORGED_ORIGIN, from, "Cannot serve a stream of another publisher: " + origin, out);
            return null;
        }
        LocalStream stream = streams.known(topic);
        if (stream == null) {
            reject(RejectReason.INVALID_RANGE, from, "Request for an unknown stream", out);
        } else {
            stream.used(now);
        }
        return stream;
    }

    private static void reject(RejectReason reason, Origin peer, String detail, Effects out) {
        out.add(new Effect.Rejected(reason, peer, detail));
    }

    private void asked() {
        isAsked = true;
        mayBeServing = true;
        isIdle = false;
    }

    /** Handles a change of a link's health. Its outbox may have dropped digests. */
    public void linkChanged(long now) {
        schedule.restoreInterval(now);
    }

    /** Handles evidence of packet loss. */
    public void lossSeen(long now) {
        if (!topology.isPartial()) {
            schedule.lossSeen(now);
        }
    }

    /** Returns how long the next tick may be delayed: not at all while serving peers, else until a digest is due. */
    public long untilTick(long now) {
        if (isAsked || isServing()) {
            return 0;
        }
        return topology.isPartial() ? Long.MAX_VALUE : schedule.untilDue(now);
    }

    /** Returns whether a peer is waiting for repairs, or has large messages to fetch. */
    public boolean isServing() {
        mayBeServing = mayBeServing && readers.linked().stream().anyMatch(RemoteReader::isWaiting);
        return mayBeServing;
    }

    /** Evicts idle streams, unless a peer is unlinked or stalled: it would not learn their positions when it reconnects. */
    public void evictIdle(long now, Effects out) {
        if (readers.areAllLinked()) {
            for (LocalStream stream : streams.evictIdle(now)) {
                missed.record(stream, readers::removed);
                interest.evicted(stream, now, out);
            }
            missed.expire(now);
        }
    }

    public void tick(long now, Effects out) {
        Collection<LocalStream> due = topology.isPartial()
                ? List.of()
                : schedule.due(streams.all(), readers.linked().size(), now);
        if (isIdle && bytesSinceTick == 0 && due.isEmpty()) {
            return;
        }
        isIdle = bytesSinceTick == 0;

        long repairBytes =
                Math.min(Limits.MAX_REPAIR_BYTES_PER_TICK, Limits.REPAIR_BYTES_PER_TICK + 2 * bytesSinceTick);
        bytesSinceTick = 0;
        repairs.tick(now, out);
        long told = 0;
        for (RemoteReader peer : readers.linked()) {
            told += due.isEmpty() ? 0 : sendDigest(peer, unmuted(peer, due), out);
            if (peer.hasPendingRepairs()) {
                repairedAt = now;
            }
            peer.tick(repairBytes, now, out);
            isIdle &= !peer.isWaiting();
        }
        isIdle &= readers.serveGuests(repairBytes, now, out);
        isAsked = false;
        if (!due.isEmpty()) {
            schedule.sent(told, now);
        }
    }

    private long sendDigest(RemoteReader peer, Collection<LocalStream> told, Effects out) {
        DigestBatch batch = new DigestBatch(peer.origin(), startOrder.uptimeMillisFor(peer.origin()), out);
        for (LocalStream stream : told) {
            batch.add(stream.lane(), stream.state(start(stream, peer)));
        }
        return batch.end();
    }

    private long start(LocalStream stream, RemoteReader peer) {
        Long start = missed.starts(peer.origin()).get(stream.topic());
        // Any other reader was told of an idle stream, so one that does not know it is owed none of it.
        return start != null ? start : isIdle(stream) ? stream.last() + 1 : peer.start(stream);
    }
}
