package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The {@link ViewContext} of a running node, backed by its present members, open links and dial targets. */
final class NodeViewContext implements ViewContext {

    private final RemoteMembers present;
    private final OpenLinks links;
    private final DialTargets targets;
    private final RandomGenerator random;

    NodeViewContext(RemoteMembers present, OpenLinks links, DialTargets targets, RandomGenerator random) {
        this.present = present;
        this.links = links;
        this.targets = targets;
        this.random = random;
    }

    @Override
    public @Nullable Address addressOf(Origin member) {
        Member known = present.get(member);
        return known == null ? null : known.address();
    }

    @Override
    public @Nullable Origin drawPresent() {
        return present.isEmpty() ? null : present.random(random).origin();
    }

    @Override
    public List<Origin> open() {
        return links.select(link -> true).stream().map(OpenLink::origin).toList();
    }

    @Override
    public boolean isOpen(Origin member) {
        OpenLink link = links.get(member);
        return link != null && !link.released;
    }

    @Override
    public boolean speaks(Origin peer, int version) {
        OpenLink link = links.get(peer);
        return link != null && link.version >= version;
    }

    @Override
    public Address addressOfPeer(Origin peer) {
        return Objects.requireNonNull(links.get(peer)).address();
    }

    @Override
    public boolean dial(Origin member, Address address, long now) {
        if (links.isLinkedAt(address)) {
            return false; // the link is about to close, or belongs to another member
        }
        DialTarget target = targets.get(address);
        boolean inFlight = target != null && (target.dialling || target.asked) && target.candidate == null;
        if (!inFlight && !targets.isFree(address, now)) {
            return false;
        }
        targets.at(address, now).candidate = member;
        return true;
    }
}
