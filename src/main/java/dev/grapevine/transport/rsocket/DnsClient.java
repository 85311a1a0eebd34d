package dev.grapevine.transport.rsocket;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.NoInitialContextException;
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
     * Returns whether the servers answer that a host has no address, by itself and in each search domain.
     *
     * @throws NoInitialContextException if the runtime lacks the module {@code jdk.naming.dns}
     */
    boolean deniesHost(String host, List<String> searchDomains) throws NoInitialContextException {
        List<String> names = new ArrayList<>(List.of(host));
        if (!host.endsWith(".")) {
            searchDomains.forEach(domain -> names.add(host + "." + domain));
        }
        for (String name : names) {
            try {
                if (query(name, "A") != null || query(name, "AAAA") != null) {
                    return false;
                }
            } catch (NameNotFoundException nxdomain) {
                // The answer for this name; another search domain may still have the host.
            } catch (NoInitialContextException unavailable) {
                throw unavailable;
            } catch (NamingException noAnswer) {
                return false;
            }
        }
        return true;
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
