package dev.grapevine.runtime.limit;

import static dev.grapevine.runtime.limit.BucketMessage.MERGE;
import static dev.grapevine.runtime.limit.BucketMessage.RUN;
import static dev.grapevine.runtime.limit.BucketMessage.SYNC;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketCall.Command;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import dev.grapevine.runtime.limit.BucketPeer.Exchange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides where the commands of one store run. It has no thread or clock: each input follows a call of {@link #advance},
 * and adds its results to the {@link Output}. Not thread-safe.
 *
 * <p><b>The promise.</b> Among healthy members a limit is exact. A crash or a pause grants again only what the owner had
 * granted and not yet copied, however often it happens.
 *
 * <ol>
 *   <li><b>One member decides a key:</b> its owner, which ranks highest among those that are neither leaving nor silent.
 *       Every other member forwards to a higher rank, so forwarding ends.
 *   <li><b>The next in rank has a copy</b>, which the {@link BucketReplicator} sends. Silence moves no buckets: the copy's
 *       holder stands in, and owes its writes to the owner.
 *   <li><b>An owner decides on the latest copy.</b> After a change of members, a peer's silence, or its own pause, it
 *       trusts no peer to be in sync. It fetches each command's bucket from a peer until that one, with the same view,
 *       owes it nothing. A peer that has answered a fetch knows the owner, and so has stopped deciding.
 *   <li><b>A leaver stays</b> until the others have restored the second copies, and answers fetches until then.
 * </ol>
 *
 * <p><b>Silence</b> is a second without any reply, so a member that waits for another or works through a backlog is not
 * silent. The second is counted on a clock that stops while this member's own timer is late. Nobody stands in for a
 * member that it has just heard from, so one bad link does not give a key two owners.
 *
 * <p><b>Partitions.</b> If the two holders cannot reach each other or have not met, both decide, and the {@linkplain StoredBucket more used
 * copy} survives. A member that reaches neither starts a full bucket. It keeps that, so this happens once.
 */
final class BucketCore {

    static final long TIMEOUT = 1_000_000_000L;

    /** A pause of twice this time is noticed, and nobody stands in for a shorter one. */
    private static final long IDLE_TICK = 400_000_000L;

    private static final long BUSY_TICK = 50_000_000L;

    /** The lag of a copy under load. After a quiet period, a write is copied at once. */
    private static final long COPY_INTERVAL = 25_000_000L;

    private static final long PROBE_AFTER = TIMEOUT / 4;
    private static final long RECENT = TIMEOUT / 2;

    /** How long a reset waits for the other copy. */
    private static final long RESET_WAIT = TIMEOUT / 4;

    private static final int MAX_TIMEOUTS = 2;
    private static final int MAX_FETCHES = 3;
    private static final int MAX_COMMANDS = 256;

    /** Behind so many requests, commands wait for the next reply or tick, and then share one. */
    private static final int MAX_RUNS = 2;

    /** What the shell is to do. */
    static final class Output {
        final List<Exchange> sends = new ArrayList<>();
        final List<Exchange> cancellations = new ArrayList<>();
        final List<BucketCall> ended = new ArrayList<>();
        final List<Member> silent = new ArrayList<>();
    }

    /** A reply that waits for a peer to confirm a reset, or without a key, for a hand-over. */
    private record HeldReply(
            Command command,
            Bytes reply,
            BucketPeer peer,
            @Nullable BucketKey key,
            long since) {}

    private final MemberId self;
    private final BucketType type;
    private final BucketTable table;
    private final BucketReplicator replicator;
    private final int maxCommands;
    private final Map<MemberId, BucketPeer> peers = new LinkedHashMap<>();

    /** Former peers that may still answer the commands that they have accepted. */
    private final List<BucketPeer> departed = new ArrayList<>();

    private final List<HeldReply> held = new ArrayList<>();

    private Output output = new Output();
    private List<Member> responders = List.of();
    private List<Member> members = List.of();
    private boolean isLeaving;
    private boolean hasUnsent;

    /** Rises whenever what was fetched may be outdated. */
    private long epoch;

    private long now;
    private long tickAt;

    /** The time for which the timer was late. */
    private long paused;

    /** @param maxBytes the limit of a request */
    BucketCore(MemberId self, BucketType type, BucketTable table, int maxBytes, long now) {
        this.self = self;
        this.type = type;
        this.table = table;
        this.replicator = new BucketReplicator(self, type, table, peers.values(), maxBytes);
        this.maxCommands = type.isBuiltIn() ? Math.max(1, Math.min(MAX_COMMANDS, maxBytes / 128)) : 1;
        this.now = now;
        this.tickAt = now;
    }

    private long clock() {
        return now - paused;
    }

    /** Ends a step, with the requests that are due. */
    Output takeOutput() {
        if (hasUnsent) {
            flush(false);
        }
        Output taken = output;
        output = new Output();
        return taken;
    }

    /** Returns when {@link #tick} is due. */
    long tickAt() {
        return tickAt;
    }

    boolean knows(List<Member> serving, List<Member> present) {
        return serving.equals(responders) && present.equals(members);
    }

    /** Sets the time, the members that serve the store, and all members. */
    void advance(List<Member> serving, List<Member> present, long time) {
        paused += Math.max(0, Math.min(time - tickAt, time - now));
        now = time;
        if (now - tickAt > IDLE_TICK) {
            tickAt = now;
            resync();
        }
        if (!knows(serving, present)) {
            responders = serving;
            members = present;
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
        gone.removeIf(peer -> current.containsKey(peer.id) && peerOf(current.get(peer.id)) != null);
        gone.forEach(peer -> peers.remove(peer.id));
        current.forEach((id, member) -> peers.computeIfAbsent(id, first -> new BucketPeer(member, clock())));
        updateView();
        for (BucketPeer peer : gone) {
            peer.isLeaving = true;
            departed.add(peer);
            exclude(peer, exchange -> exchange.isLost || exchange.message.type() != RUN, false);
        }
    }

    private @Nullable BucketPeer peerOf(Member member) {
        BucketPeer peer = peers.get(member.id());
        return peer != null && peer.member.origin().equals(member.origin()) ? peer : null;
    }

    private void updateView() {
        boolean isOffered = responders.stream().anyMatch(member -> member.id().equals(self));
        if (replicator.updateView(isOffered, isLeaving, now)) {
            resync();
        }
    }

    private void resync() {
        peers.values().forEach(this::resync);
    }

    private void resync(BucketPeer peer) {
        epoch++;
        peer.isSynced = false;
        peer.askAt = clock();
        hasUnsent = true;
    }

    /** Begins to hand over. Later commands are forwarded. */
    void leave() {
        isLeaving = true;
        updateView();
        resync();
        peers.values().stream().filter(peer -> peer.isSilent).forEach(peer -> exclude(peer, Exchange::isProbe, false));
    }

    /** Returns whether every peer that answers has confirmed the leave, and has what it is owed. */
    boolean isHandedOver() {
        return isLeaving
                && peers.values().stream()
                        .allMatch(peer -> peer.isSilent || (peer.hasConfirmedLeave && !peer.isOwed()));
    }

    /** Returns how many buckets have writes that their holders lack. */
    long unsentBuckets() {
        return replicator.unsent(now);
    }

    void execute(BucketCall call, Item command) {
        route(call.command(command, 0));
    }

    private void route(Command command) {
        if (command.call().isCancelled) {
            return;
        }
        BucketPeer owner = command.timeouts >= MAX_TIMEOUTS ? null : owner(command);
        if (owner != null) {
            owner.commands.add(command);
            hasUnsent = true;
        } else if (command.timeouts >= MAX_TIMEOUTS || !fetch(command)) {
            decide(command);
        }
    }

    /** Returns null for this member, which also decides if there is no candidate. */
    private @Nullable BucketPeer owner(Command command) {
        BucketKey key = command.item.key();
        long best = replicator.isCandidate() ? key.rank(self) : Long.MIN_VALUE;
        BucketPeer owner = null;
        for (BucketPeer peer : peers.values()) {
            long rank = key.rank(peer.id);
            if (rank > best && !peer.isLeaving && !isExcluded(peer, command)) {
                best = rank;
                owner = peer;
            }
        }
        return owner;
    }

    private boolean isExcluded(BucketPeer peer, Command command) {
        return peer.isSilent
                || (command.call().excluded.contains(peer.id)
                        && (peer.heardAt == null || clock() - peer.heardAt >= RECENT));
    }

    /** Returns whether the command waits for the copies of other members. */
    private boolean fetch(Command command) {
        if (command.fetchedIn == epoch || command.fetches == MAX_FETCHES) {
            return false;
        }
        for (BucketPeer peer : peers.values()) {
            if (mayHaveLaterCopy(peer, command.item.key()) && !isExcluded(peer, command)) {
                peer.fetches.add(command);
                command.awaited++;
                hasUnsent = true;
            }
        }
        command.fetches++;
        command.fetchedIn = epoch;
        return command.awaited > 0;
    }

    /** A leaver still has the buckets whose other holder is silent. */
    private boolean mayHaveLaterCopy(BucketPeer peer, BucketKey key) {
        return !peer.isSynced || (peer.isLeaving && table.get(key, now) == null);
    }

    private void fetched(Command command) {
        if (--command.awaited == 0) {
            route(command);
        }
    }

    private void decide(Command command) {
        BucketKey key = command.item.key();
        BucketTable.Update update = table.update(key, type, now);
        byte[] reply;
        try {
            reply = Objects.requireNonNull(
                    type.operation().apply(update, command.item.data().toArray()), "The operation returned null");
        } catch (RuntimeException | Error error) {
            fail(command, error);
            return;
        }
        update.commit();
        BucketPeer holder = update.hasChanged() ? replicator.wrote(key, now) : null;
        if (holder != null && !holder.isSilent) {
            hasUnsent |= holder.sending.isEmpty() && (update.isReset() || isDue(holder.copyAt));
            planTick(holder);
            if (update.isReset()) {
                held.add(new HeldReply(command, Bytes.wrap(reply), holder, key, clock()));
                return;
            }
        }
        reply(command, reply);
    }

    private void reply(Command command, byte[] reply) {
        if (command.reply(reply)) {
            output.ended.add(command.call());
        }
    }

    private void fail(Command command, Throwable error) {
        command.call().error = error;
        reply(command, new byte[0]);
    }

    /** Handles a peer's request. */
    void receive(Member sender, BucketMessage request, BucketCall call) {
        BucketPeer peer = peerOf(sender);
        if (peer != null) {
            if (request.type() == SYNC) {
                answered(peer); // it decides as soon as it has the reply
            }
            heard(peer, request);
        }
        List<Item> items = request.items();
        if (request.type() == RUN) {
            for (int i = 0; i < items.size(); i++) {
                route(call.command(items.get(i), i));
            }
            return;
        } else if (request.type() == MERGE) {
            boolean reachesAllHolders =
                    request.view() == replicator.view() && !request.excluded().contains(sender.id());
            hasUnsent |= replicator.merge(items, peer, !reachesAllHolders, now);
        }
        Command whole = call.command(new Item(new BucketKey(0, 0), Bytes.EMPTY), 0);
        List<Item> copies = request.type() == SYNC ? replicator.find(items, now) : List.of();
        Bytes reply = BucketMessage.CODEC.encode(message(MERGE, peer, copies));
        if (request.type() == SYNC && items.isEmpty() && peer != null && awaitsHandOver(peer)) {
            held.add(new HeldReply(whole, reply, peer, null, clock()));
        } else {
            reply(whole, reply.toArray());
        }
    }

    /** A leaver stays until its buckets have two copies again. */
    private boolean awaitsHandOver(BucketPeer peer) {
        return peer.isLeaving && peers.values().stream().anyMatch(other -> !other.isSilent && other.isOwed());
    }

    /** Learns what every message says about its sender. */
    private void heard(BucketPeer peer, BucketMessage message) {
        peer.heardAt = clock();
        if (!peer.isLeaving && message.excluded().contains(peer.id)) {
            peer.isLeaving = true;
            updateView();
        } else if (peer.isSynced && !message.isComplete()) {
            resync(peer);
        }
    }

    private void answered(BucketPeer peer) {
        if (peer.isSilent) {
            peer.isSilent = false;
            peer.waitingSince = clock();
            resync(peer);
            updateView();
        }
    }

    /** Handles the reply to commands. */
    void decided(Exchange exchange, byte[] replies) {
        if (close(exchange)) {
            hasUnsent |= !exchange.peer.commands.isEmpty();
            int length = replies.length / exchange.commands.size();
            for (int i = 0; i < exchange.commands.size(); i++) {
                reply(exchange.commands.get(i), Arrays.copyOfRange(replies, i * length, (i + 1) * length));
            }
        }
    }

    /** Handles the reply to any other request. */
    void replied(Exchange exchange, BucketMessage reply) {
        if (!close(exchange)) {
            return;
        }
        BucketPeer peer = exchange.peer;
        heard(peer, reply);
        boolean hasSameView = reply.view() == replicator.view();
        if (exchange.message.type() == SYNC) {
            peer.hasConfirmedLeave |=
                    exchange.isProbe() && exchange.message.excluded().contains(self);
            replicator.merge(reply.items(), peer, false, now);
            peer.isSynced |= hasSameView && reply.isComplete() && exchange.epoch == epoch;
            exchange.commands.forEach(this::fetched);
        } else if (exchange.hasCopies()) {
            replicator.confirmed(peer, hasSameView, now);
        }
        hasUnsent = true;
    }

    /** Records that a request was answered, and returns false if it had been abandoned. */
    private boolean close(Exchange exchange) {
        BucketPeer peer = exchange.peer;
        boolean wasOpen = peer.open.remove(exchange);
        if (wasOpen) {
            peer.waitingSince = clock();
            peer.heardAt = clock();
            answered(peer);
        }
        return wasOpen;
    }

    /** Handles a request that has not reached its member, or has lost its reply. Only silence excludes one that stays. */
    void lost(Exchange exchange) {
        exchange.isLost = true;
        if (exchange.peer.isLeaving && exchange.peer.open.contains(exchange)) {
            exclude(exchange.peer, exchange::equals, false);
        }
    }

    /**
     * Handles a request that has failed for another reason.
     *
     * @param remote the error of the peer's operation; null if this member could not send it, as while it stops
     */
    void failed(Exchange exchange, @Nullable Throwable remote) {
        BucketPeer peer = exchange.peer;
        if (remote == null ? !peer.open.remove(exchange) : !close(exchange)) {
            return;
        }
        if (exchange.message.type() == SYNC) {
            exchange.commands.forEach(this::fetched);
        } else if (exchange.message.type() == RUN) {
            for (Command command : exchange.commands) {
                if (remote == null) {
                    decide(command);
                } else {
                    fail(command, remote);
                }
            }
        } else if (exchange.hasCopies()) {
            peer.requeue();
            peer.copyAt = clock() + IDLE_TICK;
        }
    }

    /** Cancels requests, so that a member that wakes does not charge their commands a second time. */
    private void exclude(BucketPeer peer, Predicate<Exchange> isAbandoned, boolean isTimeout) {
        if (!peer.isSilent) {
            peer.isSilent = true;
            peer.askAt = clock(); // a paused member answers the first probe when it wakes
            hasUnsent = true;
            updateView();
            if (!peer.isLeaving) {
                output.silent.add(peer.member);
            }
        }
        List<Command> commands = drain(peer.commands);
        List<Command> fetches = drain(peer.fetches);
        for (Exchange exchange : peer.open.stream().filter(isAbandoned).toList()) {
            (exchange.message.type() == RUN ? commands : fetches).addAll(exchange.commands);
            peer.open.remove(exchange);
            output.cancellations.add(exchange);
            if (exchange.hasCopies()) {
                peer.requeue();
            }
        }
        for (Command command : commands) {
            command.timeouts += isTimeout ? 1 : 0;
            route(command);
        }
        fetches.forEach(this::fetched);
    }

    private boolean awaitsReset(BucketPeer peer) {
        return !held.isEmpty() && held.stream().anyMatch(reply -> reply.key != null && reply.peer.equals(peer));
    }

    private void releaseHeld() {
        held.removeIf(reply -> {
            boolean isDone = reply.peer.isSilent
                    || (reply.key == null
                            ? !awaitsHandOver(reply.peer)
                            : !reply.peer.lacks(reply.key) || isDue(reply.since + RESET_WAIT));
            if (isDone) {
                reply(reply.command, reply.reply.toArray());
            }
            return isDone;
        });
    }

    void tick() {
        tickAt = now + IDLE_TICK;
        departed.removeIf(peer -> peer.open.isEmpty());
        for (BucketPeer peer :
                Stream.concat(peers.values().stream(), departed.stream()).toList()) {
            if (peer.isAwaited() && isDue(peer.waitingSince + TIMEOUT)) {
                exclude(peer, any -> true, true);
            }
            for (Exchange exchange : peer.open) {
                if (exchange.isLost) {
                    exchange.isLost = false;
                    output.sends.add(exchange);
                }
            }
            planTick(peer);
        }
        flush(true);
    }

    private void flush(boolean isTick) {
        hasUnsent = false;
        for (BucketPeer peer : peers.values()) {
            if (!peer.isSilent) {
                flush(peer, isTick);
            } else if (peer.open.isEmpty() && !isLeaving && isDue(peer.askAt)) {
                ask(peer, MERGE);
            }
        }
        releaseHeld();
    }

    private void flush(BucketPeer peer, boolean isTick) {
        if (peer.sending.isEmpty() && (isDue(peer.copyAt) || awaitsReset(peer))) {
            List<Item> copies = replicator.nextBatch(peer, now);
            if (!copies.isEmpty()) {
                peer.copyAt = clock() + (peer.isOwed() ? 0 : COPY_INTERVAL);
                send(peer, MERGE, copies, List.of());
            }
        }
        if (isTick || peer.commands.size() >= maxCommands || peer.openRuns() < MAX_RUNS) {
            send(peer, RUN, peer.commands);
        }
        send(peer, SYNC, peer.fetches);
        if ((isLeaving ? !peer.hasConfirmedLeave : !peer.isSynced) && isDue(peer.askAt) && !peer.isAsked()) {
            ask(peer, SYNC);
        } else if (!peer.open.isEmpty() && isDue(peer.waitingSince + PROBE_AFTER) && isDue(peer.askAt)) {
            ask(peer, MERGE); // it may be waiting for a third member
        }
        planTick(peer);
    }

    private void planTick(BucketPeer peer) {
        boolean awaitsBatch = (!peer.written.isEmpty() || !peer.owed.isEmpty()) && !isDue(peer.copyAt);
        long delay = awaitsBatch ? peer.copyAt - clock() : peer.isAwaited() ? BUSY_TICK : IDLE_TICK;
        tickAt = now + Math.min(tickAt - now, delay);
    }

    private void ask(BucketPeer peer, byte kind) {
        peer.askAt = clock() + PROBE_AFTER;
        send(peer, kind, List.of(), List.of());
    }

    private void send(BucketPeer peer, byte kind, List<Command> waiting) {
        List<Command> all = waiting.isEmpty() ? List.of() : drain(waiting);
        for (int from = 0; from < all.size(); from += maxCommands) {
            List<Command> batch = all.subList(from, Math.min(all.size(), from + maxCommands));
            List<Item> items = new ArrayList<>(batch.size());
            batch.forEach(command -> items.add(kind == RUN ? command.item : new Item(command.item.key(), Bytes.EMPTY)));
            send(peer, kind, items, batch);
        }
    }

    private void send(BucketPeer peer, byte kind, List<Item> items, List<Command> commands) {
        peer.waitingSince = peer.open.isEmpty() ? clock() : peer.waitingSince;
        Exchange exchange = new Exchange(peer, message(kind, peer, items), commands, epoch);
        peer.open.add(exchange);
        output.sends.add(exchange);
    }

    private BucketMessage message(byte kind, @Nullable BucketPeer to, List<Item> items) {
        List<MemberId> excluded = new ArrayList<>(isLeaving ? List.of(self) : List.of());
        for (BucketPeer peer : peers.values()) {
            if (peer.isSilent) {
                excluded.add(peer.id);
            }
        }
        return new BucketMessage(kind, excluded, items, replicator.view(), to != null && !to.isOwed());
    }

    private boolean isDue(long time) {
        return clock() - time >= 0;
    }

    private static List<Command> drain(List<Command> from) {
        List<Command> drained = new ArrayList<>(from);
        from.clear();
        return drained;
    }
}
