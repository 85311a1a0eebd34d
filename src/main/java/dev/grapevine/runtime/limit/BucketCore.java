package dev.grapevine.runtime.limit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketCall.Command;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketMessage.Kind;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides where the commands of one store run. It has no thread or clock: a step is {@link #advance}, one input, and
 * {@link #flush}. {@link BucketPeer} tracks each peer's health, {@link BucketReplicator} places the copies, and
 * {@link BucketSender} makes the requests. Not thread-safe.
 *
 * <p><b>The promise.</b> Among healthy members a limit is exact. A crash or a pause grants again only what the owner had
 * granted and not yet copied, however often it happens. If that conflicts with a prompt answer, the answer wins.
 *
 * <ol>
 *   <li><b>One member decides a key:</b> the first in rank that is neither leaving nor silent. Every other member
 *       forwards to a higher rank, so forwarding ends. Nobody takes another's word for a member's silence.
 *   <li><b>The next in rank has a copy.</b> Silence moves no buckets: the copy's holder stands in, and owes its writes to
 *       the owner.
 *   <li><b>An owner decides on the latest copy.</b> After a change of members or its own pause, it fetches each
 *       command's bucket from a peer until that one, with the same view, owes it nothing. A peer that has answered a
 *       fetch knows the owner, and so has stopped deciding. An owner with a copy does not wait for an unreliable peer.
 *   <li><b>A command has one deadline</b>, at which the member that has it decides. A forwarded command carries an
 *       earlier one, so a healthy member answers in time even if it waits for a sick one.
 *   <li><b>A leaver stays</b> until the others have restored the second copies, and answers fetches until then.
 * </ol>
 *
 * <p><b>The excess.</b> When copies meet, the {@linkplain StoredBucket more used} survives, so no member grants a permit
 * twice. By 1 and 4, the healthy members act as one. Each sick member can thus add the limit once, and no more.
 */
final class BucketCore {

    static final long DEADLINE_NANOS = SECONDS.toNanos(1);

    /** How long a reset waits for the other copy. */
    private static final long RESET_WAIT_NANOS = MILLISECONDS.toNanos(250);

    /** What the shell does for the core. None of it calls the core back within the step. */
    interface Effects {
        void send(Exchange exchange);

        void reportSilence(Member member);
    }

    /** A reply that waits for the copy of a reset, or for a hand-over. */
    private record HeldReply(BooleanSupplier isReady, Runnable send) {
        boolean trySend() {
            boolean isSent = isReady.getAsBoolean();
            if (isSent) {
                send.run();
            }
            return isSent;
        }
    }

    final BucketTimer timer;

    private final MemberId self;
    private final BucketType type;
    private final BucketTable table;
    private final Effects effects;
    private final BucketReplicator replicator;
    private final BucketSender sender;
    private final Map<MemberId, BucketPeer> peers = new LinkedHashMap<>();
    private final List<HeldReply> heldReplies = new ArrayList<>();
    private final Queue<Command> waiting = new PriorityQueue<>((a, b) -> Long.signum(a.deadline - b.deadline));

    /** The former peers that may still answer commands. Their timeout leaves time to ask the new owner. */
    private final List<BucketPeer> departed = new ArrayList<>();

    private List<Member> responders = List.of();
    private List<Member> members = List.of();

    /** Spares a local command the pass over all peers. */
    private boolean needsFlush;

    /** Rises whenever what was fetched may be outdated. */
    private long fetchEpoch;

    /** @param maxBytes the limit of a request */
    BucketCore(MemberId self, BucketType type, BucketTable table, Effects effects, int maxBytes, long now) {
        this.self = self;
        this.type = type;
        this.table = table;
        this.effects = effects;
        this.timer = new BucketTimer(now);
        this.replicator = new BucketReplicator(self, type, table, timer, peers.values(), maxBytes);
        this.sender = new BucketSender(peers.values(), replicator, timer, effects, maxBytes, type.isBuiltIn());
    }

    /** Begins a step, with the members that serve the store, all members, and the time. */
    void advance(List<Member> serving, List<Member> present, long now) {
        if (timer.advance(now)) {
            peers.values().forEach(peer -> requireSync(peer, true));
        }
        boolean hasChanged = !serving.equals(responders) || !present.equals(members);
        responders = serving;
        members = present;
        if (hasChanged) {
            updatePeers();
        }
    }

    /** A peer stays while it is a member. Its offer lapses for a moment if it had declared this member dead. */
    private void updatePeers() {
        Map<MemberId, Member> current = new LinkedHashMap<>();
        members.stream().filter(member -> peerOf(member) != null).forEach(member -> current.put(member.id(), member));
        responders.forEach(member -> current.put(member.id(), member)); // the latest epoch is last
        current.remove(self);
        List<BucketPeer> gone = new ArrayList<>(peers.values());
        gone.removeIf(peer -> current.containsKey(peer.member.id()) && peerOf(current.get(peer.member.id())) != null);
        peers.values().removeAll(gone);
        current.forEach((id, member) -> peers.computeIfAbsent(id, first -> new BucketPeer(member, timer)));
        updateView(replicator.isLeaving());
        for (BucketPeer peer : gone) {
            peer.onLeave();
            exclude(peer, exchange -> exchange.isLost || exchange.kind() != Kind.RUN); // it may still answer those
        }
        departed.addAll(gone);
    }

    private @Nullable BucketPeer peerOf(Member member) {
        BucketPeer peer = peers.get(member.id());
        return peer != null && peer.member.origin().equals(member.origin()) ? peer : null;
    }

    private void updateView(boolean isLeaving) {
        boolean isOffered = responders.stream().anyMatch(member -> member.id().equals(self));
        if (replicator.updateView(isOffered, isLeaving)) {
            peers.values().forEach(peer -> requireSync(peer, false));
        }
        needsFlush = true;
    }

    private void requireSync(BucketPeer peer, boolean isNeeded) {
        peer.requireSync(isNeeded);
        fetchEpoch++;
        needsFlush = true;
    }

    /** Begins to hand over. Later commands are forwarded. */
    void leave() {
        updateView(true);
        peers.values().stream()
                .filter(BucketPeer::isSilent)
                .forEach(peer -> exclude(peer, exchange -> exchange.kind() == Kind.PROBE));
    }

    /** Returns whether every peer that answers has confirmed the leave, and has what it is owed. */
    boolean isHandedOver() {
        return replicator.isLeaving()
                && replicator.owesNobody()
                && peers.values().stream().allMatch(peer -> peer.isSilent() || peer.isSynced());
    }

    long countUnsent() {
        return replicator.countUnsent();
    }

    /** Starts a call's commands. They share the earliest deadline, because they share one reply. */
    void execute(BucketCall call, List<Item> items) {
        long nanos = DEADLINE_NANOS;
        for (Item item : items) {
            nanos = Math.min(nanos, item.nanosToLive());
        }
        for (int i = 0; i < items.size(); i++) {
            Command command = call.new Command(items.get(i), i, timer.clock() + nanos);
            route(command);
            if (command.isPending()) {
                waiting.add(command);
            }
        }
    }

    private void route(Command command) {
        if (!command.isPending()) {
            return;
        }
        BucketPeer decider = replicator.view().decider(command.item.key());
        if (decider != null) {
            decider.runs.add(command);
            needsFlush = true;
        } else if (command.fetchEpoch == fetchEpoch || !fetch(command)) {
            decide(command);
        }
    }

    /** Returns whether the command waits for the copies of other members. */
    private boolean fetch(Command command) {
        boolean hasOwnCopy = replicator.find(command.item.key()) != null;
        for (BucketPeer peer : peers.values()) {
            if (peer.isWorthFetching(hasOwnCopy)) {
                peer.fetches.add(command);
                command.openFetches++;
                needsFlush = true;
            }
        }
        command.fetchEpoch = fetchEpoch;
        return command.openFetches > 0;
    }

    private void endFetch(Command command) {
        if (--command.openFetches == 0) {
            route(command);
        }
    }

    private void decide(Command command) {
        command.isDecided = true;
        BucketKey key = command.item.key();
        BucketTable.Update update = table.update(key, type, timer.now());
        byte[] reply;
        try {
            reply = Objects.requireNonNull(
                    type.operation().apply(update, command.item.data().toArray()), "The operation returned null");
        } catch (RuntimeException | Error error) {
            command.fail(error);
            return;
        }
        update.commit();
        BucketPeer holder = update.hasChanged() ? replicator.replicate(key, null) : null;
        if (holder != null && update.isReset()) {
            long until = timer.clock() + Math.min(RESET_WAIT_NANOS, command.deadline - timer.clock());
            holder.copies.sendAt = timer.clock();
            heldReplies.add(new HeldReply(
                    () -> holder.isSilent() || !holder.copies.contains(key) || timer.isDue(until),
                    () -> command.reply(reply)));
            needsFlush = true;
            return;
        } else if (holder != null) {
            needsFlush |= sender.isCopyDue(holder);
        }
        command.reply(reply);
    }

    void onRequest(Member from, BucketMessage request, BucketCall call) {
        BucketPeer peer = peerOf(from);
        if (peer != null) {
            if (request.kind().isSync() && peer.onSyncRequest()) { // it decides as soon as it has the reply
                updateView(replicator.isLeaving());
            }
            onMessage(peer, request);
        }
        if (request.kind() == Kind.RUN) {
            execute(call, request.items());
            return;
        } else if (request.kind() == Kind.COPY) {
            boolean relays = request.view() != replicator.viewHash() || request.announcesLeaveOf(from.id());
            replicator.merge(request.items(), peer, relays);
        }
        List<Item> copies = request.kind() == Kind.FETCH ? replicator.copiesOf(request.items()) : List.of();
        byte[] reply = BucketMessage.CODEC
                .encode(sender.message(Kind.COPY, peer, copies))
                .toArray();
        boolean awaitsHandOver = request.kind() == Kind.SYNC && peer != null && peer.isLeaving();
        heldReplies.add(new HeldReply(() -> !awaitsHandOver || replicator.owesNobody(), () -> call.setReply(0, reply)));
        needsFlush = true;
    }

    /** Learns what every message says about its sender. */
    private void onMessage(BucketPeer peer, BucketMessage message) {
        boolean owesBuckets = peer.onMessage(message, message.excluded().contains(self));
        if (!peer.isLeaving() && message.announcesLeaveOf(peer.member.id())) {
            peer.onLeave();
            updateView(replicator.isLeaving());
        } else if (owesBuckets && !replicator.isLeaving()) {
            requireSync(peer, false);
        }
    }

    /** Handles the reply to a {@link Kind#RUN}. */
    void onDecided(Exchange exchange, byte[] replies) {
        if (!close(exchange)) {
            return;
        }
        int length = replies.length / exchange.commands.size();
        for (int i = 0; i < exchange.commands.size(); i++) {
            if (exchange.commands.get(i).isPending()) {
                exchange.commands.get(i).reply(Arrays.copyOfRange(replies, i * length, (i + 1) * length));
            }
        }
    }

    /** Handles the reply to any other request. */
    void onReply(Exchange exchange, BucketMessage reply) {
        if (!close(exchange)) {
            return;
        }
        BucketPeer peer = exchange.peer;
        onMessage(peer, reply);
        boolean hasSameView = reply.view() == replicator.viewHash();
        if (exchange.kind().isSync()) {
            replicator.merge(reply.items(), peer, false);
            if (replicator.isLeaving() ? exchange.kind() == Kind.SYNC : hasSameView && reply.isComplete()) {
                peer.onSynced(exchange);
            }
            exchange.commands.forEach(this::endFetch);
        } else if (exchange.kind() == Kind.COPY) {
            replicator.onConfirmed(peer, hasSameView);
        }
    }

    /** Records that a request was answered, and returns false if it had been abandoned. */
    private boolean close(Exchange exchange) {
        boolean wasOpen = exchange.peer.close(exchange);
        if (wasOpen && exchange.peer.onAnswer()) {
            updateView(replicator.isLeaving());
        }
        needsFlush = true;
        return wasOpen;
    }

    /** Handles a request that has not reached its member, or has lost its reply. Only a timeout excludes one that stays. */
    void onLost(Exchange exchange) {
        exchange.isLost = true;
        if (exchange.peer.isLeaving()
                && !exchange.peer.openRequests(exchange::equals).isEmpty()) {
            exclude(exchange.peer, exchange::equals);
        }
    }

    /** @param remote the error of the peer's operation; null if this member could not send the request, as while it stops */
    void onFailure(Exchange exchange, @Nullable Throwable remote) {
        if (remote == null ? !exchange.peer.close(exchange) : !close(exchange)) {
            return;
        } else if (exchange.kind() == Kind.COPY) {
            exchange.peer.copies.endBatch(false);
            exchange.peer.copies.sendAt = timer.clock() + BucketTimer.IDLE_NANOS;
        }
        for (Command command : exchange.commands) {
            if (exchange.kind() == Kind.FETCH) {
                endFetch(command);
            } else if (command.isPending() && remote != null) {
                command.fail(remote);
            } else if (command.isPending()) {
                decide(command);
            }
        }
    }

    /** Cancels requests, so that a member that wakes does not charge their commands a second time. */
    private void exclude(BucketPeer peer, Predicate<Exchange> isAbandoned) {
        if (!peer.isSilent() && !peer.isLeaving()) {
            effects.reportSilence(peer.member);
        }
        peer.onSilence();
        updateView(replicator.isLeaving());
        for (Exchange exchange : peer.openRequests(isAbandoned)) {
            peer.close(exchange);
            exchange.cancellation.run();
            (exchange.kind() == Kind.RUN ? peer.runs : peer.fetches).addAll(exchange.commands);
            if (exchange.kind() == Kind.COPY) {
                peer.copies.endBatch(false);
            }
        }
        peer.runs.forEach(this::route);
        peer.runs.clear();
        peer.fetches.forEach(this::endFetch);
        peer.fetches.clear();
    }

    void tick() {
        timer.onTick();
        replicator.continueScan();
        peers.values().forEach(this::excludeIfOverdue);
        departed.forEach(this::excludeIfOverdue);
        departed.removeIf(peer -> peer.countOpen(Kind.RUN) == 0);
        while (!waiting.isEmpty() && timer.isDue(waiting.element().deadline)) {
            Command command = waiting.remove();
            if (command.isPending()) {
                decide(command);
            }
        }
        peers.values().forEach(sender::onTick);
        departed.forEach(sender::onTick);
        needsFlush = true;
    }

    private void excludeIfOverdue(BucketPeer peer) {
        if (!peer.openRequests(exchange -> timer.isDue(exchange.timeoutAt)).isEmpty()) {
            exclude(peer, any -> true);
        }
    }

    /** Ends a step, with the requests and replies that are due. */
    void flush() {
        if (needsFlush) {
            needsFlush = false;
            peers.values().forEach(sender::flush);
            heldReplies.removeIf(HeldReply::trySend);
        }
        while (!waiting.isEmpty() && !waiting.element().isPending()) {
            waiting.remove();
        }
        if (!waiting.isEmpty()) {
            timer.tickBy(waiting.element().deadline);
        }
    }
}
