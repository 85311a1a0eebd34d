package dev.grapevine.protocol.overlay;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.Affiliation;
import dev.grapevine.protocol.frame.Affiliation.Listing;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps deployments with the same cluster name apart when one of them gets an address that the other still dials.
 *
 * <p>Linked members pool their <i>lineage</i>, so it outlives partitions and rolling restarts. Members without a common
 * lineage link only if their seeds say so. The lineage is not stored, because a copy of a directory may start another
 * deployment. The side that accepts a connection decides, from the dialler's {@link Affiliation}.
 *
 * <p>The dialler is admitted if any of these conditions holds:
 *
 * <ul>
 *   <li>The lineages share a mark.
 *   <li>The dialler expects this member's id and epoch, as just after two groups have merged.
 *   <li>One side has the other's address as a literal seed.
 *   <li>Their seeds resolve to the same addresses, with or without their own, as for groups that started apart.
 *   <li>This member has no seeds, and the dialler's seeds list it but not the dialler: it is a restarted founder.
 *   <li>The dialler is starting, its seeds list this member, and more than half of their seed addresses are the same,
 *       as during a rollout.
 *   <li>One side is starting, and has listed the other for 1 s or has no other seed.
 *   <li>Successful lookups have listed the other side during 3 minutes of refusals, so caches have expired.
 * </ul>
 *
 * <p>A node counts as starting until it has a ready peer, or is ready and has had a link. A refusal is
 * {@code FOREIGN_CLUSTER}, or {@code NOT_READY} if a starting node may be admitted on a later attempt.
 *
 * @hidden
 */
public final class DeploymentGuard {

    /** How long a starting node prefers the seeds that agree with its own to the others. */
    private static final long TENTATIVE_NANOS = Duration.ofSeconds(1).toNanos();

    /** How long the caches of DNS and of registries may list an address that has changed hands. */
    private static final long STALE_NANOS = Duration.ofMinutes(3).toNanos();

    private final Member self;
    private final ClusterView cluster;
    private final DialTargets targets;

    /** Marks start with their time. The oldest are kept, so that later merges do not displace a common one. */
    private final TreeSet<Long> lineage = new TreeSet<>();

    private Set<Long> seeds = new TreeSet<>();
    private boolean hasNoSeeds;

    DeploymentGuard(Member self, ClusterView cluster, DialTargets targets) {
        this.cluster = cluster;
        this.self = self;
        this.targets = targets;
    }

    /**
     * Replaces the seed addresses.
     *
     * @param configured whether the node has seeds, even if none is resolved
     */
    void seeds(List<Address> addresses, boolean configured) {
        hasNoSeeds = !configured;
        seeds = new TreeSet<>(addresses.stream()
                .limit(Affiliation.MAX_SEEDS)
                .map(DeploymentGuard::hash)
                .toList());
    }

    /** Returns the affiliation for a dial or, without an address, for the answer to one. */
    public Affiliation affiliation(@Nullable Address dialled, long uptimeMillis, Time now) {
        long clock = Math.max(0, now.systemMillis());
        DialTarget target = dialled == null ? null : targets.get(dialled);
        if (target == null) {
            return new Affiliation(List.copyOf(lineage), null, Listing.NONE, List.of(), uptimeMillis, clock);
        }
        Listing listing = listing(target, now.nanos());
        target.tentative = listing == Listing.TENTATIVE;
        return new Affiliation(List.copyOf(lineage), target.member, listing, List.copyOf(seeds), uptimeMillis, clock);
    }

    private Listing listing(@Nullable DialTarget target, long now) {
        if (target == null || !target.seed) {
            return Listing.NONE;
        }
        if (!target.discovered) {
            return Listing.CONFIRMED;
        }
        if (lineage.isEmpty() || cluster.lacksReadyPeer()) {
            boolean hasChoice = targets.any(other -> other != target && other.seed && !other.self);
            return hasChoice && now - target.listedSince < TENTATIVE_NANOS ? Listing.TENTATIVE : Listing.CONFIRMED;
        }
        Long since = target.foreignSince;
        return since != null && now - since >= STALE_NANOS ? Listing.CONFIRMED : Listing.DISCOVERED;
    }

    /** Returns the reason to refuse a member that has dialled this one, or null if it is of this deployment. */
    public @Nullable DialFailure judge(Member dialler, Affiliation remote, Time now) {
        boolean admitted = remote.lineage().stream().anyMatch(lineage::contains)
                || self.origin().equals(remote.expected())
                || (self.origin().equals(dialler.origin()) && self.address().equals(dialler.address()))
                || remote.listing() == Listing.CONFIRMED
                || listing(targets.get(dialler.address()), now.nanos()) == Listing.CONFIRMED
                || seedsAgree(hash(dialler.address()), remote);
        if (admitted) {
            return null;
        }
        boolean undecided = remote.listing() == Listing.TENTATIVE || cluster.lacksReadyPeer();
        return undecided ? DialFailure.NOT_READY : DialFailure.FOREIGN_CLUSTER;
    }

    private boolean seedsAgree(long dialler, Affiliation remote) {
        Set<Long> theirs = new TreeSet<>(remote.seeds());
        if (hasNoSeeds) {
            // A founder that has restarted. A name that also lists the dialler would be this node's seed too.
            return remote.listing() != Listing.NONE && !theirs.contains(dialler);
        }
        if (!seeds.isEmpty() && seeds.equals(theirs)) {
            return true;
        }
        Set<Long> ours = new TreeSet<>(seeds);
        if (remote.listing() == Listing.TENTATIVE) {
            // This node's last lookup may predate the dialler's start and others of the same rollout.
            ours.remove(dialler);
            theirs.remove(dialler);
            return 2 * ours.stream().filter(theirs::contains).count() > Math.max(ours.size(), theirs.size());
        }
        ours.add(hash(self.address())); // some providers list every instance but the one that asks
        theirs.add(dialler);
        return ours.equals(theirs);
    }

    /** Adopts the lineage of an admitted peer. The first link of two new members founds one. */
    public void admitted(Collection<Long> remote, Time now) {
        lineage.addAll(remote);
        if (lineage.isEmpty()) {
            long unique = Hashes.fnvOfUtf8(self.origin().id() + " " + self.address() + " " + now.nanos());
            lineage.add((now.wallMillis() / 1000) << 31 | unique >>> 33);
        }
        while (lineage.size() > Affiliation.MAX_LINEAGE) {
            lineage.pollLast();
        }
    }

    private static long hash(Address address) {
        return Hashes.fnvOfUtf8(address.toString());
    }
}
