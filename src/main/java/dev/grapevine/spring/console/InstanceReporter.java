package dev.grapevine.spring.console;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.GrapevineHealthIndicator;
import dev.grapevine.spring.support.HealthDetails;
import dev.grapevine.spring.support.ScheduledTask;
import dev.grapevine.spring.support.ScheduledTasks;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reports what only this instance knows, and collects the same from its peers, so that any instance can show the whole
 * cluster.
 *
 * <p>Each instance serves its report as a request service. A refresh asks the linked peers in parallel, and waits at most
 * two seconds for them. Nothing is cached or replicated, so the console costs nothing while no page is open. Reports
 * travel as JSON trees, which keep the fields of other versions.
 */
final class InstanceReporter {

    static final int MAX_MEMBERS = 64;

    private static final String SERVICE = "grapevine.console";
    private static final int MAX_TASKS_FOR_PEERS = 32;
    private static final CallOptions CALL = CallOptions.defaults().withTimeout(Duration.ofSeconds(2));

    record Report(
            String origin,
            @Nullable String version,
            @Nullable String library,
            boolean ready,
            @Nullable Instant joined,
            Map<String, Object> health,
            Map<String, LinkState> links,
            IncidentRecorder.@Nullable Budget budget,
            List<IncidentRecorder.Incident> incidents,
            List<Crash> crashes,
            IncidentRecorder.@Nullable UncleanShutdown uncleanShutdown,
            List<Task> tasks) {}

    record Task(String name, @Nullable Run last, @Nullable Instant next) {}

    record Run(Instant started, String member, ScheduledRun.Status status, int failures, String error) {}

    record Crash(String id, String origin, String name, String address, Instant since) {}

    final Grapevine node;
    final IncidentRecorder recorder;

    private final ObjectProvider<ScheduledTasks> tasks;
    private final ObjectProvider<HealthDetails> details;
    private final @Nullable String version;

    InstanceReporter(
            Grapevine node,
            IncidentRecorder recorder,
            ObjectProvider<ScheduledTasks> tasks,
            ObjectProvider<HealthDetails> details,
            @Nullable String version) {
        this.node = node;
        this.recorder = recorder;
        this.tasks = tasks;
        this.details = details;
        this.version = version;
    }

    Mono<?> serve() {
        return service().serve(request -> report(MAX_TASKS_FOR_PEERS));
    }

    private RequestService<String, JsonNode> service() {
        return node.service(SERVICE, Codecs.utf8(), JsonCodec.of(JsonNode.class));
    }

    /** Returns the reports by member. Asks only linked peers, so that looking opens no connection. */
    Mono<Map<MemberId, JsonNode>> collect(List<Member> linked) {
        RequestService<String, JsonNode> service = service();
        List<Member> responders = service.responders();
        return Flux.fromIterable(linked)
                .filter(peer -> responders.stream().anyMatch(other -> other.id().equals(peer.id())))
                .flatMap(peer -> service.with(CALL.withMember(peer))
                        .request("")
                        .onErrorReturn(JsonMapper.shared().nullNode())
                        .map(report -> Map.entry(peer.id(), report)))
                .mergeWith(report(Integer.MAX_VALUE)
                        .map(report -> Map.entry(node.self().id(), report)))
                .collectMap(Map.Entry::getKey, Map.Entry::getValue);
    }

    private Mono<JsonNode> report(int maxTasks) {
        return new GrapevineHealthIndicator(node, List.of()).health().map(result -> {
            Map<String, Object> health = new LinkedHashMap<>(result.getDetails());
            details.forEach(feature -> health.putAll(feature.healthDetails()));
            Map<String, LinkState> links = new LinkedHashMap<>();
            node.links().stream()
                    .limit(MAX_MEMBERS)
                    .forEach(link -> links.put(link.peer().id().toString(), link.state()));
            List<Task> failingFirst = tasks.stream()
                    .flatMap(each -> each.list().stream())
                    .map(InstanceReporter::view)
                    .sorted(Comparator.comparing(task -> task.last == null || task.last.failures == 0))
                    .limit(maxTasks)
                    .toList();
            String library = Grapevine.class.getPackage().getImplementationVersion();
            boolean ready = node.initialSync().isReady();
            return JsonMapper.shared()
                    .valueToTree(new Report(
                            ActionArbiter.originOf(node.self()),
                            version,
                            library,
                            ready,
                            recorder.joined,
                            health,
                            links,
                            recorder.budget,
                            recorder.incidents(),
                            crashes(),
                            recorder.uncleanShutdown(),
                            failingFirst));
        });
    }

    private List<Crash> crashes() {
        return recorder.failures().stream()
                .filter(failure -> failure.status() == MemberStatus.DEAD)
                .map(failure -> {
                    Member member = failure.member();
                    return new Crash(
                            member.id().toString(),
                            ActionArbiter.originOf(member),
                            member.name(),
                            member.address().toString(),
                            failure.since());
                })
                .toList();
    }

    private static Task view(ScheduledTask task) {
        Run last = task.lastRun()
                .map(run -> new Run(run.started(), run.member(), run.status(), run.failures(), run.lastError()))
                .orElse(null);
        return new Task(task.name(), last, task.nextRun().orElse(null));
    }
}
