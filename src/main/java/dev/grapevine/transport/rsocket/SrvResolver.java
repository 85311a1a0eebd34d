package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.Address;
import dev.grapevine.transport.UnknownNames;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.naming.NameNotFoundException;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import org.jspecify.annotations.Nullable;

/** Looks up DNS SRV records (RFC 2782) with the JDK's DNS client, which follows the system's resolver settings. */
final class SrvResolver {

    /** The maximum number of records read from a response. */
    static final int MAX_RECORDS = 256;

    private SrvResolver() {}

    /**
     * Looks up a service. This method blocks for up to a few seconds.
     *
     * @param service the fully qualified service name
     * @param dns the JNDI URL of the DNS servers to query, or {@code dns:} for the system's servers
     * @return the addresses in the records, sorted by host and port; never empty. Priorities and weights are ignored,
     *     because any seed is as good as another
     * @throws IOException if the service does not exist, has no records or has an unusable one, or no server responds
     */
    static List<Address> lookUp(String service, String dns) throws IOException {
        try {
            return parseRecords(service, new DnsClient(dns).query(service, "SRV"));
        } catch (NamingException e) {
            String message = "Cannot resolve service " + service + ": " + e;
            UnknownHostException failed = e instanceof NameNotFoundException
                    ? UnknownNames.answer(message)
                    : new UnknownHostException(message);
            failed.initCause(e);
            throw failed;
        }
    }

    private static List<Address> parseRecords(String service, @Nullable Attribute found)
            throws NamingException, UnknownHostException {
        List<Address> hosts = new ArrayList<>();
        if (found != null) {
            NamingEnumeration<?> records = found.getAll();
            while (records.hasMore() && hosts.size() < MAX_RECORDS) {
                hosts.add(parseRecord(service, String.valueOf(records.next())));
            }
        }
        if (hosts.isEmpty()) {
            throw UnknownNames.answer("Cannot resolve service " + service
                    + ": it has no SRV records. Check the name, which has the form _service._protocol.domain");
        }
        Collections.sort(hosts);
        return hosts;
    }

    /**
     * Parses {@code priority weight port target}. The target's trailing dot is kept, because a search domain could
     * otherwise resolve it to a different host.
     */
    private static Address parseRecord(String service, String text) throws UnknownHostException {
        String[] fields = text.trim().split("\\s+");
        try {
            if (fields[3].equals(".")) {
                throw new IllegalArgumentException("The target '.' marks the service as unavailable"); // RFC 2782
            }
            return new Address(fields[3], Integer.parseInt(fields[2]));
        } catch (RuntimeException e) {
            UnknownHostException malformed = new UnknownHostException("Cannot resolve service " + service
                    + ": its SRV record '" + text + "' has no usable host and port. Correct or remove the record");
            malformed.initCause(e);
            throw malformed;
        }
    }
}
