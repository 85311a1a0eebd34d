package dev.grapevine.transport.rsocket;

import dev.grapevine.internal.UnknownNames;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes the {@linkplain UnknownNames answer that a name does not exist} recognizable where the JDK hides it. The JDK
 * repeats a failure from its cache without the reason, and the system resolver translates its texts.
 */
@NullMarked
final class SystemLookup implements FreshLookup.Resolver {

    /** Shared by all nodes, like the JDK's cache. */
    static final SystemLookup SHARED = new SystemLookup(host -> List.of(InetAddress.getAllByName(host)));

    /** Has an empty label, so a resolver rejects it as unknown without asking a server. */
    private static final String IMPOSSIBLE_NAME = "grapevine..invalid";

    private static final int MAX_NAMES = 1_024;

    private final FreshLookup.Resolver resolver;

    /** The names whose last failure with a reason was that answer. */
    private final Set<String> unknown = ConcurrentHashMap.newKeySet();

    private @Nullable String unknownReason;

    SystemLookup(FreshLookup.Resolver resolver) {
        this.resolver = resolver;
    }

    @Override
    public List<InetAddress> resolve(String host) throws UnknownHostException {
        try {
            return resolver.resolve(host);
        } catch (UnknownHostException failure) {
            throw isUnknown(host, failure) ? UnknownNames.answer(String.valueOf(failure.getMessage())) : failure;
        }
    }

    private boolean isUnknown(String host, UnknownHostException failure) {
        String reason = reason(host, failure);
        if (reason.isEmpty()) {
            return unknown.contains(host);
        }
        if (!UnknownNames.isAnswer(failure) && !reason.equals(unknownReason())) {
            unknown.remove(host);
            return false;
        }
        if (unknown.size() >= MAX_NAMES) {
            unknown.clear();
        }
        unknown.add(host);
        return true;
    }

    /** Returns the resolver's text for an unknown name, in the language of this process. */
    private synchronized String unknownReason() {
        if (unknownReason == null) {
            try {
                resolver.resolve(IMPOSSIBLE_NAME);
                unknownReason = "";
            } catch (UnknownHostException sample) {
                unknownReason = reason(IMPOSSIBLE_NAME, sample);
            }
        }
        return unknownReason;
    }

    private static String reason(String host, UnknownHostException failure) {
        String text = String.valueOf(failure.getMessage());
        int at = text.indexOf(host);
        return at < 0 ? text : text.substring(0, at) + text.substring(at + host.length());
    }
}
