package dev.grapevine.protocol.leases;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.protocol.leases.LeaseCore.Outcome;
import dev.grapevine.protocol.leases.LeaseCore.Request;
import dev.grapevine.protocol.leases.LeaseEffect.Confirm;
import dev.grapevine.protocol.leases.LeaseEffect.Write;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Cores on replicas that exchange no more than confirmations require, with drifting clocks, pauses, cut links and a leave.
 * Some ignore heartbeats, like 0.4.0.
 */
@NullMarked
@Tag("ci")
class LeaseModelTest {

    /** A removal outranks only the write that it has seen. */
    private record Version(long rank, @Nullable Claim claim) {}

    private record Call(
            Confirm confirm, long startedAt, Map<ClaimKey, Version> state, Set<Node> written, Set<Node> read) {}

    private record Term(Node node, Request request, long token) {}

    private final List<Node> nodes = new ArrayList<>();
    private final Map<String, Term> latest = new HashMap<>();
    private final Random random = new Random();
    private long seed;
    private long millis;
    private long sequence;
    private int grants;

    @Test
    void noTwoLeasesOfANameAreValidTogetherAndTokensRise() {
        int seeds = TestScale.seeds(1_000);
        for (seed = 0; seed < seeds; seed++) {
            random.setSeed(seed);
            nodes.clear();
            latest.clear();
            LeaseTerms terms = new LeaseTerms(seed % 2 == 0 ? Quorum.ALL : Quorum.MAJORITY, SECONDS.toNanos(10));
            for (int i = 0; i < 2 + seed / 2 % 4; i++) {
                nodes.add(new Node("node-" + i, terms));
            }
            for (int step = 0; step < 5_000; step++) {
                millis += random.nextInt(random.nextInt(4) == 0 ? 200 : 4);
                anyNode().step();
            }
        }

        assertThat(grants).isGreaterThan(20 * seeds);
    }

    private Node anyNode() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    private final class Node {
        final long nanosPerMilli = 950_000L + random.nextInt(100_000);
        final boolean ignoresHeartbeats = random.nextInt(3) == 0;
        final Map<ClaimKey, Version> replica = new LinkedHashMap<>();
        final List<Write> changes = new ArrayList<>();
        final List<Call> calls = new ArrayList<>();
        final Map<Long, Request> requests = new LinkedHashMap<>();
        final Map<Long, Time> leases = new HashMap<>();
        final Map<Node, Long> cutUntil = new HashMap<>();
        final LeaseTerms terms;
        final LeaseCore core;
        long pausedUntil;
        boolean hasLeft;

        Node(String name, LeaseTerms terms) {
            this.terms = terms;
            this.core = new LeaseCore(name, terms.rule(), 1, now());
        }

        Time now() {
            return new Time(millis * nanosPerMilli, 0);
        }

        void step() {
            if (millis < pausedUntil) {
                return;
            }
            calls.forEach(call -> exchange(call, anyNode()));
            core.begin(changes, now());
            changes.clear();
            calls.removeIf(this::complete);
            act();
            core.end().forEach(this::apply);
        }

        void act() {
            for (Request request : List.copyOf(requests.values())) {
                boolean isBrief = request.id() % 4 != 0 && leases.containsKey(request.id());
                if (random.nextInt(isBrief ? 2 : 400) == 0) {
                    requests.remove(request.id());
                    leases.remove(request.id());
                    core.release(request, 0);
                }
            }
            int choice = random.nextInt(1_000);
            if (choice == 0) {
                pausedUntil = millis + random.nextInt(15_000);
            } else if (choice < 4) {
                cutUntil.put(anyNode(), millis + random.nextInt(50_000));
            } else if (choice == 4 && nodes.stream().noneMatch(node -> node.hasLeft)) {
                hasLeft = true;
                core.leave();
            } else if (choice < 200 && requests.size() < 10) {
                Request request =
                        new Request(++sequence, random.nextInt(6) + "/", terms, choice < 20 ? 0 : Request.INDEFINITELY);
                requests.put(request.id(), request);
                core.acquire(request);
            }
        }

        void exchange(Call call, Node peer) {
            if (millis
                    < Math.max(
                            peer.pausedUntil,
                            Math.max(cutUntil.getOrDefault(peer, 0L), peer.cutUntil.getOrDefault(this, 0L)))) {
                return;
            }
            if (isQuorum(call, call.written)) {
                peer.replica.forEach(this::merge);
                call.read.add(peer);
            } else {
                call.state.forEach(peer::merge);
                call.written.add(peer);
            }
        }

        boolean isQuorum(Call call, Set<Node> answered) {
            return switch (call.confirm.quorum()) {
                case MAJORITY -> 2 * answered.size() > nodes.size();
                case HALF -> 2 * answered.size() >= nodes.size();
                case ALL -> nodes.stream().allMatch(node -> node.hasLeft || answered.contains(node));
            };
        }

        boolean complete(Call call) {
            boolean isConfirmed = isQuorum(call, call.confirm.reads() ? call.read : call.written);
            boolean hasEnded = isConfirmed || now().nanos() - call.startedAt > call.confirm.timeout();
            if (hasEnded) {
                core.confirmed(call.confirm.id(), isConfirmed ? Outcome.CONFIRMED : Outcome.FAILED);
            }
            return hasEnded;
        }

        long rank(ClaimKey key) {
            Version known = replica.get(key);
            return known == null ? 0 : known.rank;
        }

        void merge(ClaimKey key, Version version) {
            if (version.rank > rank(key)) {
                replica.put(key, version);
                Claim claim = version.claim;
                changes.add(new Write(
                        key,
                        claim != null && ignoresHeartbeats
                                ? Claim.decode(claim.encode().slice(0, 33))
                                : claim));
            }
        }

        void apply(LeaseEffect effect) {
            if (effect instanceof Write write) {
                sequence++;
                replica.put(
                        write.key(),
                        new Version(write.claim() == null ? rank(write.key()) + 1 : 2 * sequence, write.claim()));
            } else if (effect instanceof Confirm confirm) {
                calls.add(new Call(
                        confirm,
                        now().nanos(),
                        new LinkedHashMap<>(replica),
                        new HashSet<>(Set.of(this)),
                        new HashSet<>(Set.of(this))));
            } else if (effect instanceof LeaseEffect.Granted granted) {
                check(granted);
            } else if (effect instanceof LeaseEffect.Renewed renewed && leases.containsKey(renewed.request())) {
                Time before = Objects.requireNonNull(leases.get(renewed.request()));
                assertThat(isValid(renewed.request()) || renewed.confirmedAt().nanos() < before.nanos())
                        .as("seed %d: no revival", seed)
                        .isTrue();
                leases.put(renewed.request(), renewed.confirmedAt());
            } else if (effect instanceof LeaseEffect.Lost lost) {
                leases.remove(lost.request());
            }
        }

        void check(LeaseEffect.Granted granted) {
            Request request = requests.get(granted.request());
            if (request == null) {
                return; // released in the same step
            }
            grants++;
            leases.put(request.id(), granted.confirmedAt());
            Term previous = latest.put(request.name(), new Term(this, request, granted.token()));
            if (previous != null) {
                assertThat(previous.node.isValid(previous.request.id()))
                        .as("seed %d: two holders", seed)
                        .isFalse();
                assertThat(granted.token()).as("seed %d: token", seed).isGreaterThan(previous.token);
            }
        }

        boolean isValid(long request) {
            Time confirmedAt = leases.get(request);
            return confirmedAt != null && terms.remaining(confirmedAt, now()) > 0;
        }
    }
}
