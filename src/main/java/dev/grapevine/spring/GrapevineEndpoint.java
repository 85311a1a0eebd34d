package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.observe.NodeState;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.storage.StorageStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;

/** The read-only {@code grapevine} actuator endpoint, which exposes this instance's view of the cluster. */
@Endpoint(id = "grapevine", defaultAccess = Access.READ_ONLY)
public final class GrapevineEndpoint {

    private final Grapevine grapevine;

    /**
     * Creates an endpoint for a node.
     *
     * @param grapevine the node
     */
    public GrapevineEndpoint(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    /**
     * Returns this instance's view of the cluster.
     *
     * @return the view, which has no members until the node is bound
     */
    @ReadOperation
    @SuppressWarnings("deprecation") // the view exposes the deprecated accessors for compatibility
    public View view() {
        NodeState state = grapevine.state();
        if (state == NodeState.NEW) {
            return new View(grapevine.cluster(), state, null, null, null, List.of(), null, List.of());
        }
        List<MemberView> members = grapevine.members().stream().map(this::shown).toList();
        JoinState join = grapevine.currentJoinState().orElse(null);
        MemberView self = shown(grapevine.self());
        HealthView health = HealthView.of(grapevine.currentHealth());
        return new View(
                grapevine.cluster(),
                state,
                join,
                health,
                self,
                members,
                grapevine.currentFilling(),
                grapevine.latestComparisons().stream().map(ComparisonView::of).toList(),
                grapevine.currentStorage().orElse(null));
    }

    /**
     * Returns one member.
     *
     * @param member the member's id, or its name if that is unique
     * @return the member, or null if none or several match
     */
    @ReadOperation
    public @Nullable MemberView member(@Selector String member) {
        List<Member> found = grapevine.members().stream()
                .filter(candidate -> candidate.id().toString().equals(member)
                        || candidate.name().equals(member))
                .toList();
        return found.size() == 1 ? shown(found.get(0)) : null;
    }

    private MemberView shown(Member member) {
        Set<String> names = grapevine
                .currentTls()
                .map(tls -> member.equals(grapevine.self())
                        ? tls.names()
                        : tls.peers().getOrDefault(member.id(), Set.of()))
                .orElse(Set.of());
        return MemberView.of(member, names);
    }

    /**
     * An instance's view of the cluster.
     *
     * @param cluster the cluster name
     * @param state the node's lifecycle state
     * @param joinState the node's join state; null if unavailable
     * @param health the node's health; null if unavailable
     * @param self this instance; null until the node is bound
     * @param members the members, including this one
     * @param filling the progress of the initial sync; null until the node is bound
     * @param comparisons the latest anti-entropy comparisons of this node's maps with its peers'
     * @param storage the status of the storage; null without storage, and until the node is bound
     */
    public record View(
            String cluster,
            NodeState state,
            @Nullable JoinState joinState,
            @Nullable HealthView health,
            @Nullable MemberView self,
            List<MemberView> members,
            @Nullable Filling filling,
            List<ComparisonView> comparisons,
            @Nullable StorageStatus storage) {

        /**
         * Creates a view without storage.
         *
         * @param cluster see {@link #cluster()}
         * @param state see {@link #state()}
         * @param joinState see {@link #joinState()}
         * @param health see {@link #health()}
         * @param self see {@link #self()}
         * @param members see {@link #members()}
         * @param filling see {@link #filling()}
         * @param comparisons see {@link #comparisons()}
         */
        public View(
                String cluster,
                NodeState state,
                @Nullable JoinState joinState,
                @Nullable HealthView health,
                @Nullable MemberView self,
                List<MemberView> members,
                @Nullable Filling filling,
                List<ComparisonView> comparisons) {
            this(cluster, state, joinState, health, self, members, filling, comparisons, null);
        }

        /**
         * Creates a view without initial sync progress or comparisons.
         *
         * @param cluster see {@link #cluster()}
         * @param state see {@link #state()}
         * @param joinState see {@link #joinState()}
         * @param health see {@link #health()}
         * @param self see {@link #self()}
         * @param members see {@link #members()}
         */
        public View(
                String cluster,
                NodeState state,
                @Nullable JoinState joinState,
                @Nullable HealthView health,
                @Nullable MemberView self,
                List<MemberView> members) {
            this(cluster, state, joinState, health, self, members, null, List.of());
        }
    }

    /**
     * An instance's health.
     *
     * @param score the Lifeguard local health score, from 0 (probes are answered in time) to 8
     * @param isolated whether the instance sees no other member although it expects some
     * @param flapping members that repeatedly disappear and return; they may be absent now
     * @param linksFlapping whether the links to at least half of the peers fail repeatedly
     * @param diverged maps whose content differs from a peer's although both have applied the same writes
     * @param relayed members without a direct link, to which topic messages are relayed through other members
     * @param clocksAhead members whose wall clocks are more than a minute ahead of this instance's
     */
    public record HealthView(
            int score,
            boolean isolated,
            List<MemberView> flapping,
            boolean linksFlapping,
            List<String> diverged,
            List<MemberView> relayed,
            List<MemberView> clocksAhead) {

        /**
         * Creates a view with no diverged maps, relayed members or clocks that are ahead.
         *
         * @param score see {@link #score()}
         * @param isolated see {@link #isolated()}
         * @param flapping see {@link #flapping()}
         * @param linksFlapping see {@link #linksFlapping()}
         */
        public HealthView(int score, boolean isolated, List<MemberView> flapping, boolean linksFlapping) {
            this(score, isolated, flapping, linksFlapping, List.of(), List.of(), List.of());
        }

        static HealthView of(NodeHealth health) {
            return new HealthView(
                    health.score(),
                    health.isolated(),
                    health.flapping().stream().map(MemberView::of).toList(),
                    health.linksFlapping(),
                    health.diverged(),
                    health.relayed().stream().map(MemberView::of).toList(),
                    health.clocksAhead().stream().map(MemberView::of).toList());
        }
    }

    /**
     * The result of the latest anti-entropy comparison of a map between this instance and a peer.
     *
     * @param map see {@link Comparison#map()}
     * @param peer the peer's id, as in {@link MemberView#id()}
     * @param at see {@link Comparison#at()}
     * @param missingHere see {@link Comparison#missingHere()}
     * @param missingThere see {@link Comparison#missingThere()}
     * @param differsSince see {@link Comparison#differsSince()}
     * @param equalAt see {@link Comparison#equalAt()}
     */
    public record ComparisonView(
            String map,
            String peer,
            Instant at,
            long missingHere,
            long missingThere,
            @Nullable Instant differsSince,
            @Nullable Instant equalAt) {

        static ComparisonView of(Comparison found) {
            return new ComparisonView(
                    found.map(),
                    found.peer().id().toString(),
                    found.at(),
                    found.missingHere(),
                    found.missingThere(),
                    found.differsSince(),
                    found.equalAt());
        }
    }

    /**
     * A member of the cluster.
     *
     * @param id the member id, as 32 hexadecimal digits
     * @param epoch the epoch, which distinguishes restarts of the same member
     * @param name the display name
     * @param address the address that peers connect to
     * @param zone the failure domain; empty if unknown
     * @param metadata the member's metadata
     * @param certificateNames the names in the member's certificate; empty without TLS or without a link to the member
     */
    public record MemberView(
            String id,
            long epoch,
            String name,
            String address,
            String zone,
            Map<String, String> metadata,
            Set<String> certificateNames) {

        /**
         * Creates a view without certificate names.
         *
         * @param id see {@link #id()}
         * @param epoch see {@link #epoch()}
         * @param name see {@link #name()}
         * @param address see {@link #address()}
         * @param zone see {@link #zone()}
         * @param metadata see {@link #metadata()}
         */
        public MemberView(
                String id, long epoch, String name, String address, String zone, Map<String, String> metadata) {
            this(id, epoch, name, address, zone, metadata, Set.of());
        }

        static MemberView of(Member member) {
            return of(member, Set.of());
        }

        static MemberView of(Member member, Set<String> certificateNames) {
            return new MemberView(
                    member.id().toString(),
                    member.origin().epoch(),
                    member.name(),
                    member.address().toString(),
                    member.zone(),
                    member.metadata(),
                    certificateNames);
        }
    }
}
