package dev.grapevine.spring.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Grapevine;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.spring.support.MajorityGuard;
import dev.grapevine.spring.support.MajorityGuard.NoMajorityException;
import dev.grapevine.spring.support.MajorityGuard.UnconfirmedException;
import java.security.Principal;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.util.MimeType;
import reactor.core.publisher.Mono;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serves the console's page, its data and its actions as an Actuator endpoint.
 *
 * <p>The page polls {@code status}, which {@link StatusReader} builds, and derives the problems in the browser. Any
 * instance can answer any request, so the console works behind a balancer. An error says whether it is worth repeating
 * on another instance, and {@link ActionArbiter} keeps a repeated action from running twice. A change of jobs
 * or stores needs a majority, before and after it; see {@link MajorityGuard}.
 *
 * <p>The operations block, so the Actuator runs them off the server's event loop. They write their own JSON, because the
 * application's Jackson settings could rename or omit what the page reads.
 */
@WebEndpoint(id = ConsoleEndpoint.ID, defaultAccess = Access.NONE)
final class ConsoleEndpoint {

    static final String ID = "grapevineconsole";

    private static final Logger LOG = LoggerFactory.getLogger(ConsoleEndpoint.class);
    private static final int MAX_PAYLOAD_BYTES = 2_048;
    private static final String JSON = "application/json";
    private static final Map<String, String> TYPES =
            Map.of("js", "text/javascript", "css", "text/css", "svg", "image/svg+xml");

    record JobRow(
            String id,
            int attempts,
            String error,
            Instant time,
            @Nullable String worker,
            int bytes,
            @Nullable String payload) {}

    /** @param store the store that it changes, or null if it needs no confirmation */
    private record Change(@Nullable String store, Mono<?> result) {}

    /** An action that has not started, and that another instance may accept. */
    private static final class RefusedException extends IllegalStateException {
        private static final long serialVersionUID = 1;

        RefusedException(String reason) {
            super(reason + ". Retry, or ask another instance");
        }
    }

    private final Grapevine node;
    private final StatusReader reader;
    private final ActionArbiter arbiter;
    private final MajorityGuard majority;
    private final String path;
    private final boolean canAct;
    private final Predicate<SecurityContext> showsValues;

    ConsoleEndpoint(
            Grapevine node,
            StatusReader reader,
            ActionArbiter arbiter,
            String path,
            boolean canAct,
            Predicate<SecurityContext> showsValues) {
        this.node = node;
        this.reader = reader;
        this.arbiter = arbiter;
        this.majority = new MajorityGuard(node);
        this.path = path;
        this.canAct = canAct;
        this.showsValues = showsValues;
    }

    String pattern() {
        return path + (path.endsWith("/") ? "**" : "/**");
    }

    @ReadOperation(produces = "text/html")
    public WebEndpointResponse<byte[]> page() {
        return respond(200, "text/html", ConsolePage.html(path).getBytes(UTF_8));
    }

    @ReadOperation(produces = {"text/javascript", "text/css", "image/svg+xml"})
    public WebEndpointResponse<byte[]> asset(@Selector String folder, @Selector String name) {
        String type = name.matches("[a-z]+\\.[a-z]+") ? TYPES.get(name.substring(name.indexOf('.') + 1)) : null;
        return type != null && folder.equals("assets") && ConsolePage.file(name).exists()
                ? respond(200, type, ConsolePage.text(name).getBytes(UTF_8))
                : new WebEndpointResponse<>(404);
    }

    @ReadOperation(produces = JSON)
    public WebEndpointResponse<byte[]> read(
            SecurityContext user,
            @Selector String view,
            @Nullable String name,
            @Nullable String state,
            @Nullable String filter,
            @Nullable Integer offset,
            @Nullable Integer limit) {
        return json(true, () -> switch (view) {
            case "status" -> reader.read(canAct, Objects.requireNonNullElse(filter, ""), limit);
            case "locks" -> locks(Objects.requireNonNullElse(filter, ""), offset, limit);
            case "jobs" -> Page.of(await(admin(name).jobs(stateOf(state))), offset, limit, job -> row(job, user));
            default -> throw new IllegalArgumentException("The views are status, jobs and locks");
        });
    }

    private Page<StatusReader.LockRow> locks(String filter, @Nullable Integer offset, @Nullable Integer limit) {
        if (!node.initialSync().isReady()) {
            throw new RefusedException("The locks are unknown, because this instance is not ready");
        } else if (node.trackedQuorum().filter(quorum -> !quorum.isMajority()).isPresent()) {
            throw new RefusedException("The locks are unknown, because there is no majority");
        }
        return reader.locks(filter, offset, limit);
    }

    private static JobInfo.State stateOf(@Nullable String name) {
        return Stream.of(JobInfo.State.values())
                .filter(state -> state.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException("state must be waiting, running, delayed, retrying or dead"));
    }

