package dev.grapevine.protocol.step;

import dev.grapevine.membership.Address;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Where the seeds suggest that members may be running.
 *
 * @param addresses the seed addresses, without those of a name that no longer exists, and without the entries of a
 *     registry that are no longer renewed
 * @param unanswered the names, providers and registries whose latest lookup did not show who is running
 * @param isExact whether the addresses are exactly those of the running processes
 * @hidden
 */
@NullMarked
public record SeedListing(List<Address> addresses, List<String> unanswered, boolean isExact) {

    /** The listing of a node without seeds. */
    public static final SeedListing NONE = new SeedListing(List.of(), List.of(), false);

    /** The listing before the first lookup has ended. */
    public static final SeedListing PENDING = new SeedListing(List.of(), List.of("the seeds"), false);
}
