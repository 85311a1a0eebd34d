package dev.grapevine.transport.rsocket;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Hashtable;
import java.util.List;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.NoInitialContextException;
import javax.naming.OperationNotSupportedException;
import javax.naming.ServiceUnavailableException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Queries name servers with the JDK's DNS client, which reports their response codes. The system's resolver does not:
 * with a source after {@code dns} in {@code nsswitch.conf}, it reports SERVFAIL as an unknown name. All methods block.
 *
 * @param servers the JNDI URL of the name servers, or {@code dns:} for those of the system
 */
@NullMarked
record DnsClient(String servers) {

    /** A reserved name that forwarders pass on, whereas they may answer {@code .invalid} themselves (RFC 6761). */
    private static final String CONTROL_NAME = "grapevine.example";

    private enum Reply {
        ADDRESS,
        NO_ADDRESS,
        /** SERVFAIL or REFUSED. */
        FAILURE
    }

    /** Returns the records of a type, or null if the name has none. */
    // Only the DNS provider is queried, and only for text, so nothing is deserialized. The JNDI API requires a
    // Hashtable.
    @SuppressWarnings({"BanJNDI", "JdkObsolete"})
    @Nullable Attribute query(String name, String type) throws NamingException {
        Hashtable<String, String> settings = new Hashtable<>();
        settings.put("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
        settings.put("java.naming.provider.url", servers);
        settings.put("com.sun.jndi.dns.timeout.initial", "1000");
        settings.put("com.sun.jndi.dns.timeout.retries", "2");
        DirContext context = new InitialDirContext(settings);
        try {
            return context.getAttributes(name, new String[] {type}).get(type);
        } finally {
            context.close();
        }
    }

    /**
     * Returns whether the servers answer that a host has no address, by itself and in each search domain. While they
     * answer for another name, they may fail for a name without a dot, as systemd-resolved does, and in one search
     * domain, such as a VPN's. Two domains are an outage: the zone of a Kubernetes cluster has three.
     *
     * @throws NoInitialContextException if the runtime lacks the module {@code jdk.naming.dns}
     */
    boolean deniesHost(String host, List<String> searchDomains) throws NoInitialContextException {
        try {
            Reply own = ask(host);
            if (own == Reply.ADDRESS || (own == Reply.FAILURE && host.contains("."))) {
                return false;
            }
            int failedDomains = 0;
            for (String domain : host.endsWith(".") ? List.<String>of() : searchDomains) {
                Reply reply = ask(host + "." + domain);
                if (reply == Reply.ADDRESS || (reply == Reply.FAILURE && ++failedDomains > 1)) {
                    return false;
                }
            }
            return (own == Reply.NO_ADDRESS && failedDomains == 0) || ask(CONTROL_NAME) != Reply.FAILURE;
        } catch (NoInitialContextException unavailable) {
            throw unavailable;
        } catch (NamingException noAnswer) {
            return false;
        }
    }

    private Reply ask(String name) throws NamingException {
        try {
            return query(name, "A") != null || query(name, "AAAA") != null ? Reply.ADDRESS : Reply.NO_ADDRESS;
        } catch (NameNotFoundException nxdomain) {
            return Reply.NO_ADDRESS;
        } catch (ServiceUnavailableException | OperationNotSupportedException servfailOrRefused) {
            return Reply.FAILURE;
        }
    }

    /** Returns the search domains of a {@code resolv.conf}, in which the last such line counts. */
    static List<String> searchDomains(Path resolvConf) throws IOException {
        if (!Files.exists(resolvConf)) {
            return List.of();
        }
        return Files.readAllLines(resolvConf, StandardCharsets.ISO_8859_1).stream()
                .map(line -> List.of(line.replaceFirst("[#;].*", "").trim().split("\\s+", -1)))
                .filter(words -> words.get(0).equals("search") || words.get(0).equals("domain"))
                .reduce((earlier, later) -> later)
                .stream()
                .flatMap(words -> words.stream().skip(1))
                .filter(domain -> !domain.equals("."))
                .toList();
    }
}
