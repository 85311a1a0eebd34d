package dev.grapevine.spring;

import dev.grapevine.spring.support.MajorityGuard.NoMajorityException;
import dev.grapevine.spring.support.MajorityGuard.UnconfirmedException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;

/** Answers a drop that no majority has confirmed with status 503 and the reason. */
@NullMarked
@EndpointWebExtension(endpoint = GrapevineStoresEndpoint.class)
final class GrapevineStoresEndpointWebExtension {

    private final GrapevineStoresEndpoint delegate;

    GrapevineStoresEndpointWebExtension(GrapevineStoresEndpoint delegate) {
        this.delegate = delegate;
    }

    @DeleteOperation
    public WebEndpointResponse<Object> drop(String name) {
        try {
            return new WebEndpointResponse<>(delegate.drop(name));
        } catch (NoMajorityException | UnconfirmedException failed) {
            return new WebEndpointResponse<>(Map.of("error", String.valueOf(failed.getMessage())), 503);
        }
    }
}
