package dev.grapevine.discovery;

import dev.grapevine.membership.Address;

/** A contact point for joining a cluster: a host or a DNS service, either of which may resolve to many members. */
public sealed interface Seed {

    /** The prefix that marks a DNS service in the text form of a seed. */
    String SERVICE_PREFIX = "srv:";

    /**
     * A host and port. Every IPv4 and IPv6 address of the host is tried.
     *
     * @param address the host and port
     */
    record Host(Address address) implements Seed {

        /**
         * Validates the port.
         *
         * @throws IllegalArgumentException if the port is 0
         */
        public Host {
            if (address.port() == 0) {
                throw new IllegalArgumentException(
                        "The port of a seed must be between 1 and 65535, but was 0 in '" + address + "'");
            }
        }

        @Override
        public String toString() {
            return address.toString();
        }
    }

    /**
     * A DNS service (RFC 2782). Every address of each host in its SRV records is tried.
     *
     * @param name the fully qualified service name, such as {@code _gossip._tcp.orders.default.svc.cluster.local}
     */
    record Service(String name) implements Seed {

        /**
         * Validates the name.
         *
         * @throws IllegalArgumentException if the name is blank, contains whitespace, or is too long for DNS
         */
        public Service {
            if (name.isBlank()
                    || name.length() > Address.MAX_HOST_LENGTH
                    || name.chars().anyMatch(Character::isWhitespace)) {
                throw new IllegalArgumentException("A DNS service name must have 1 to " + Address.MAX_HOST_LENGTH
                        + " characters and no whitespace, but was '" + name + "'");
            }
        }

        @Override
        public String toString() {
            return SERVICE_PREFIX + name;
        }
    }

    /**
     * Parses a seed of the form {@code host}, {@code host:port}, {@code [ipv6]:port} or {@code srv:name}.
     *
     * @param text a single seed
     * @param defaultPort the port to use if the text has none
     * @return the seed
     * @throws IllegalArgumentException if the text is not a valid seed; the message gives the reason
     */
    static Seed parse(String text, int defaultPort) {
        String trimmed = text.trim();
        if (trimmed.startsWith(SERVICE_PREFIX)) {
            return new Service(trimmed.substring(SERVICE_PREFIX.length()));
        }
        return new Host(Address.parse(trimmed, defaultPort));
    }
}
