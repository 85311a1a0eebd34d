package dev.grapevine.spring.session;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Address;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.tls.Tls;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/** Fails the start if another host could join without a certificate, since every member can read every session. */
final class NetworkCheck {

    private NetworkCheck() {}

    /** Checks a node that is bound, and has not joined yet. */
    static void verify(Grapevine node, GrapevineProperties properties) {
        boolean requiresTls =
                node.currentTls().filter(tls -> tls.mode() != Tls.Mode.OPTIONAL).isPresent();
        boolean bindsLoopback = isLocal(properties) || isLoopback(Address.parse(properties.bind(), 0));
        if (!requiresTls && !(bindsLoopback && isLoopback(node.self().address()))) {
            throw new InvalidConfigurationPropertyValueException(
                    OnSessionsEnabled.PROPERTY,
                    true,
                    "Any host that reaches Grapevine's port could read and forge all sessions, because the node accepts"
                            + " peers without TLS. Set 'grapevine.tls.bundle'; two commands create a certificate, see"
                            + " docs/operations/security.md#test-certificates. If only trusted hosts can reach the port, set"
                            + " 'grapevine.sessions.trusted-network=true'. On your own machine, set 'grapevine.seeds=local:'.");
        }
    }

    /** Returns whether the cluster is confined to a developer's machine. */
    static boolean isLocal(GrapevineProperties properties) {
        return PropertyText.list(properties.seeds()).contains(GrapevineBuilder.LOCAL_SEED);
    }

    private static boolean isLoopback(Address address) {
        try {
            return InetAddress.getAllByName(address.host())[0].isLoopbackAddress();
        } catch (UnknownHostException unknown) {
            return false;
        }
    }
}
