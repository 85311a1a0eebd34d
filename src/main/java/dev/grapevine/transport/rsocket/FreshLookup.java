package dev.grapevine.transport.rsocket;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Obtains recent results from the JDK's resolver, whose cache cannot be bypassed or cleared through any API.
 *
 * <p>The JDK caches by exact spelling, whereas DNS ignores case (RFC 4343). A name in a new mix of upper and lower case
 * therefore reaches the name service. Some hosts files and resolver providers are case-sensitive, so such an answer is
 * used only once one has extended the cached answer. Otherwise a result is recent only when the cache must have expired.
 */
final class FreshLookup {

    /** The JDK's default for answers. A longer setting is not awaited, because it may be infinite. */
    private static final int MAX_CACHE_SECONDS = 30;

    private static final int FAILURE_CACHE_SECONDS = 10;

    /** A blocking, caching resolver. */
    @FunctionalInterface
    interface Resolver {
        List<InetAddress> resolve(String host) throws UnknownHostException;
    }

    private final Resolver resolver;

    /** The number of spellings used, by the hash of the name. A collision only skips some. */
    private final AtomicLongArray spellings = new AtomicLongArray(256);

    /** The names whose case is known not to matter, by their hash. */
    private final AtomicReferenceArray<String> caseInsensitive = new AtomicReferenceArray<>(spellings.length());

    FreshLookup(Resolver resolver) {
        this.resolver = resolver;
    }

    /**
     * Resolves a name. This method blocks.
     *
     * @return the addresses, or an empty list if the answer or failure may be older than {@code maxAge}
     */
    List<InetAddress> lookUp(String host, Duration maxAge) throws UnknownHostException {
        List<InetAddress> cached;
        try {
            cached = resolver.resolve(host);
        } catch (UnknownHostException e) {
            if (hasExpired("negative.ttl", FAILURE_CACHE_SECONDS, maxAge)) {
                throw e;
            }
            return List.of();
        }
        List<InetAddress> fresh = lookUpRespelled(host);
        if (fresh.containsAll(cached)) {
            caseInsensitive.set(slot(host), host);
        }
        if (!fresh.isEmpty() && host.equals(caseInsensitive.get(slot(host)))) {
            return fresh;
        }
        return hasExpired("ttl", MAX_CACHE_SECONDS, maxAge) ? cached : List.of();
    }

    private int slot(String host) {
        return Math.floorMod(host.hashCode(), spellings.length());
    }

    private List<InetAddress> lookUpRespelled(String host) {
        long flips = spellings.incrementAndGet(slot(host));
        char[] name = host.toCharArray();
        for (int i = 0; i < name.length; i++) {
            if (name[i] < 128 && Character.isLetter(name[i])) {
                name[i] = (flips & 1) == 0 ? name[i] : (char) (name[i] ^ 0x20);
                flips >>>= 1;
            }
        }
        try {
            return flips == 0 ? resolver.resolve(new String(name)) : List.of(); // else all spellings are used up
        } catch (UnknownHostException caseSensitive) {
            return List.of();
        }
    }

    private static boolean hasExpired(String setting, int defaultSeconds, Duration age) {
        String configured = Security.getProperty("networkaddress.cache." + setting);
        int seconds;
        try {
            seconds = configured != null
                    ? Integer.parseInt(configured.trim())
                    : Integer.getInteger("sun.net.inetaddr." + setting, defaultSeconds);
        } catch (NumberFormatException e) {
            seconds = defaultSeconds;
        }
        return age.toSeconds() >= (seconds < 0 ? MAX_CACHE_SECONDS : Math.min(seconds, MAX_CACHE_SECONDS));
    }
}
