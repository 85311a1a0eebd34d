package dev.grapevine.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Compares the names in certificates: DNS names as in RFC 9525, URIs as in RFC 3986 and the SPIFFE ID standard. */
final class PeerNames {
    private static final int DNS_NAME = 2;
    private static final int URI_NAME = 6;
    private static final String WILDCARD = "*.";

    private static final Pattern DNS = Pattern.compile("(?![\\d.]+$)(\\*\\.)?[\\w-]{1,63}(\\.[\\w-]{1,63})*+");

    /** Excludes the notation of openssl ({@code DNS:orders}) and {@code host:port}, which have the syntax of a URI. */
    private static final Pattern ABSOLUTE_URI =
            Pattern.compile("(?!(dns|uri|ip|email):(?!//)|[^:]+:\\d+$|[\\da-f:]+$)[a-z][a-z\\d+.-]*:[^\\s*{}]+");

    private static final Pattern SPIFFE_ID = Pattern.compile("spiffe://[\\w.-]+(/[^/?#]+)++");
    private static final Pattern SCHEME_AND_HOST = Pattern.compile("[^:]*:(//[^/?#]*)?");

    /**
     * Names that issuers add for every service: the local machine, a Kubernetes namespace or cluster, a Consul
     * datacenter.
     */
    private static final Pattern GENERIC =
            Pattern.compile("localhost[46]?(\\..*)?|ip6-(localhost|loopback)|127(\\.\\d+){3}|0\\.0\\.0\\.0"
                    + "|host\\.(docker|containers|minikube)\\.internal"
                    + "|\\*(\\.(local|localhost|localdomain|internal|cluster\\.local))?"
                    + "|\\*(\\.[^.]+)?\\.(svc|pod)(\\..+)?"
                    + "|\\*\\.(service|node)(\\.[^.]+)?\\.consul");

    private PeerNames() {}

    /** The DNS names and URIs of a certificate, as written. */
    static Set<String> of(X509Certificate certificate) {
        Set<String> names = new TreeSet<>();
        try {
            Collection<List<?>> given = certificate.getSubjectAlternativeNames();
            for (List<?> name : given == null ? List.<List<?>>of() : given) {
                if (name.get(1) instanceof String text && name.get(0).equals(isUri(text) ? URI_NAME : DNS_NAME)) {
                    names.add(text);
                }
            }
        } catch (CertificateParsingException e) {
            return Set.of();
        }
        return names;
    }

    static Set<String> normalize(Collection<String> names) {
        Set<String> normal = new TreeSet<>();
        names.forEach(name -> normal.add(normalize(name.strip())));
        return normal;
    }

    private static String normalize(String name) {
        Matcher uri = SCHEME_AND_HOST.matcher(name);
        if (uri.lookingAt()) {
            return uri.group().toLowerCase(Locale.ROOT) + name.substring(uri.end());
        }
        String relative = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
        return relative.toLowerCase(Locale.ROOT);
    }

    /** The names that identify a certificate's holder: generic ones only if it has no others. */
    static Set<String> identity(Set<String> names) {
        Set<String> specific = normalize(names);
        specific.removeIf(GENERIC.asMatchPredicate());
        return specific.isEmpty() ? normalize(names) : specific;
    }

    /** Compares normalized names. A presented wildcard matches only itself, because other services may hold it too. */
    static boolean matches(String expected, String presented) {
        return expected.equals(presented) || covers(expected, presented);
    }

    /** A wildcard stands for exactly one label, the leftmost. */
    private static boolean covers(String wildcard, String name) {
        int dot = name.indexOf('.');
        return wildcard.startsWith(WILDCARD)
                && dot > 0
                && !isUri(name)
                && name.substring(dot).equals(wildcard.substring(1));
    }

    /** Why no certificate can have a normalized name, or null. */
    static @Nullable String problem(String name) {
        if (name.contains("*") && !DNS.matcher(name).matches()) {
            return "a wildcard must be the whole first label of a DNS name, as in *.orders.example.com";
        }
        if (name.startsWith("spiffe:") && !SPIFFE_ID.matcher(name).matches()) {
            return "a SPIFFE ID is matched whole, as in spiffe://example.com/ns/shop/sa/orders";
        }
        return (isUri(name) ? ABSOLUTE_URI : DNS).matcher(name).matches()
                ? null
                : "it must be one DNS name in ASCII or one URI, and not an IP address, a subject, or a name with a port or prefix";
    }

    private static boolean isUri(String name) {
        return name.contains(":");
    }
}
