package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.process.CallJournal.Event;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.OutcomeUnknownException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Requests and jobs between real processes with default settings. */
@Timeout(240)
@Tag("full")
class CallProcessTest {

    private static final Duration SETTLED = Duration.ofSeconds(60);
    private static final String CURRENT = System.getProperty("java.class.path");
    private static final int SERVERS = TestScale.size(2, 3);
    private static final int CALLERS = TestScale.size(1, 2);

    /** The number of requests, and of jobs, that shows a server to be under load. */
    private static final int SHARE = 100;

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(SERVERS + CALLERS);
    private final List<String> servers = new ArrayList<>();
    private final List<String> callers = new ArrayList<>();

    @TempDir
    private Path journals;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void aRollingRestartUnderLoadFailsNoRequestAndRepeatsNoJob() throws Exception {
        startUnderLoad();
        for (int place = 0; place < SERVERS; place++) {
            MemberProcess leaving = cluster.members.remove("server" + place);
            ProcessCluster.signal("TERM", leaving);
            assertThat(leaving.endsWithin(SETTLED)).as("%s ends", leaving.name).isTrue();
            MemberProcess successor = launch(servers, "successor" + place, place);
            ask(successor, CallMember.SERVE);
            awaitShare(successor);
        }
        endLoad();

        assertNoneFailedAndEachRanOnce();
    }

    @Test
    void killingAWorkerLosesNoJobAndRepeatsOnlyThoseInFlight() throws Exception {
        startUnderLoad();
        String held = ask(cluster.members.get("server0"), CallMember.HOLD);
        cluster.kill("server0");
        awaitShare(cluster.members.get("server1"));
        endLoad();

        List<String> sent = read(Event.SENT, callers);
        assertEachOnce(sent, Event.ACKNOWLEDGED, callers);
        assertThat(without(sent, read(Event.FINISHED, servers))).as("lost").isEmpty();
        assertThat(repeated(read(Event.STARTED, servers.subList(1, SERVERS)))).isEmpty();
        // Besides the running jobs, those are in flight whose acknowledgement has not left the worker yet.
        assertThat(repeated(read(Event.STARTED, servers)))
                .contains(held)
                .hasSizeLessThanOrEqualTo(2 * CALLERS * WorkQueue.DEFAULT_CONCURRENCY + 1);
        assertThat(repeated(read(Event.HANDLED, servers)))
                .as("repeated requests")
                .isEmpty();
        assertThat(read(Event.FAILED, callers))
                .allSatisfy(error -> assertThat(error).startsWith(OutcomeUnknownException.class.getName()));
    }

    @ParameterizedTest(name = "the server is the release: {0}")
    @ValueSource(booleans = {true, false})
    void requestsAndJobsRunOnceBetweenThisVersionAndTheLatestRelease(boolean serverIsReleased) throws Exception {
        String released = RollingUpgradeProcessTest.releasedClassPath();
        MemberProcess server = launch(servers, "server", 0, serverIsReleased ? released : CURRENT);
        MemberProcess caller = launch(callers, "caller", 1, serverIsReleased ? CURRENT : released);
        cluster.awaitAgreed(SETTLED);
        ask(server, CallMember.SERVE);
        caller.say(CallMember.LOAD);
        awaitShare(server);
        endLoad();

        assertNoneFailedAndEachRanOnce();
        assertThat(ask(caller, CallMember.LIST)).isEqualTo("[[server], [server], [server]]");
        assertThat(ask(caller, CallMember.ADDRESS)).isEqualTo("[server=reply]");
    }

    @Test
    void theLatestReleaseKeepsEnqueuedJobsAndRunsThemForTheirNextOwner() throws Exception {
        MemberProcess server = launch(servers, "server", 0, RollingUpgradeProcessTest.releasedClassPath());
        List<String> jobs = IntStream.range(0, 50).mapToObj(i -> "job" + i).toList();
        ask(server, CallMember.LIST);

        withNode(queue -> queue.enqueueAll(Flux.fromIterable(jobs)).then());
        ask(server, CallMember.SERVE);
        withNode(queue -> Flux.interval(Duration.ofMillis(50))
                .takeUntil(check -> queue.stats().waiting() == 0
                        && !read(Event.FINISHED, servers).isEmpty())
                .then());

        assertThat(read(Event.STARTED, servers)).containsExactlyInAnyOrderElementsOf(jobs);
    }

