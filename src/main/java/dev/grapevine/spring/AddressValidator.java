package dev.grapevine.spring;

import dev.grapevine.discovery.Seed;
import dev.grapevine.membership.Address;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds addresses that could be read, as something that nobody means: a port alone as a host of this name, and {@code ::1:7946} as a
 * longer IPv6 address.
 */
final class AddressValidator {

    private static final int ANY_PORT = 1;
    private static final Pattern PORT_ALONE = Pattern.compile(":?(\\d+)");
    private static final Pattern IPV6_AND_PORT =
            Pattern.compile("([0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*[0-9A-Fa-f]):(\\d{4,5})");
    private static final int GROUPS = 8;

    private AddressValidator() {}

    /**
     * Checks the seeds and names the one that is wrong.
     *
     * @throws org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException if one cannot be used
     */
    static void checkSeeds(List<String> seeds) {
        for (String seed : seeds) {
            PropertyValidator.resolved("grapevine.seeds", seed);
            PropertyValidator.valid("grapevine.seeds", seed, () -> {
                check(seed, "localhost");
                Seed.parse(seed, ANY_PORT);
            });
        }
    }

    /**
     * Refuses what is meant in another way than it would be read.
     *
     * @param host what a port without a host would get
     * @throws IllegalArgumentException if it is not clear what is meant; the message says what to write
     */
    static void check(String address, String host) {
        Matcher port = PORT_ALONE.matcher(address);
        if (port.matches()) {
            throw new IllegalArgumentException(
                    "That is a port without a host. Write " + host + ":" + port.group(1) + ".");
        }
        Matcher bare = IPV6_AND_PORT.matcher(address);
        if (bare.matches() && (address.contains("::") || address.split(":", -1).length > GROUPS)) {
            throw new IllegalArgumentException("It is not clear whether " + bare.group(2) + " is the port. Write "
                    + new Address(bare.group(1), Integer.parseInt(bare.group(2))) + ", or [" + address
                    + "] if it belongs to the address.");
        }
    }
}
