package dev.grapevine.lease;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.InstrumentedRun;
import dev.grapevine.LogLines;
import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.Member;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;

@Tag("ci")
class LeasesTest {

    private static final Duration SOON = ofSeconds(30);
    private static final Duration GRACE_PERIOD = ofSeconds(5);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).expectedMembers(3).seed(7).start();

    /** The members whose leader work is subscribed to. */
    private final Set<Integer> leading = new TreeSet<>();

    private final List<Lease> terms = new ArrayList<>();

    LeasesTest() {
        cluster.awaitMembership(SOON);
        cluster.advance(ofSeconds(3));
    }

    private Leases at(int member) {
        return cluster.node(member).leases(Replicas.majority());
    }

    private Disposable lead(int member, Leases leases) {
        return leases.lead("a", lease -> {
                    terms.add(lease);
                    leading.add(member);
                    return Mono.never().doOnCancel(() -> leading.remove(member));
                })
                .subscribe();
    }

    /** Makes member 0 the leader, with the others waiting. */
    private void electFirstMember() {
        lead(0, at(0));
        cluster.advance(ofSeconds(1));
        lead(1, at(1));
        lead(2, at(2));
        cluster.advance(ofSeconds(1));
        assertThat(leading).containsExactly(0);
    }

    private <T> T await(Mono<T> call) {
        return cluster.await(call, SOON);
    }

    private long nextToken(int member) {
        return await(at(member).run("a", SOON, lease -> Mono.just(lease.token())));
    }

    private Throwable failure(Mono<?> call) {
        return await(call.then(Mono.<Throwable>empty()).onErrorResume(Mono::just));
    }

    private Mono<Long> after(Duration delay) {
        return Mono.delay(delay, cluster.scheduler());
    }

    @Test
    @Tag("full")
    void aLeaderKeepsOneTermAndEveryMemberSeesIt() {
        electFirstMember();

        cluster.advance(ofMinutes(10));

        assertThat(terms).singleElement().matches(Lease::isValid);
        assertThat(List.of(at(0).holder("a"), at(1).holder("a"), at(2).holder("a")))
                .containsOnly(Optional.of(cluster.node(0).self()));
        assertThat(at(1).holder("b")).isEmpty();
    }

    @Test
    void aGracefulStopHandsOverAfterTheGracePeriod() {
        electFirstMember();

        cluster.stop(0);
        cluster.advance(ofMillis(4_900));
        assertThat(leading).isEmpty();
        cluster.advance(ofMillis(200));

        assertThat(leading).hasSize(1).doesNotContain(0);
        assertThat(terms.get(1).token()).isGreaterThan(terms.get(0).token());
    }

    @Test
    void leadCompletesWhenTheNodeLeaves() {
        StepVerifier.create(at(0).lead("a", lease -> Flux.just("working").concatWith(Mono.never())))
                .then(() -> cluster.advance(ofSeconds(1)))
                .expectNext("working")
                .then(() -> await(cluster.node(0).leave()))
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void aKilledLeaderIsReplacedWithinTheLeaseTimeEvenWithTheNextInLine() {
        electFirstMember();
        cluster.grow(5);
        cluster.awaitMembership(SOON);
        lead(3, at(3));
        cluster.advance(ofMillis(3_100));

        List.of(0, 1).forEach(cluster::crash);
        cluster.advance(ofSeconds(10));

        assertThat(terms).hasSize(2);
        assertThat(terms.get(0).isValid()).isFalse();
    }

    @Test
    void aShorterLeaseTimeIsTakenOverSoonerByMembersWithTheDefault() {
        lead(0, at(0).withLeaseTime(ofSeconds(2)));
        cluster.advance(ofSeconds(1));
        lead(1, at(1));
        cluster.advance(ofSeconds(5));
        assertThat(terms).hasSize(1);

        cluster.crash(0);
        cluster.advance(ofSeconds(2));

        assertThat(terms).hasSize(2);
    }

    @Test
    void anIsolatedLeaderStopsBeforeItsSuccessorStartsAndCompetesAgain() {
        electFirstMember();
        List<Optional<String>> seen = new ArrayList<>();
        at(0).holders("a").subscribe(holder -> seen.add(holder.map(Member::name)));

        cluster.partition(Set.of(0), Set.of(1, 2));
        assertThat(cluster.runUntil(() -> !leading.contains(0), ofSeconds(9))).isTrue();
        assertThat(leading).isEmpty();
        cluster.advance(ofSeconds(20));
        int successor = leading.iterator().next();
        cluster.heal();
        cluster.awaitMembership(SOON);
        cluster.stop(3 - successor);
        cluster.advance(ofSeconds(1));
        cluster.grow(4);
        cluster.awaitMembership(SOON);
        cluster.stop(successor);
        cluster.advance(GRACE_PERIOD.plusSeconds(3));

        assertThat(leading).containsExactly(0);
        assertThat(seen)
                .startsWith(Optional.of("node-0"), Optional.empty(), Optional.of("node-" + successor))
                .endsWith(Optional.of("node-0"));
    }

    @Test
    void underAllEachSideLeadsAndTheLowerTokenResignsAfterTheHeal() {
        IntStream.range(0, 3).forEach(member -> {
            lead(member, cluster.node(member).leases(Replicas.all()));
            cluster.advance(ofSeconds(1));
        });

        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(ofMinutes(1));
        assertThat(leading).hasSize(2);
        cluster.heal();
        cluster.advance(SOON);

        assertThat(leading).hasSize(1);
        assertThat(terms).filteredOn(Lease::isValid).containsExactly(terms.get(terms.size() - 1));
    }

    @Test
    void aLeaderWithoutAMajorityWarnsOnce() {
        cluster.partition(Set.of(0), Set.of(1, 2));

        List<String> lines = LogLines.of("dev.grapevine.runtime.lease", () -> {
            lead(0, at(0));
            cluster.advance(ofMinutes(2));
        });

        assertThat(lines).singleElement().asString().contains("cannot compete for the lease 'a'", "required: 2");
    }

    @Test
    void tryRunIsFalseOnlyWhileTheLeaseIsHeld() {
        Sinks.Empty<Void> work = Sinks.empty();
        Mono<Boolean> first = at(0).tryRun("a", lease -> work.asMono()).cache();
        first.subscribe();
        cluster.advance(ofSeconds(30));

        assertThat(await(at(0).tryRun("a", lease -> Mono.empty()))).isFalse();
        assertThat(await(at(1).tryRun("a", lease -> Mono.empty()))).isFalse();
        assertThat(await(at(1).tryRun("a/b", lease -> Mono.empty()))).isTrue();
        work.tryEmitEmpty();
        assertThat(await(first.then(at(2).tryRun("a", lease -> Mono.empty())))).isTrue();
    }

    @Test
    void exactlyOneOfSimultaneousTryRunsRuns() {
        List<Boolean> results = await(Flux.range(0, 9)
                .flatMap(i -> at(i % 3).tryRun("a", lease -> after(ofSeconds(2))))
                .collectList());

        assertThat(results).hasSize(9).containsOnlyOnce(true);
    }

    @Test
    void clockJumpsCauseNoSecondLeader() {
        electFirstMember();

        for (int jump = 0; jump < 6; jump++) {
            cluster.faults().clock(2 - jump % 3, ofMinutes(jump < 3 ? 1 : -1));

            assertThat(cluster.runUntil(() -> leading.size() > 1, SOON)).isFalse();
            assertThat(leading).hasSize(1);
        }
        assertThat(terms).extracting(Lease::token).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aMinorityGetsUnavailableEvenIfItsReplicaShowsAHolder() {
        electFirstMember();
        cluster.partition(Set.of(2), Set.of(0, 1));

        for (Mono<?> call : List.of(
                at(2).tryRun("a", lease -> Mono.empty()),
                at(2).run("free", ofSeconds(1), lease -> Mono.empty()),
                at(2).once("new", ofMinutes(5)))) {
            assertThat(failure(call))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("required: 2");
        }
        assertThat(await(at(0).once("new", ofMinutes(5)))).isTrue();
    }

    @Test
    void runFailsWithTheHolderAfterItsWaitAndIsNotReentrant() {
        electFirstMember();
        Duration start = cluster.time();

        assertThat(failure(at(1).run("a", ofSeconds(2), lease -> Mono.empty())))
                .isInstanceOf(LeaseHeldException.class)
                .hasMessage("The lease 'a' is held by node-0");
        assertThat(cluster.time().minus(start)).isBetween(ofSeconds(2), ofMillis(2_100));
        assertThat(failure(at(1).tryRun("b", outer -> at(1).run("b", Duration.ZERO, inner -> Mono.empty()))))
                .hasMessage(
                        InstrumentedRun.isActive()
                                ? "The lease 'b' is held by this member. Likely causes are a concurrent call, or that this one is nested in the holder's work: leases are not reentrant"
                                : "The lease 'b' is held by the work in which this call is nested, and leases are not reentrant");
    }

    @Test
    void membersTakeTurnsAtAContendedLock() {
        List<Integer> order = new ArrayList<>();

        await(Flux.range(0, 60)
                .flatMap(i -> at(i / 20).run("a", SOON, lease -> {
                    order.add(i / 20);
                    return after(ofMillis(10));
                }))
                .then());

        assertThat(order).hasSize(60);
        assertThat(order.subList(0, 30)).filteredOn(member -> member == 2).hasSizeBetween(9, 11);
        assertThat(cluster.time()).isLessThan(ofSeconds(8));
    }

    @Test
    void aWaitingMemberThatCrashedDelaysEachMemberOnce() {
        Disposable first = lead(0, at(0));
        cluster.advance(ofSeconds(1));
        lead(1, at(1));
        cluster.advance(ofSeconds(1));
        cluster.crash(1);
        first.dispose();
        cluster.advance(GRACE_PERIOD);
        Duration start = cluster.time();

        await(at(2).run("a", SOON, lease -> Mono.empty()).repeat(20).then());

        assertThat(cluster.time().minus(start)).isLessThan(ofSeconds(1));
    }

    @Test
    void workThatFailsOrIsCancelledReleasesItsLease() {
        RuntimeException failure = new IllegalStateException("broken");

        assertThat(failure(at(0).lead("a", lease -> Mono.error(failure)).then()))
                .isSameAs(failure);
        assertThat(failure(at(1).tryRun("a", lease -> {
                    throw new NoClassDefFoundError("missing");
                })))
                .hasRootCauseMessage("missing");
        await(at(2).run("a", Duration.ZERO, lease -> Mono.never()).takeUntilOther(after(ofSeconds(1))));
        cluster.advance(GRACE_PERIOD.multipliedBy(2).plusMillis(100));

        assertThat(await(at(0).tryRun("a", lease -> Mono.empty()))).isTrue();
    }

    @Test
    void workThatEndsDuringAPauseBeyondItsLeaseFailsAsLost() {
        Mono<Long> run = at(0).run("a", SOON, lease -> after(ofSeconds(15))).cache();
        run.onErrorComplete().subscribe();
        cluster.advance(ofSeconds(1));

        cluster.stall(0, ofSeconds(20));

        assertThat(failure(run)).isInstanceOf(LeaseLostException.class).hasMessageContaining("8500 ms");
    }

    @Test
    void aMemberThatHasLeftStillServesItsCallsInFlight() {
        await(cluster.node(0).leave());

        assertThat(await(at(0).<String>run(
                                "a", SOON, lease -> after(ofSeconds(15)).thenReturn("done"))))
                .isEqualTo("done");
    }

    @Test
    void aStopWaitsForWorkUntilTheDrainTimeoutAndThenReleasesItsLease() {
        Mono<Long> brief =
                at(0).run("brief", SOON, lease -> after(ofSeconds(15))).cache();
        Mono<Object> endless = at(0).run("a", SOON, lease -> Mono.never()).cache();
        Mono.when(brief, endless.onErrorComplete()).subscribe();
        at(1).holder("a"); // starts to observe the claims
        cluster.advance(ofSeconds(1));

        cluster.stop(0);
        await(cluster.node(0).stop());

        assertThat(await(brief)).isZero();
        assertThat(failure(endless)).isInstanceOf(LeaseLostException.class).hasMessageContaining("stopping");
        cluster.advance(GRACE_PERIOD);
        assertThat(await(at(1).tryRun("a", lease -> Mono.empty()))).isTrue();
        assertThat(failure(at(0).tryRun("a", lease -> Mono.empty()))).isInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void onceIsTrueForOneCallerUntilItsDurationEnds() {
        List<Boolean> results = await(Flux.range(0, 30)
                .flatMap(i -> at(i % 3).once("a", ofMinutes(1)))
                .collectList());
        cluster.advance(ofSeconds(55));
        results.add(await(at(1).once("a", ofMinutes(1))));
        cluster.advance(ofSeconds(6));

        assertThat(results).hasSize(31).containsOnlyOnce(true);
        assertThat(await(at(2).once("a", ofMinutes(1)))).isTrue();
    }

    @Test
    void aResetNameIsNewEvenOnAMemberThatMissedTheReset() {
        await(at(0).once("a", ofMinutes(5)));
        assertThat(await(at(2).once("a", ofMinutes(5)))).isFalse();
        cluster.partition(Set.of(0), Set.of(2));

        assertThat(await(at(0).resetOnce("a").then(at(2).once("a", ofMinutes(5)))))
                .isTrue();
    }

    @Test
    void aOnceCallThatIsCancelledAtAnyTimeDoesNotUseUpItsName() {
        int cancelled = 0;
        for (int millis = 0; millis < 40; millis++) {
            String name = "n" + millis;
            if (await(at(0).once(name, ofMinutes(5)).takeUntilOther(after(ofMillis(millis)))) == null) {
                cancelled++;
                assertThat(await(at(millis % 2).once(name, ofMinutes(5))))
                        .as(name)
                        .isTrue();
            }
        }

        assertThat(cancelled).isBetween(5, 39);
    }

    @Test
    void onceIsNeverFalseIfItsOnlyEarlierCallerCrashedWithoutAnAnswer() {
        List<Object> outcomes = new ArrayList<>();
        for (int millis = 1; millis < 30; millis += 2) {
            String name = "n" + millis;
            Disposable call = at(0).once(name, ofMinutes(5)).subscribe();
            cluster.advance(ofMillis(millis));
            cluster.crash(0);
            if (!call.isDisposed()) {
                outcomes.add(await(at(1).once(name, ofMinutes(5))
                        .cast(Object.class)
                        .onErrorResume(error -> Mono.just(error.getClass()))));
            }
            cluster.awaitMembership(SOON);
            cluster.replace(0);
            await(cluster.node(0).ready());
        }

        assertThat(outcomes).containsOnly(true, LeaseUnavailableException.class);
    }

    @Test
    @Tag("full")
    void usedNamesLeaveNothingBehindAndTheirTokensStillRise() {
        cluster.faults().clock(0, ofMinutes(30));
        at(2).holder("a");
        long token = nextToken(0);
        cluster.await(
                Flux.range(0, TestScale.size(2_000, 100_000))
                        .flatMap(i -> i % 10 == 0
                                ? at(1).once("n" + i, ofSeconds(1))
                                : at(1).tryRun("n" + i, lease -> Mono.empty()))
                        .then(),
                ofMinutes(5));
        cluster.crash(0);

        cluster.advance(ofMinutes(2));

        for (int member : List.of(1, 2)) {
            assertThat(claims(cluster.node(member))).singleElement().asString().startsWith("floor/");
            assertThat(cluster.node(member).storeStats()).isEmpty();
        }
        assertThat(nextToken(2)).isGreaterThan(token);
    }

    private static Set<String> claims(Grapevine node) {
        Codec<Bytes> sameName = new Codec<>() {
            @Override
            public String name() {
                return "grapevine:claim";
            }

            @Override
            public Bytes encode(Bytes value) {
                return value;
            }

            @Override
            public Bytes decode(Bytes bytes) {
                return bytes;
            }
        };
        return node.map("grapevine.leases", sameName).snapshot().keySet();
    }

    @Test
    void tokensRiseAcrossARestartOfAllMembersWithoutStorage() {
        long before = nextToken(0);

        List.of(0, 1, 2).forEach(cluster::crash);
        cluster.advance(ofSeconds(1));
        List.of(0, 1, 2).forEach(cluster::replace);
        cluster.awaitMembership(SOON);

        assertThat(nextToken(0)).isGreaterThan(before);
    }

    @Test
    @Tag("full")
    void aRequestBeyondTheLimitIsRefused() {
        electFirstMember();
        List<Disposable> waiting = IntStream.range(1, 16_384)
                .mapToObj(
                        i -> at(1).run("a", ofMinutes(5), lease -> Mono.empty()).subscribe())
                .toList();

        assertThat(failure(at(1).tryRun("b", lease -> Mono.empty())))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("16384 leases");
        waiting.forEach(Disposable::dispose);
        cluster.advance(ofSeconds(1));
        assertThat(await(at(1).tryRun("b", lease -> Mono.empty()))).isTrue();
    }

    @Test
    void invalidArgumentsFailAtTheCall() {
        assertThatThrownBy(() -> cluster.node(0).leases(Replicas.to(2))).hasMessageContaining("Replicas.majority()");
        assertThatThrownBy(() -> at(0).withLeaseTime(ofMillis(999))).hasMessageContaining("between 1 s and 1 h");
        assertThatThrownBy(() -> at(0).run("a", ofSeconds(-1), lease -> Mono.empty()))
                .hasMessageContaining("negative");
        assertThatThrownBy(() -> at(0).once("a", Duration.ZERO)).hasMessageContaining("at least 1 ms");
        for (String name : List.of(" ", "a".repeat(1_025), "\ud800")) {
            assertThatThrownBy(() -> at(0).holder(name)).hasMessageContaining("1 to 1024 characters");
        }
    }
}
