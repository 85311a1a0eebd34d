package dev.grapevine.spring.session;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Address;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.tls.Tls;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;

/** Fails the start if optional TLS leaves the port open, since every member can read every session. */
final class NetworkCheck {

    private NetworkCheck() {}

    /** Checks a node that is bound, and has not joined yet. */
    static void verify(Grapevine node, GrapevineProperties properties) {
        boolean isOptional =
                node.currentTls().filter(tls -> tls.mode() == Tls.Mode.OPTIONAL).isPresent();
        String bind = properties.bind();
        boolean bindsLoopback =
                isLocal(properties) || (bind != null && Address.parse(bind, 0).isLoopback());
        if (isOptional
                && !properties.trustedNetwork()
                && !(bindsLoopback && node.self().address().isLoopback())) {
            throw new InvalidConfigurationPropertyValueException(
                    OnSessionsEnabled.PROPERTY,
                    true,
                    "Any host that reaches Grapevine's port could read and forge all sessions, because the optional mode"
                            + " accepts peers without TLS. Set 'grapevine.trusted-network=true' for this deploy, and remove"
                            + " it together with 'grapevine.tls.mode'.");
        }
    }

    /** Returns whether the cluster is confined to a developer's machine. */
    private static boolean isLocal(GrapevineProperties properties) {
        return PropertyText.list(properties.seeds()).contains(GrapevineBuilder.LOCAL_SEED);
    }
}
