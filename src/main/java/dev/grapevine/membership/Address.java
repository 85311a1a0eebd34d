package dev.grapevine.membership;

import java.util.regex.Pattern;

/**
 * The network address of a member. A host name is resolved each time it is dialled, never in advance.
 *
 * @param host a host name, or an IPv4 or IPv6 literal without brackets; 1 to 255 characters
 * @param port 1 to 65535, or 0 in a bind address to request any free port
 */
public record Address(String host, int port) implements Comparable<Address> {

    /** The maximum length of a host, in characters. */
    public static final int MAX_HOST_LENGTH = 255;

    /** Matches a name without list or port separators, or an IPv6 literal. */
    private static final Pattern IS_HOST =
            Pattern.compile("[^\\s,:/\\[\\]]+|[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*(%[^\\s,:/]+)?");

    private static final Pattern IS_LOOPBACK =
            Pattern.compile("(?i)localhost|127(\\.\\d{1,3}){3}|(0{0,4}:){2,7}0{0,3}1");

    /**
     * Validates the host and port.
     *
     * @throws IllegalArgumentException if the host is blank or too long, contains whitespace, a comma or a slash, or
     *     contains a colon without being an IPv6 literal; or if the port is out of range
     */
    public Address {
        if (host.isBlank()
                || host.length() > MAX_HOST_LENGTH
                || !IS_HOST.matcher(host).matches()) {
            throw new IllegalArgumentException("host must be a host name or IP address of 1 to " + MAX_HOST_LENGTH
                    + " characters, but was '" + host + "'");
        }
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("port must be between 0 and 65535, but was " + port);
        }
    }

    /**
     * Parses {@code host:port}, {@code [ipv6]:port}, or a host without a port.
     *
     * @param text the text to parse
     * @param defaultPort the port to use if the text has none
     * @return the address
     * @throws IllegalArgumentException if the text is not a valid address
     */
    public static Address parse(String text, int defaultPort) {
        String trimmed = text.trim();
        int bracket = trimmed.lastIndexOf(']');
        int colon = trimmed.lastIndexOf(':');
        if (trimmed.startsWith("[") && bracket > 0) {
            String rest = trimmed.substring(bracket + 1);
            if (!rest.isEmpty() && !rest.startsWith(":")) {
                throw new IllegalArgumentException(
                        "address must be host, host:port or [ipv6]:port, but was '" + text + "'");
            }
            return new Address(
                    trimmed.substring(1, bracket), rest.isEmpty() ? defaultPort : parsePort(text, rest.substring(1)));
        }
        boolean bareIpv6 = colon >= 0 && trimmed.indexOf(':') != colon;
        if (colon < 0 || bareIpv6) {
            return new Address(trimmed, defaultPort);
        }
        return new Address(trimmed.substring(0, colon), parsePort(text, trimmed.substring(colon + 1)));
    }

    private static int parsePort(String text, String digits) {
        try {
            return Integer.parseInt(digits);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("port must be a number, but was '" + digits + "' in '" + text + "'", e);
        }
    }

    /**
     * Returns whether the host is {@code localhost}, {@code 127.x.x.x} or {@code ::1}. No name is resolved.
     *
     * @return {@code true} if only this machine can reach the address
     * @since 0.10.0
     */
    public boolean isLoopback() {
        return IS_LOOPBACK.matcher(host).matches();
    }

    @Override
    public int compareTo(Address other) {
        int byHost = host.compareTo(other.host);
        return byHost != 0 ? byHost : Integer.compare(port, other.port);
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
