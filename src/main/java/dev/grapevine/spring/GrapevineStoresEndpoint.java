package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.support.MajorityGuard;
import java.util.List;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import reactor.core.publisher.Mono;

/**
 * Lists and drops stores. Dropping must be enabled with {@code management.endpoint.grapevinestores.access}. The name is a
 * parameter rather than a path segment, because it may contain any character.
 *
 * <p>{@code management.endpoints.access.default=unrestricted} enables dropping too. In the response, {@code dropped} is
 * false if the store had no entries. A store that cannot be dropped gives status 400. A drop needs a majority, as in
 * the console.
 */
@Endpoint(id = "grapevinestores", defaultAccess = Access.READ_ONLY)
final class GrapevineStoresEndpoint {

    record Stores(List<Store> stores) {}

    record Store(String name, String type, long entries, long bytes) {}

    record Drop(String name, boolean dropped) {}

    private final Grapevine grapevine;

    GrapevineStoresEndpoint(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    @ReadOperation
    public Stores stores() {
        return new Stores(grapevine.storeStats().stream()
                .map(stats -> new Store(stats.name(), stats.type(), stats.entries(), stats.bytes()))
                .toList());
    }

    /** Blocks, so that neither an asynchronous request's timeout nor a lost client ends the drop halfway. */
    @DeleteOperation
    public Drop drop(String name) {
        try {
            MajorityGuard majority = new MajorityGuard(grapevine);
            Mono<Boolean> drop = majority.check(name).then(majority.confirm(name, grapevine.dropStore(name)));
            return new Drop(name, Boolean.TRUE.equals(drop.block()));
        } catch (IllegalArgumentException refused) {
            String reason = String.valueOf(refused.getMessage());
            throw new InvalidEndpointRequestException(reason, reason, refused);
        }
    }
}
