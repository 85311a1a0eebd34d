package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.LeaseException;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.spring.GrapevineEndpointWebExtension.RunView;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;

/**
 * Starts a scheduled task on this instance.
 *
 * <p>The status is 202 if the run has started, 409 if the task is running, 503 if that is unknown, and 400 if this
 * instance does not schedule the task.
 *
 * <p>The endpoint exists only if its own {@code access} property is set. {@code management.endpoints.access.default}
 * does not enable it.
 */
@WebEndpoint(id = "grapevinetasks", defaultAccess = Access.NONE)
final class GrapevineTasksEndpoint {

    record Start(@Nullable RunView run, @Nullable String error) implements OperationResponseBody {}

    private final Grapevine grapevine;

    GrapevineTasksEndpoint(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    /** Answers when the run has started, because it may outlast any request. */
    @WriteOperation
    public WebEndpointResponse<Start> run(String name) {
        try {
            // The task runs under its own rule. Opening a majority would make the cluster track voters.
            RunView run = grapevine
                    .leases(Replicas.all())
                    .runNow(name)
                    .map(RunView::of)
                    .blockFirst();
            return new WebEndpointResponse<>(new Start(run, null), 202);
        } catch (IllegalArgumentException unknown) {
            return refusal(unknown, 400);
        } catch (LeaseException refused) {
            return refusal(refused, refused instanceof LeaseHeldException ? 409 : 503);
        }
    }

    private static WebEndpointResponse<Start> refusal(RuntimeException error, int status) {
        return new WebEndpointResponse<>(new Start(null, error.getMessage()), status);
    }
}
