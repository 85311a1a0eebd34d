package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.MAX_PAYLOAD;
import static dev.grapevine.protocol.calls.CallFixtures.QUEUE;
import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.SERVICE;
import static dev.grapevine.protocol.calls.CallFixtures.job;
import static dev.grapevine.protocol.calls.CallFixtures.request;
import static dev.grapevine.protocol.calls.CallFixtures.stream;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Grant;
import dev.grapevine.protocol.frame.CallMessage.GrantEnd;
import dev.grapevine.protocol.frame.CallMessage.More;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Part;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallMessage.Sync;
import dev.grapevine.protocol.frame.CallMessage.Synced;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Execute;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever well-formed messages peers send, the core throws nothing, ends each call once, and comes to rest. */
@Tag("ci")
class CallFuzzTest {

    private static final CallName OWN_SERVICE = new CallName(false, "own");
    private static final List<CallName> NAMES = List.of(SERVICE, QUEUE, OWN_SERVICE);
    private static final List<Status> STATUSES = List.of(Status.values());
    private static final long[] EXTREMES = {0, 1, 2, 1_000, SECOND, Integer.MAX_VALUE, Long.MAX_VALUE};

    private final Set<RejectReason> reasons = new HashSet<>();
    private final List<Execute> running = new ArrayList<>();
    private final List<Long> ended = new ArrayList<>();
    private final Random random = new Random(0);
    private long lastId;

    @Test
    void randomMessagesNeverThrowAndLeaveNothingOpen() {
        for (long seed = 1; seed <= TestScale.seeds(1_000); seed++) {
            try {
                run(seed);
            } catch (RuntimeException | AssertionError error) {
                throw new AssertionError("seed " + seed, error);
            }
        }
        assertThat(reasons)
                .contains(
                        RejectReason.INVALID_RANGE,
                        RejectReason.FORGED_ORIGIN,
                        RejectReason.UNREQUESTED_CHUNK,
                        RejectReason.OVERSIZED_MESSAGE);
    }

    private void run(long seed) {
        random.setSeed(seed);
        ended.clear();
        lastId = 2;
        CoreDriver node = new CoreDriver(1);
        node.apply(new CallCommand.Serve(1, OWN_SERVICE, 2, false), new CallCommand.Serve(2, QUEUE, 2, false));
        List<ScriptedPeer> peers = List.of(new ScriptedPeer(node, 2), new ScriptedPeer(node, 3));
        for (int i = 0; i < 1_000; i++) {
            act(node, peers.get(random.nextInt(peers.size())));
            collect(node);
        }
        peers.forEach(peer -> node.remove(peer.member));
        node.leave();
        node.apply(new CallCommand.Shutdown(++lastId, SECOND));
        node.advance(1_000);
        for (collect(node); !running.isEmpty(); collect(node)) {
            node.finish(running.remove(0), Status.ABANDONED);
        }
        node.advance(2_000);
        assertThat(ended.stream().sorted())
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, lastId).boxed().toList());
        assertThat(node.isAtRest()).isTrue();
        node.rejections.forEach(rejection -> reasons.add(rejection.reason()));
    }

    private void act(CoreDriver node, ScriptedPeer peer) {
        switch (random.nextInt(20)) {
            case 0 -> node.apply(request(++lastId, Bytes.EMPTY));
            case 1 -> node.apply(stream(++lastId, 2));
            case 2 -> node.apply(job(++lastId));
            case 3 -> node.apply(new CallCommand.Cancel(id()));
            case 4 -> node.advance(random.nextInt(600));
            case 5 -> peer.take();
            case 6, 7 -> {
                if (!running.isEmpty()) {
                    node.finish(
                            running.remove(random.nextInt(running.size())),
                            random.nextBoolean() ? Status.COMPLETED : Status.FAILED);
                }
            }
            case 8 -> disturb(node, peer);
            default -> peer.send(message(), message());
        }
    }

    private void disturb(CoreDriver node, ScriptedPeer peer) {
        switch (random.nextInt(5)) {
            case 0 -> peer.openSession();
            case 1 -> node.linkUp(peer.member);
            case 2 -> peer.acknowledge(extreme());
            // Only low session numbers, because a high one would shut the script out.
            default ->
                node.receive(
                        peer.member,
                        new CallSegment(
                                random.nextInt(2), random.nextInt(3), extreme(), extreme(), List.of(message())));
        }
    }

    private CallMessage message() {
        CallName name = NAMES.get(random.nextInt(NAMES.size()));
        int count = (int) Math.min(Integer.MAX_VALUE, extreme());
        int demand = Math.min(CallMessage.MAX_DEMAND, count);
        return switch (random.nextInt(14)) {
            case 0 -> new Offer(name, count);
            case 1 ->
                random.nextBoolean()
                        ? new Sync(random.nextInt(3), random.nextBoolean(), random.nextInt(9))
                        : new Synced(random.nextInt(9), random.nextInt(9));
            case 2 -> new Part(Bytes.wrap(new byte[random.nextInt(100) == 0 ? MAX_PAYLOAD + 1 : 3]));
            case 3 -> new More(id(), demand);
            case 4 -> new Grant(name, count);
            case 5 -> new GrantEnd(name, random.nextBoolean());
            case 6, 7, 8 -> new Call(id(), name, extreme(), random.nextBoolean() ? 0 : demand, count, Bytes.EMPTY);
            case 9 -> new CallMessage.Waiting(id(), random.nextBoolean());
            case 10 -> new CallMessage.Withdraw(id());
            default -> new Reply(id(), STATUSES.get(random.nextInt(STATUSES.size())), count, Bytes.EMPTY);
        };
    }

    /** Mostly the id of a recent call. */
    private long id() {
        return random.nextInt(10) == 0 ? extreme() : Math.max(0, lastId - random.nextInt(6));
    }

    private long extreme() {
        return EXTREMES[random.nextInt(EXTREMES.length)];
    }

    private void collect(CoreDriver node) {
        for (CallEvent event : node.takeEvents()) {
            if (event instanceof Execute execute) {
                running.add(execute);
            } else if (event instanceof CallEvent.Terminal end) {
                ended.add(end.id());
            }
        }
    }
}
