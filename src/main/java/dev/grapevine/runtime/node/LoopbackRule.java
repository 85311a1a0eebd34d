package dev.grapevine.runtime.node;

import dev.grapevine.discovery.Seed;
import dev.grapevine.membership.Address;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Confines a node to loopback unless it has credentials or a trusted network. If its settings ask for more, the start
 * fails: on loopback, each replica would become ready alone, and a rollout would lose the data.
 */
final class LoopbackRule {

    private static final String REMEDIES = """
            Without credentials, any host that reaches the port could read and change all data. Choose one:
              1. Give all instances the same secret, as GRAPEVINE_SECRET, grapevine.secret or secret(...). Create one with: openssl rand -base64 32
              2. Use certificates: grapevine.tls.bundle, or tls(...).
              3. If only trusted hosts can reach the port, set grapevine.trusted-network=true, or trustedNetwork(true).
            To move a running cluster to a secret, deploy it with grapevine.tls.mode=optional first, and then without. \
            Shared sessions also need grapevine.trusted-network=true for that first deploy. See docs/operations/security.md.
            For instances on one machine, use the seed "local:".\
            """;

    private LoopbackRule() {}

    /**
     * Returns the address to listen on.
     *
     * @throws IllegalStateException if the settings of a confined node involve other hosts
     */
    static Address bindAddress(NodeConfig config) {
        if (!config.isConfined()) {
            return Objects.requireNonNullElse(config.bind(), new Address("0.0.0.0", config.defaultPort()));
        }
        String cause = violation(config);
        if (cause != null) {
            throw new IllegalStateException("This node needs a secret, because " + cause + ".\n" + REMEDIES);
        }
        return Objects.requireNonNullElse(config.bind(), new Address(defaultHost(config), config.defaultPort()));
    }

    /** Returns why a node must not dial an address, such as one from a seed provider, or null if it may. */
    static @Nullable String refusalToDial(NodeConfig config, Address address) {
        return config.isConfined() && !address.isLoopback()
                ? "an address beyond loopback requires a secret (grapevine.secret), TLS or a trusted network"
                : null;
    }

    private static @Nullable String violation(NodeConfig config) {
        for (String seed : config.seeds()) {
            if (!(Seed.parse(seed, config.defaultPort()) instanceof Seed.Host host
                    && host.address().isLoopback())) {
                return "its seed " + seed + " is not a loopback address";
            }
        }
        Address advertise = config.advertise();
        if (advertise != null && !advertise.isLoopback()) {
            return "it advertises " + advertise.host() + ", which is not a loopback address";
        }
        Address bind = config.bind();
        if (bind != null) {
            return bind.isLoopback() ? null : "it listens on " + bind + ", which is not a loopback address";
        }
        if (config.seedProvider() != null || config.seedRegistry() != null) {
            return "it looks up its seeds, and is not bound to a loopback address";
        }
        return config.seeds().isEmpty() && config.expectedMembers() > 1
                ? "it expects " + config.expectedMembers() + " members, and is not bound to a loopback address"
                : null;
    }

    /** Peers look for this node at its advertised address, or else in the address family of the seeds. */
    private static String defaultHost(NodeConfig config) {
        return Stream.concat(
                        Stream.ofNullable(config.advertise()).map(Address::host),
                        config.seeds().stream().limit(1).map(seed -> seed.startsWith("[") ? "::1" : "127.0.0.1"))
                .findFirst()
                .orElse("127.0.0.1");
    }
}
