package dev.grapevine.runtime.node;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds the node's own {@link Member}, which exists only after the bind because it contains the address. Read from any
 * thread.
 */
public final class LocalMember {

    private final NodeConfig config;
    private Map<String, String> initialMetadata;
    private volatile @Nullable Member self;

    LocalMember(NodeConfig config) {
        this.config = config;
        this.initialMetadata = config.metadata();
    }

    /** Sets the metadata that the bind will use. The caller holds the lock of {@link NodeStatus}. */
    void initialMetadata(Map<String, String> metadata) {
        initialMetadata = metadata;
    }

    /** Returns the origin of a run that starts now, unless storage knows of a later one. */
    Origin newOrigin() {
        Long epoch = config.epoch();
        return new Origin(
                config.id(),
                epoch != null ? epoch : config.environment().wallMillis().getAsLong());
    }

    /** Creates the member with the address that it advertises. The caller holds the lock of {@link NodeStatus}. */
    void describe(Origin origin, Address address) {
        String name = config.name();
        self = new Member(origin, name != null ? name : address.toString(), address, config.zone(), initialMetadata);
    }

    /** Replaces the metadata. Runs on the event loop. */
    Member updateMetadata(Map<String, String> metadata) {
        Member updated = member().withMetadata(metadata);
        self = updated;
        return updated;
    }

    public Member member() {
        Member described = self;
        if (described == null) {
            throw new IllegalStateException("The node is not bound: its address is known only after start() or bind()");
        }
        return described;
    }
}
