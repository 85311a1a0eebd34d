package dev.grapevine.runtime.link;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.Affiliation;
import dev.grapevine.protocol.overlay.DeploymentGuard;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.time.ClockCore;
import dev.grapevine.protocol.topics.outbound.StartOrderResolver;
import dev.grapevine.runtime.cluster.MembershipLog;
import dev.grapevine.transport.Handshake;
import dev.grapevine.wire.AffiliationCodec;
import dev.grapevine.wire.Hello;
import dev.grapevine.wire.MalformedFrameException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's side of the link handshake. Admits members of the same cluster and deployment with a compatible protocol version, allows
 * one connection per pair of members, and refuses connections from the node to itself.
 */
public final class NodeHandshake implements Handshake {

    private static final Logger log = LoggerFactory.getLogger(NodeHandshake.class);

    private final String cluster;
    private final GrapevineObserver observer;
    private final RefusalLog refusals;
    private @Nullable Member self;
    private @Nullable PeerLinks links;
    private Function<Member, @Nullable DialFailure> membershipCheck = member -> DialFailure.NOT_READY;
    private @Nullable Deployment deployment;
    private Consumer<Origin> onRedial = peer -> {};
    private IntSupplier members = () -> 0;
    private boolean open;
    private boolean warned;

    public NodeHandshake(String cluster, GrapevineObserver observer, RefusalLog refusals) {
        this.cluster = cluster;
        this.observer = observer;
        this.refusals = refusals;
    }

    /** Returns the log for peers that cannot be linked because of their configuration. */
    public RefusalLog refusals() {
        return refusals;
    }

    /** Sets the local member and its links, once the bound port is known. */
    public void identify(Member member, PeerLinks peerLinks) {
        self = member;
        links = peerLinks;
    }

    /** Sets the membership check that detects conflicting ids and addresses. */
    public void setMembershipCheck(Function<Member, @Nullable DialFailure> membership) {
        membershipCheck = membership;
    }

    /** Sets the check that tells this deployment from others with the same cluster name, and who exchanges uptimes and clocks. */
    public void setDeployment(
            DeploymentGuard guard, StartOrderResolver starts, ClockCore clocks, Supplier<Time> clock) {
        deployment = new Deployment(guard, starts, clocks, clock);
    }

    /** Sets the callback for a dial that is refused because its peer has a link already. */
    public void onRedial(Consumer<Origin> callback) {
        onRedial = callback;
    }

    /** Sets the source of the cluster's size. */
    public void setMemberCount(IntSupplier count) {
        members = count;
    }

    @Override
    public int otherMembers() {
        return Math.max(0, members.getAsInt() - 1);
    }

    /** Updates the description of the local member that is sent in hellos. */
    public void updateSelf(Member member) {
        self = member;
    }

    /** Sets whether peers are admitted. */
    public void setOpen(boolean open) {
        this.open = open;
    }

    @Override
    public Hello hello() {
        if (self == null) {
            throw new IllegalStateException("Cannot create a hello before the node is bound");
        }
        return new Hello(cluster, Hello.MIN_PROTOCOL_VERSION, Hello.PROTOCOL_VERSION, self);
    }

    @Override
    public Bytes extension(@Nullable Address dialled) {
        return deployment == null ? Bytes.EMPTY : deployment.extension(dialled);
    }

    @Override
    public void admitted(Bytes extension) {
        if (deployment != null) {
            deployment.admitted(extension);
        }
    }

    @Override
    public @Nullable DialFailure judge(Hello remote, Bytes extension, boolean dialled) {
        DialFailure failure = check(remote, extension, dialled);
        if (failure == DialFailure.DUPLICATE && !dialled) {
            onRedial.accept(remote.member().origin());
        }
        boolean namesake =
                failure == DialFailure.FOREIGN_CLUSTER && remote.cluster().equals(cluster);
        if (failure != null && !dialled) { // an outbound refusal is logged when its dial fails
            refusals.refused(
                    remote.member().address(),
                    failure,
                    "refused a connection from " + MembershipLog.describe(remote.member()) + " of cluster '"
                            + remote.cluster()
                            + "', protocol versions " + remote.minVersion() + " to " + remote.version() + ": "
                            + (namesake ? "it belongs to another deployment, with other seeds" : failure));
        }
        return failure;
    }

    private @Nullable DialFailure check(Hello remote, Bytes extension, boolean dialled) {
        if (!open || self == null || links == null) {
            return DialFailure.NOT_READY;
        }
        if (!remote.cluster().equals(cluster)) {
            return DialFailure.FOREIGN_CLUSTER;
        }
        if (remote.minVersion() > Hello.PROTOCOL_VERSION || remote.version() < Hello.MIN_PROTOCOL_VERSION) {
            return DialFailure.WRONG_VERSION;
        }
        // Before the check of ids, which another deployment may share.
        DialFailure foreign = deployment == null ? null : deployment.judge(remote.member(), extension, dialled);
        if (foreign != null) {
            return foreign;
        }
        DialFailure refusal = membershipCheck.apply(remote.member());
        if (refusal != null) {
            warnOfDuplicateId(remote.member(), refusal);
            return refusal;
        }
        return links.wants(remote.member().origin(), dialled) ? null : DialFailure.DUPLICATE;
    }

    private void warnOfDuplicateId(Member remote, DialFailure refusal) {
        if (refusal != DialFailure.SELF && self != null && remote.id().equals(self.id()) && !warned) {
            warned = true;
            log.warn(
                    "Duplicate member id: this member, {}, has the same id as {}. The process that started later stays in the cluster",
                    self,
                    LogSanitizer.sanitize(remote.toString()));
        }
    }

    @Override
    public void rejected(RejectReason reason, String detail) {
        log.debug("Rejected a connection or input: {} {}", reason, detail);
        observer.rejected(reason, detail);
    }

    @Override
    public void distrusted(Address peer, String cause) {
        refusals.distrusted(peer, cause);
    }

    /** Adapts the guard to the encoded extension of a hello. */
    private record Deployment(
            DeploymentGuard guard, StartOrderResolver starts, ClockCore clocks, Supplier<Time> clock) {

        Bytes extension(@Nullable Address dialled) {
            Time now = clock.get();
            if (dialled != null) {
                starts.dialling(dialled, now);
            }
            return AffiliationCodec.encode(guard.affiliation(dialled, starts.ownUptime(now), now));
        }

        @Nullable DialFailure judge(Member peer, Bytes extension, boolean dialled) {
            if (extension.length() == 0) { // from a custom transport; an unknown clock counts as a wrong one
                clocks.greeted(peer.origin(), 0, clock.get());
                return null;
            }
            try {
                Affiliation remote = AffiliationCodec.decode(extension);
                clocks.greeted(peer.origin(), remote.systemMillis(), clock.get());
                if (dialled) {
                    starts.replied(peer, remote.uptimeMillis(), clock.get());
                    return null;
                }
                starts.reported(peer.origin(), remote.uptimeMillis(), clock.get());
                return guard.judge(peer, remote, clock.get());
            } catch (MalformedFrameException e) {
                return DialFailure.NOT_A_PEER;
            }
        }

        void admitted(Bytes extension) {
            try {
                List<Long> lineage = extension.length() == 0
                        ? List.of()
                        : AffiliationCodec.decode(extension).lineage();
                guard.admitted(lineage, clock.get());
            } catch (MalformedFrameException e) { // the renewal of a link is not judged
                log.debug("Ignored the malformed extension of a hello", e);
            }
        }
    }
}
