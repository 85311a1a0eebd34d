package dev.grapevine.runtime.link;

import dev.grapevine.membership.Address;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** Selects the local address that peers can dial. */
public final class LocalAddresses {

    private LocalAddresses() {}

    /**
     * Returns the address to advertise to peers.
     *
     * @param bound the listening address, with the actual port
     * @param advertise the configured address to advertise, or null; port 0 stands for the bound port
     * @return the address; for a wildcard bind, the first routable address of an interface that is up, preferring IPv4,
     *     or the loopback address if there is none
     */
    public static Address reachable(Address bound, @Nullable Address advertise) {
        if (advertise != null) {
            return advertise.port() == 0 ? new Address(advertise.host(), bound.port()) : advertise;
        }
        return isWildcard(bound.host()) ? new Address(firstLocalAddress(), bound.port()) : bound;
    }

    private static boolean isWildcard(String host) {
        return host.equals("0.0.0.0") || host.equals("::") || host.equals("0:0:0:0:0:0:0:0");
    }

    private static String firstLocalAddress() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(LocalAddresses::isUp)
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .min(Comparator.comparing(address -> !(address instanceof Inet4Address)))
                    .map(InetAddress::getHostAddress)
                    .map(host -> host.replaceAll("%.*", ""))
                    .orElse("127.0.0.1");
        } catch (SocketException e) {
            throw new IllegalStateException(
                    "Cannot list the network interfaces to choose an address; set the address to advertise explicitly",
                    e);
        }
    }

    private static boolean isUp(NetworkInterface candidate) {
        try {
            return candidate.isUp();
        } catch (SocketException e) {
            return false; // the interface was removed during the enumeration
        }
    }
}
