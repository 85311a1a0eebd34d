package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;

/**
 * Exposes {@link Grapevine#retireAbsentMembers()}.
 *
 * <p>An instance that is not ready answers 503. The endpoint exists only if its own {@code access} property is set.
 */
@WebEndpoint(id = "grapevinevoters", defaultAccess = Access.NONE)
final class GrapevineVotersEndpoint {

    record Retirement(@Nullable Integer retired, @Nullable String error) implements OperationResponseBody {}

    private final Grapevine grapevine;

    GrapevineVotersEndpoint(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    /** Does not wait for readiness, since other members may be absent by then than those that the operator has checked. */
    @DeleteOperation
    public WebEndpointResponse<Retirement> retireAbsent() {
        if (!grapevine.initialSync().isReady()) {
            return new WebEndpointResponse<>(
                    new Retirement(null, "The node is not ready. Retry, or ask another instance"), 503);
        }
        return new WebEndpointResponse<>(
                new Retirement(grapevine.retireAbsentMembers().block(), null));
    }
}
