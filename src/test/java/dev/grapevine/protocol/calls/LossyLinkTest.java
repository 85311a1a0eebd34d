package dev.grapevine.protocol.calls;

import static dev.grapevine.protocol.calls.CallFixtures.SECOND;
import static dev.grapevine.protocol.calls.CallFixtures.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallCommand.Emit;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.CallEvent.Execute;
import dev.grapevine.protocol.step.CallEvent.Failed;
import dev.grapevine.protocol.step.CallEvent.Replied;
import dev.grapevine.protocol.step.JobPolicy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two cores call each other over a link that loses, duplicates and reorders segments, and then heals. */
@Tag("ci")
class LossyLinkTest {

    private static final int FAULTY_TICKS = 400;

    @Test
    void withoutResetsEveryCallRunsExactlyOnceAndSucceeds() {
        for (long seed = 1; seed <= TestScale.seeds(200); seed++) {
            for (Side side : run(seed, false)) {
                assertThat(side.ends.values()).as("seed %d", seed).noneMatch(Failed.class::isInstance);
                assertThat(side.runs)
                        .as("seed %d", seed)
                        .hasSameSizeAs(side.commands.keySet())
                        .doesNotHaveDuplicates();
            }
        }
    }

    @Test
    void withResetsRequestsRunAtMostOnceAndJobsAtLeastOnce() {
        Set<Cause> causes = new HashSet<>();
        for (long seed = 1; seed <= TestScale.seeds(200); seed++) {
            for (Side side : run(seed, true)) {
                String label = "seed " + seed + ", %s";
                side.ends.forEach((id, end) -> {
                    int runs = Collections.frequency(side.runs, id);
                    boolean isJob = side.commands.get(id) instanceof CallCommand.Submit;
                    if (end instanceof Failed failed) {
                        causes.add(failed.cause());
                        assertThat(isJob).as(label, end).isFalse();
                        assertThat(runs).as(label, end).isLessThanOrEqualTo(failed.responder() == null ? 0 : 1);
                    } else {
                        assertThat(runs).as(label, end).isBetween(1, isJob ? Integer.MAX_VALUE : 1);
                    }
                });
            }
        }
        assertThat(causes).contains(Cause.RESPONDER_LOST);
    }

    /** Also checks that every call ends once, that nothing is rejected, and that both cores come to rest. */
    private static List<Side> run(long seed, boolean hasResets) {
        Random random = new Random(seed);
        Side one = new Side(1, 2, seed, random);
        Side other = new Side(2, 1, seed, random);
        List<Side> sides = List.of(one, other);
        sides.forEach(side -> side.node.linkUp(side.peer));
        for (int round = 0; round < 3; round++) { // the handshake and the offers
            one.exchange(other, false);
            other.exchange(one, false);
        }
        for (int tick = 0; tick < 10 * FAULTY_TICKS; tick++) {
            boolean isFaulty = tick < FAULTY_TICKS;
            for (Side side : sides) {
                if (isFaulty) {
                    side.makeCall();
                    side.disturbLink(hasResets);
                }
                side.exchange(side == one ? other : one, isFaulty);
            }
        }
        for (Side side : sides) {
            assertThat(side.ends.keySet()).as("seed %d", seed).isEqualTo(side.commands.keySet());
            assertThat(side.node.rejections).as("seed %d", seed).isEmpty();
            assertThat(side.node.isAtRest()).as("seed %d", seed).isTrue();
        }
        return sides;
    }

    private static final class Side {

        private static final JobPolicy PERSISTENT = new JobPolicy(1_000, SECOND, SECOND, 60 * SECOND, false);

        final CoreDriver node;
        final Member peer;
        final Map<Long, CallCommand> commands = new HashMap<>();
        final Map<Long, CallEvent> ends = new HashMap<>();

        /** The ids of this side's calls, once for each time that the peer ran them. */
        final List<Long> runs = new ArrayList<>();

        private final long seed;
        private final Random random;
        private final List<CallSegment> inFlight = new ArrayList<>();
        private final List<Execute> running = new ArrayList<>();
        private final int peerNumber;
        private long lastId;

        Side(int number, int peerNumber, long seed, Random random) {
            this.node = new CoreDriver(number);
            this.peer = member(peerNumber);
            this.peerNumber = peerNumber;
            this.seed = seed;
            this.random = random;
            node.apply(
                    new CallCommand.Serve(++lastId, name(false, number), 4, false),
                    new CallCommand.Serve(++lastId, name(true, number), 2, false));
            node.takeEvents();
        }

        private static CallName name(boolean isQueue, int member) {
            return new CallName(isQueue, "of-" + member);
        }

        void makeCall() {
            if (random.nextInt(4) == 0) {
                long id = ++lastId;
                byte[] content = new byte[random.nextInt(random.nextInt(20) == 0 ? 200_000 : 100)];
                random.nextBytes(content);
                CallCommand command = random.nextBoolean()
                        ? new CallCommand.Submit(
                                id,
                                name(true, peerNumber),
                                id % 5,
                                PERSISTENT,
                                Bytes.wrap(content),
                                0,
                                0,
                                JobPolicy.History.NONE)
                        : new CallCommand.Request(
                                id, name(false, peerNumber), 150 * SECOND, 0, null, null, Bytes.wrap(content));
                commands.put(id, command);
                node.apply(command);
            }
        }

        /** Replaces the link, and with a reset discards the session without the peer's knowledge. */
        void disturbLink(boolean hasResets) {
            if (random.nextInt(40) == 0) {
                if (hasResets && random.nextBoolean()) {
                    node.remove(peer);
                }
                node.linkUp(peer);
            }
        }

        void exchange(Side other, boolean isFaulty) {
            node.advance(CoreDriver.TICK_MILLIS);
            node.takeEvents().forEach(event -> handle(event, other));
            while (!running.isEmpty() && random.nextInt(3) != 0) {
                Execute execute = running.remove(random.nextInt(running.size()));
                Call call = execute.call();
                node.apply(
                        call.name().isQueue()
                                ? new Emit(execute.execution(), Status.COMPLETED, Bytes.EMPTY)
                                : new Emit(execute.execution(), Status.LAST, call.payload()));
            }
            inFlight.addAll(node.takeSegments(peer));
            while (!inFlight.isEmpty() && !(isFaulty && random.nextInt(10) == 0)) {
                int fault = isFaulty ? random.nextInt(20) : -1;
                int at = fault == 0 ? random.nextInt(inFlight.size()) : 0;
                CallSegment segment = fault == 1 ? inFlight.get(at) : inFlight.remove(at);
                if (fault != 2) {
                    other.node.receive(node.self, segment);
                }
            }
        }

        private void handle(CallEvent event, Side other) {
            if (event instanceof Execute execute) {
                running.add(execute);
                other.runs.add(execute.call().id());
            } else if (event instanceof CallEvent.Terminal end) {
                assertThat(ends.put(end.id(), end)).as("seed %d", seed).isNull();
                if (end instanceof Replied replied) {
                    assertThat(replied.payload())
                            .as("seed %d", seed)
                            .isEqualTo(((CallCommand.Request) commands.get(end.id())).payload());
                }
            }
        }
    }
}