    private JobRow row(JobInfo job, SecurityContext user) {
        int bytes = job.payload().length();
        String payload = showsValues.test(user)
                ? job.payload().slice(0, Math.min(bytes, MAX_PAYLOAD_BYTES)).utf8()
                : null;
        return new JobRow(
                job.id(),
                job.attempts(),
                job.error(),
                job.time(),
                job.worker().map(Member::name).orElse(null),
                bytes,
                payload);
    }

    /** The Actuator requires a JSON content type for it, which another site cannot send without a CORS preflight. */
    @WriteOperation(produces = JSON)
    public WebEndpointResponse<byte[]> act(
            @Nullable Principal user,
            @Selector String action,
            @Nullable String name,
            @Nullable String id,
            @Nullable String key) {
        String entry = LogSanitizer.sanitize(
                (user == null ? "An anonymous user" : "User '" + user.getName() + "'") + " requested " + action
                        + (name == null ? "" : " on '" + name + "'") + (id == null ? "" : ", job " + id));
        LOG.info("{}", entry);
        return json(false, () -> {
            Change change = change(action, name, id);
            if (!node.initialSync().isReady()) {
                throw new RefusedException("This instance is not ready");
            }
            String store = change.store;
            if (store != null) { // before the claim, so that another instance can still accept the key
                majority.check(store).toFuture().join();
            }
            if (key != null
                    && !await(arbiter.claim(key)
                            .onErrorMap(error -> new RefusedException(
                                    "This instance cannot reach the member that prevents a second run")))) {
                return Map.of("repeated", true);
            }
            Object result = store == null ? await(change.result) : await(majority.confirm(store, change.result));
            Map<String, Object> answer = new LinkedHashMap<>();
            answer.put("changed", result instanceof Boolean found ? (Object) (found ? 1 : 0) : result);
            List<String> unreached = action.equals("cancel-job") ? unreached() : List.of();
            if (!unreached.isEmpty()) {
                answer.put("unreached", unreached);
            }
            return answer;
        });
    }

    /** Returns the members that may still run a cancelled job: a minority continues with the jobs that it has. */
    private List<String> unreached() {
        return Stream.concat(await(majority.stragglers(JobFormat.STORE)).stream(), reader.lostMembers().stream())
                .map(Member::name)
                .distinct()
                .sorted()
                .toList();
    }

    private Change change(String action, @Nullable String name, @Nullable String id) {
        return switch (action) {
            case "retry-job" -> ofJobs(admin(name).retry(required(id, "id")));
            case "run-job" -> ofJobs(admin(name).runNow(required(id, "id")));
            case "drop-job" -> ofJobs(admin(name).drop(required(id, "id")));
            case "cancel-job" -> ofJobs(admin(name).cancel(required(id, "id")));
            case "retry-dead-jobs" -> ofJobs(admin(name).retryAll());
            case "drop-dead-jobs" -> ofJobs(admin(name).dropAll());
            // The task runs under its own rule. Opening a majority would make the cluster track voters.
            case "run-task" ->
                new Change(
                        null,
                        node.leases(Replicas.all())
                                .runNow(required(name, "name"))
                                .hasElements());
            case "drop-store" -> new Change(name, node.dropStore(required(name, "name")));
            case "retire-members" -> new Change(null, node.retireAbsentMembers());
            default -> throw new IllegalArgumentException("There is no such action");
        };
    }

    private static Change ofJobs(Mono<?> result) {
        return new Change(JobFormat.STORE, result);
    }

    private QueueAdmin admin(@Nullable String queue) {
        return node.queueAdmin(required(queue, "name"));
    }

    private static String required(@Nullable String value, String parameter) {
        if (value == null) {
            throw new IllegalArgumentException("The parameter '" + parameter + "' is missing");
        }
        return value;
    }

    /** Ignores interrupts, so that a lost client does not end an action halfway. */
    private static <T> T await(Mono<T> result) {
        return Objects.requireNonNull(result.toFuture().join());
    }

    private static WebEndpointResponse<byte[]> json(boolean isRead, Supplier<Object> body) {
        try {
            return respond(200, JSON, JsonMapper.shared().writeValueAsBytes(body.get()));
        } catch (RuntimeException thrown) {
            Throwable error =
                    thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
            LOG.debug("Refused a request to the console", error);
            int status =
                    error instanceof IllegalArgumentException ? 400 : error instanceof LeaseHeldException ? 409 : 503;
            boolean isRefusal = error instanceof RefusedException || error instanceof NoMajorityException;
            Map<String, Object> answer = Map.of(
                    "error",
                    String.valueOf(error.getMessage()),
                    "retryable",
                    status == 503 && (isRead || isRefusal),
                    "unconfirmed",
                    error instanceof UnconfirmedException);
            return respond(status, JSON, JsonMapper.shared().writeValueAsBytes(answer));
        }
    }

    private static WebEndpointResponse<byte[]> respond(int status, String type, byte[] body) {
        return ConsoleGuard.respond(status, new MimeType(MimeType.valueOf(type), UTF_8), body);
    }
}
