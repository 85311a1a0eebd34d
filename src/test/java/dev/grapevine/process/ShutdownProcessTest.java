package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Platform;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Shutdowns on default settings, of a plain Java and a Spring Boot member at the same time, each with its own peer. */
@NullMarked
@Timeout(300)
@Tag("full")
class ShutdownProcessTest {

    private record Pair(MemberProcess member, MemberProcess peer, String seed) {}

    private final ProcessCluster cluster = new ProcessCluster();

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void aStopTakesAtMost25SecondsWithStuckHandlersAndAFrozenPeer() throws Exception {
        List<Pair> pairs = startWithStuckHandlers();
        Map<MemberProcess, CompletableFuture<Duration>> exits = new HashMap<>();
        for (Pair pair : pairs) {
            ProcessCluster.signal("STOP", pair.peer);
            run(pair.member, ShutdownMember.Command.PRODUCE);
            run(pair.member, ShutdownMember.Command.PUBLISH_LARGE);
            long began = System.nanoTime();
            exits.put(
                    pair.member,
                    ProcessHandle.of(pair.member.pid())
                            .orElseThrow()
                            .onExit()
                            .thenApply(exited -> Duration.ofNanos(System.nanoTime() - began)));
            ProcessCluster.signal("TERM", pair.member);
        }

        SoftAssertions softly = new SoftAssertions();
        for (var entry : exits.entrySet()) {
            MemberProcess member = entry.getKey();
            Duration exit = entry.getValue().get();
            Duration stop = Duration.parse(member.awaitNews(ShutdownMember.STOPPED, 0));
            System.out.printf(
                    "%s exited %d ms after SIGTERM, of which the stop took %d ms%n",
                    member.name, exit.toMillis(), stop.toMillis());
            softly.assertThat(stop)
                    .as("the stop of %s:%n%s", member.name, member.output())
                    .isLessThanOrEqualTo(Duration.ofSeconds(25));
            softly.assertThat(exit).as("the exit of %s", member.name).isLessThan(Duration.ofSeconds(30));
        }
        softly.assertAll();
    }

    @Test
    void aKill10SecondsAfterSigtermLosesNoWriteMessageOrJob() throws Exception {
        List<Pair> pairs = startWithStuckHandlers();
        for (Pair pair : pairs) {
            ProcessCluster.signal("STOP", pair.peer);
        }
        // With its peer declared dead, the member has the only copy when its stop begins.
        for (Pair pair : pairs) {
            pair.member.await("DIED", told -> true);
            run(pair.member, ShutdownMember.Command.PRODUCE);
        }
        for (Pair pair : pairs) {
            ProcessCluster.signal("TERM", pair.member);
            ProcessCluster.signal("CONT", pair.peer);
        }

        assertThat(pairs.get(0).member.endsWithin(Duration.ofSeconds(10))).isFalse();
        assertThat(pairs).as("members that wait for their long job").noneMatch(pair -> pair.member.hasEnded());
        cluster.kill("plain", "spring");
        // The interrupted jobs do not start on the last copy.
        List<String> addresses = ProcessCluster.freeAddresses(2);
        for (Pair pair : pairs) {
            launch("replacement-of-" + pair.member.name, addresses.remove(0), pair.seed);
        }

        int items = ShutdownMember.ITEMS;
        assertThat(pairs).allSatisfy(pair -> assertThat(run(pair.peer, ShutdownMember.Command.COUNT))
                .as(pair.peer.name)
                .isEqualTo("%d writes, %d messages, %d jobs", items, items, items + 1));
    }

    private List<Pair> startWithStuckHandlers() throws IOException {
        Platform.assumeSignals();
        List<String> addresses = ProcessCluster.freeAddresses(4);
        List<Pair> pairs = new ArrayList<>();
        for (String name : List.of("plain", "spring")) {
            String seed = addresses.remove(0);
            pairs.add(new Pair(launch(name, addresses.remove(0), seed), launch("peer-of-" + name, seed, seed), seed));
        }
        for (Pair pair : pairs) {
            run(pair.peer, ShutdownMember.Command.SUBSCRIBE);
            cluster.awaitAgreed(Duration.ofMinutes(1), List.of(pair.member.name, pair.peer.name));
            run(pair.member, ShutdownMember.Command.BLOCK_HANDLERS);
        }
        return pairs;
    }

    private MemberProcess launch(String name, String address, String seed) throws IOException {
        Map<String, String> properties = Map.of(
                MemberProcess.MAIN,
                ShutdownMember.class.getName(),
                MemberProcess.HEAP,
                "256m",
                ShutdownMember.SPRING,
                String.valueOf(name.equals("spring")));
        return cluster.launch(name, address, List.of(seed), properties, List.of());
    }

    private static String run(MemberProcess member, ShutdownMember.Command command) {
        member.say(command.name());
        return member.awaitNews(ShutdownMember.DONE + command, 0);
    }
}
