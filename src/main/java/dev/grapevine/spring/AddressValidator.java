package dev.grapevine.spring;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.discovery.Seed;
import dev.grapevine.membership.Address;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects addresses that would parse, but not as intended: a bare port would be read as a host name, and
 * {@code ::1:7946} as a longer IPv6 address.
 */
final class AddressValidator {

    private static final Logger log = LoggerFactory.getLogger(AddressValidator.class);

    private static final int ANY_PORT = 1;
    private static final Pattern PORT_ALONE = Pattern.compile(":?(\\d+)");
    private static final Pattern IPV6_AND_PORT =
            Pattern.compile("([0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*[0-9A-Fa-f]):(\\d{4,5})");
    private static final int GROUPS = 8;

    private AddressValidator() {}

    /**
     * Validates the seeds.
     *
     * @throws org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException if a seed
     *     is invalid; the message names it
     */
    static void checkSeeds(List<String> seeds) {
        for (String seed : seeds) {
            PropertyValidator.resolved("grapevine.seeds", seed);
            if (seed.equals("local") || seed.equals("database")) {
                log.warn("The seed '{}' is a host name. Did you mean \"{}:\", with the colon?", seed, seed);
            }
            PropertyValidator.valid("grapevine.seeds", seed, () -> {
                check(seed, "localhost");
                if (!seed.equals(GrapevineBuilder.LOCAL_SEED)) {
                    Seed.parse(seed, ANY_PORT);
                }
            });
        }
    }

    /**
     * Rejects a bare port or an ambiguous IPv6 address.
     *
     * @param host the host to suggest for a bare port
     * @throws IllegalArgumentException if the address is ambiguous; the message suggests a correction
     */
    static void check(String address, String host) {
        Matcher port = PORT_ALONE.matcher(address);
        if (port.matches()) {
            throw new IllegalArgumentException(
                    "The address must include a host, not only a port. Write " + host + ":" + port.group(1) + ".");
        }
        Matcher bare = IPV6_AND_PORT.matcher(address);
        if (bare.matches() && (address.contains("::") || address.split(":", -1).length > GROUPS)) {
            throw new IllegalArgumentException(
                    "The IPv6 address is ambiguous: " + bare.group(2) + " may be a port. Write "
                            + new Address(bare.group(1), Integer.parseInt(bare.group(2))) + ", or [" + address
                            + "] if it is part of the address.");
        }
    }
}
