package dev.grapevine.runtime.limit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketCall.Command;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketMessage.Kind;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decides when the commands and copies that wait for a peer become requests, and how long each request may take. */
final class BucketSender {

    /** The lag of a copy under load. After a quiet period, a write is copied immediately. */
    private static final long COPY_INTERVAL_NANOS = MILLISECONDS.toNanos(25);

    /** The longest time between two ticks while a reply is awaited. */
    private static final long BUSY_TICK_NANOS = MILLISECONDS.toNanos(50);

    /** The timeout of a request that no command waits for. A leaver sends nothing more to a silent peer. */
    private static final long BACKGROUND_NANOS = 2 * BucketPeer.TIMEOUT_NANOS;

    private static final int MAX_COMMANDS = 256;

    /** Behind so many requests, commands wait for the next reply or tick, and then share one. */
    private static final int MAX_RUNS = 2;

    private final Collection<BucketPeer> peers;
    private final BucketReplicator replicator;
    private final BucketTimer timer;
    private final BucketCore.Effects effects;
    private final int maxCommands;

    BucketSender(
            Collection<BucketPeer> peers,
            BucketReplicator replicator,
            BucketTimer timer,
            BucketCore.Effects effects,
            int maxBytes,
            boolean batchesCommands) {
        this.peers = peers;
        this.replicator = replicator;
        this.timer = timer;
        this.effects = effects;
        this.maxCommands = batchesCommands ? Math.max(1, Math.min(MAX_COMMANDS, maxBytes / 128)) : 1;
    }

    /** Repeats lost requests, and sends the commands that wait behind others. */
    void onTick(BucketPeer peer) {
        for (Exchange exchange : peer.openRequests(any -> true)) {
            if (exchange.isLost) {
                exchange.isLost = false;
                effects.send(exchange);
            }
            timer.tickBy(exchange.timeoutAt);
            timer.tickBy(timer.clock() + (peer.isSilent() ? BucketTimer.IDLE_NANOS : BUSY_TICK_NANOS));
        }
        sendCommands(peer, Kind.RUN, peer.runs);
    }

    void flush(BucketPeer peer) {
        if (peer.isSilent()) {
            if (!replicator.isLeaving() && peer.countOpen(Kind.PROBE) == 0 && peer.tryPoll()) {
                send(peer, Kind.PROBE, List.of(), List.of(), StoredBucket.FOREVER);
            }
            return;
        }
        if (isCopyDue(peer)) {
            sendCopies(peer);
        }
        if (peer.runs.size() >= maxCommands || peer.countOpen(Kind.RUN) < MAX_RUNS) {
            sendCommands(peer, Kind.RUN, peer.runs);
        }
        sendCommands(peer, Kind.FETCH, peer.fetches);
        if (!peer.isSynced()) {
            sendSync(peer);
        }
    }

    /** Returns whether a batch can be sent now. If it is only too early, a tick is planned for it. */
    boolean isCopyDue(BucketPeer peer) {
        CopyQueue copies = peer.copies;
        if (peer.isSilent() || !copies.inFlight.isEmpty() || (copies.written.isEmpty() && copies.owed.isEmpty())) {
            return false;
        } else if (!timer.isDue(copies.sendAt)) {
            timer.tickBy(copies.sendAt);
        }
        return timer.isDue(copies.sendAt);
    }

    private void sendCopies(BucketPeer peer) {
        List<Item> batch = replicator.nextBatch(peer);
        if (batch.isEmpty()) { // the whole slice had expired or moved
            timer.tickBy(timer.clock() + BucketReplicator.SLICE_INTERVAL_NANOS);
        } else {
            peer.copies.sendAt = timer.clock() + (peer.copies.hasOwed() ? 0 : COPY_INTERVAL_NANOS);
            send(peer, Kind.COPY, batch, List.of(), BACKGROUND_NANOS);
        }
    }

    /** A leaver's sync lasts as long as the hand-over, so probes show whether the peer still answers. */
    private void sendSync(BucketPeer peer) {
        boolean isLeaving = replicator.isLeaving();
        if (peer.countOpen(Kind.SYNC) > 0) {
            if (isLeaving && peer.countOpen(Kind.PROBE) == 0 && peer.tryPoll()) {
                send(peer, Kind.PROBE, List.of(), List.of(), BACKGROUND_NANOS);
            }
        } else if (peer.countOpen(Kind.FETCH) == 0 && peer.tryPoll()) {
            send(peer, Kind.SYNC, List.of(), List.of(), isLeaving ? StoredBucket.FOREVER : BACKGROUND_NANOS);
        }
        timer.tickBy(timer.clock() + BUSY_TICK_NANOS);
    }

    /** A peer may use three quarters of the time for which a command waits. The rest is for the round trip. */
    private void sendCommands(BucketPeer peer, Kind kind, List<Command> waiting) {
        waiting.removeIf(command -> !command.isPending());
        for (int from = 0; from < waiting.size(); from += maxCommands) {
            List<Command> batch = List.copyOf(waiting.subList(from, Math.min(waiting.size(), from + maxCommands)));
            List<Item> items = new ArrayList<>(batch.size());
            long timeout = BucketPeer.TIMEOUT_NANOS;
            for (Command command : batch) {
                timeout = Math.min(timeout, peer.timeoutFor(command));
                long granted = Math.max(1, Math.min(timeout, command.deadline - timer.clock()) / 4 * 3);
                BucketKey key = command.item.key();
                items.add(kind == Kind.RUN ? Item.command(key, command.item.data(), granted) : Item.key(key));
            }
            send(peer, kind, items, batch, timeout);
        }
        waiting.clear();
    }

    private void send(BucketPeer peer, Kind kind, List<Item> items, List<Command> commands, long timeoutNanos) {
        effects.send(peer.open(message(kind, peer, items), commands, timeoutNanos));
        timer.tickBy(timer.clock() + BUSY_TICK_NANOS);
    }

    BucketMessage message(Kind kind, @Nullable BucketPeer to, List<Item> items) {
        List<MemberId> excluded = new ArrayList<>();
        if (replicator.isLeaving()) {
            excluded.add(replicator.view().self());
        }
        for (BucketPeer peer : peers) {
            if (peer.isSilent()) {
                excluded.add(peer.member.id());
            }
        }
        boolean isComplete = to != null && !replicator.owes(to);
        return new BucketMessage(kind, excluded, items, replicator.viewHash(), isComplete);
    }
}
