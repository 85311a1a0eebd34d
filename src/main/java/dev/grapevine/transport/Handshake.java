package dev.grapevine.transport;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.wire.Hello;
import org.jspecify.annotations.Nullable;

/**
 * The node's side of the link handshake: supplies the local hello and decides which peers to admit.
 *
 * <p>The transport calls it on its scheduler, for both inbound and outbound links.
 */
public interface Handshake {

    /**
     * Returns the hello that describes the local member to a peer.
     *
     * @return the hello
     */
    Hello hello();

    /**
     * Returns the opaque bytes that the transport sends at the end of the local hello. They keep deployments with the
     * same cluster name apart; without them, peers are admitted by that name alone. They also carry the uptime, without
     * which a member that starts while cut off misses the messages of that time.
     *
     * @param dialled the address passed to {@link Endpoint#connect}, or null when answering a peer that has been
     *     {@linkplain #admitted admitted}
     * @return the extension; empty by default
     */
    default Bytes extension(@Nullable Address dialled) {
        return Bytes.EMPTY;
    }

    /**
     * Decides whether to admit a peer, given the {@linkplain #extension extension} of its hello.
     *
     * @param remote the peer's hello, already validated against the limits of the wire format
     * @param extension the bytes that followed the hello; may be empty
     * @param dialled whether this side opened the connection
     * @return null to admit the peer, or the reason for refusing it, which is sent to the peer
     */
    @Nullable DialFailure judge(Hello remote, Bytes extension, boolean dialled);

    /**
     * Reports that a peer has passed {@link #judge} and the transport's own checks.
     *
     * @param extension the bytes that followed the peer's hello
     */
    default void admitted(Bytes extension) {}

    /**
     * Returns how many other members the node knows. In a large cluster, idle links need fewer keep-alives.
     *
     * @return the number of other members; 0 by default, which keeps the configured interval
     */
    default int otherMembers() {
        return 0;
    }

    /**
     * Counts and logs a refused or aborted connection, or input that was skipped.
     *
     * @param reason the reason
     * @param detail a human-readable description
     */
    void rejected(RejectReason reason, String detail);

    /**
     * Logs a connection that either side closed because of TLS or the admission rule.
     *
     * @param peer the remote address
     * @param cause a human-readable description of the cause
     */
    default void distrusted(Address peer, String cause) {}
}