    /** Runs a member of this version beside the first server, until an action has completed. */
    private void withNode(Function<WorkQueue<String>, Mono<Void>> action) {
        Grapevine node = Grapevine.builder("calls")
                .bind("127.0.0.1:0")
                .seeds(addresses.get(0))
                .build();
        try {
            node.start().then(node.ready()).block(SETTLED);
            action.apply(node.queue("jobs", Codecs.utf8())).block(SETTLED);
        } finally {
            node.stop().block(SETTLED);
        }
    }

    private void assertNoneFailedAndEachRanOnce() {
        assertThat(read(Event.FAILED, callers)).isEmpty();
        assertEachOnce(read(Event.REQUESTED, callers), Event.HANDLED, servers);
        assertEachOnce(read(Event.REQUESTED, callers), Event.ANSWERED, callers);
        assertEachOnce(read(Event.SENT, callers), Event.STARTED, servers);
        assertEachOnce(read(Event.SENT, callers), Event.FINISHED, servers);
        assertEachOnce(read(Event.SENT, callers), Event.ACKNOWLEDGED, callers);
        cluster.assertOnlyTheseDied();
    }

    private MemberProcess launch(List<String> role, String name, int place) throws IOException {
        return launch(role, name, place, CURRENT);
    }

    private MemberProcess launch(List<String> role, String name, int place, String classPath) throws IOException {
        role.add(name);
        Map<String, String> properties = Map.of(
                MemberProcess.MAIN,
                CallMember.class.getName(),
                MemberProcess.CLASS_PATH,
                classPath,
                CallMember.JOURNALS,
                journals.toString());
        return cluster.launch(name, addresses.get(place), addresses.subList(0, SERVERS), properties, List.of());
    }

    private void startUnderLoad() throws IOException, InterruptedException {
        for (int i = 0; i < SERVERS; i++) {
            launch(servers, "server" + i, i);
        }
        for (int i = 0; i < CALLERS; i++) {
            launch(callers, "caller" + i, SERVERS + i);
        }
        cluster.awaitAgreed(SETTLED);
        servers.forEach(server -> ask(cluster.members.get(server), CallMember.SERVE));
        callers.forEach(caller -> cluster.members.get(caller).say(CallMember.LOAD));
        for (String server : servers) {
            awaitShare(cluster.members.get(server));
        }
    }

    private void endLoad() {
        callers.forEach(caller -> ask(cluster.members.get(caller), CallMember.REST));
    }

    /** Waits until a server has handled a further share of the load. */
    private void awaitShare(MemberProcess server) throws InterruptedException {
        List<String> name = List.of(server.name);
        int requests = read(Event.HANDLED, name).size() + SHARE;
        int jobs = read(Event.FINISHED, name).size() + SHARE;
        while (read(Event.HANDLED, name).size() < requests
                || read(Event.FINISHED, name).size() < jobs) {
            RollingAccounts.pause(server);
        }
    }

    /** Gives a member a command for the first time, and returns the answer. */
    private static String ask(MemberProcess member, String command) {
        member.say(command);
        return member.awaitNews(command + " ", 0);
    }

    private List<String> read(Event event, List<String> members) {
        return CallJournal.read(journals, event, members);
    }

    private void assertEachOnce(List<String> ids, Event event, List<String> members) {
        List<String> recorded = read(event, members);
        assertThat(without(ids, recorded)).as("never %s", event).isEmpty();
        assertThat(repeated(recorded)).as("%s more than once", event).isEmpty();
    }

    private static Set<String> without(Collection<String> ids, Collection<String> others) {
        Set<String> rest = new HashSet<>(ids);
        others.forEach(rest::remove);
        return rest;
    }

    private static Set<String> repeated(List<String> ids) {
        Set<String> seen = new HashSet<>();
        return ids.stream().filter(id -> !seen.add(id)).collect(Collectors.toSet());
    }
}
