package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.Address;
import dev.grapevine.protocol.frame.ProtocolVersion;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LinkRefusedException;
import dev.grapevine.wire.Hello;
import io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Classifies and describes dial failures. */
final class DialFailures {

    private DialFailures() {}

    /** Converts any dial error to the exception type that {@code Endpoint.connect} specifies. */
    static LinkRefusedException refused(Address address, Throwable error) {
        if (error instanceof LinkRefusedException refusal) {
            return refusal;
        }
        DialFailure failure = of(error);
        return new LinkRefusedException(failure, "No link to " + address + ": " + describe(failure, error), error);
    }

    private static String describe(DialFailure failure, Throwable error) {
        return switch (failure) {
            case CONNECTION_REFUSED -> "connection refused";
            case TIMEOUT -> "timed out";
            default -> String.valueOf(error.getMessage());
        };
    }

    /** Returns a human-readable reason for refusing a peer. */
    static String describe(DialFailure failure, Hello remote) {
        String peer = remote.member() + " of cluster '" + remote.cluster() + "'";
        return switch (failure) {
            case FOREIGN_CLUSTER -> peer + " belongs to another cluster";
            case WRONG_VERSION ->
                peer + " supports only the incompatible protocol versions " + remote.minVersion() + " to "
                        + remote.version()
                        + (remote.version() < ProtocolVersion.OLDEST
                                ? ", and must first be upgraded to " + ProtocolVersion.OLDEST_RELEASE
                                : "");
            case SELF -> peer + " is this member itself";
            case SUPERSEDED -> peer + " is superseded by a later epoch of its id or by another member at its address";
            case PREDECESSOR -> peer + " is an earlier epoch of this member's id that is still running";
            case DUPLICATE -> peer + " already has a link";
            default -> peer + " was not admitted: " + failure;
        };
    }

    /**
     * Classifies an error. Only an active refusal by the host is {@code CONNECTION_REFUSED}, because that counts as
     * evidence that the process is gone.
     */
    static DialFailure of(Throwable error) {
        if (error instanceof ConnectTimeoutException || error instanceof TimeoutException) {
            return DialFailure.TIMEOUT;
        }
        if (error instanceof ConnectException) {
            String message = String.valueOf(error.getMessage()).toLowerCase(Locale.ROOT);
            return message.contains("timed out") ? DialFailure.TIMEOUT : DialFailure.CONNECTION_REFUSED;
        }
        return error instanceof UnknownHostException || error instanceof SocketException
                ? DialFailure.UNREACHABLE
                : DialFailure.NOT_A_PEER;
    }

    static boolean isConnectionRefused(Throwable error) {
        return of(error) == DialFailure.CONNECTION_REFUSED;
    }

    /**
     * Returns the {@link RejectReason} that is reported for a refused handshake.
     *
     * @return the reason, or null if a member dialled itself, which is not an error because it may be a seed
     */
    static @Nullable RejectReason counted(DialFailure failure) {
        return switch (failure) {
            case FOREIGN_CLUSTER -> RejectReason.FOREIGN_CLUSTER;
            case WRONG_VERSION -> RejectReason.WRONG_VERSION;
            case DUPLICATE -> RejectReason.DUPLICATE_LINK;
            case SUPERSEDED, PREDECESSOR -> RejectReason.SUPERSEDED;
            case NOT_TRUSTED -> RejectReason.NOT_TRUSTED;
            case NOT_READY -> RejectReason.NOT_READY;
            case SELF -> null;
            case NOT_A_PEER, CONNECTION_REFUSED, CLOSED, TIMEOUT, UNREACHABLE -> RejectReason.MALFORMED_FRAME;
        };
    }
}
