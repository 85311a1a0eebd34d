package dev.grapevine.runtime.link;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.frame.ProtocolVersion;
import dev.grapevine.protocol.step.DialFailure;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Logs warnings about peers that are refused because of their cluster name, protocol version or TLS. Rate-limited per
 * peer and overall, because any host can connect.
 */
public final class RefusalLog {

    /** The maximum number of tracked addresses. The least recently logged one is evicted. */
    static final int MAX_ADDRESSES = 256;

    /** The maximum number of warnings per minute. */
    static final int MAX_PER_MINUTE = 8;

    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    private static final long REPEAT_INTERVAL = 10 * MINUTE;

    /** Also fits a newer peer, since a refused dialler does not learn the peer's version. */
    private static final String UPGRADE_ADVICE =
            ". Only adjacent releases form a cluster: upgrade older members through " + ProtocolVersion.OLDEST_RELEASE
                    + ", one release at a time";

    private final LongSupplier nanos;
    private final Consumer<String> warn;
    private final Map<String, Long> warnedAt = new LinkedHashMap<>();
    private boolean wasRefused;
    private long windowStart;
    private int windowCount;

    public RefusalLog(LongSupplier nanos, Consumer<String> warn) {
        this.nanos = nanos;
        this.warn = warn;
        this.windowStart = nanos.getAsLong();
    }

    /**
     * Records that a peer was refused or has refused this member.
     *
     * @param address the peer's address
     * @param detail the text to log
     */
    public void refused(Address address, DialFailure failure, String detail) {
        wasRefused |= failure == DialFailure.NOT_TRUSTED;
        if (failure == DialFailure.FOREIGN_CLUSTER) {
            warn(address.toString(), detail);
        } else if (failure == DialFailure.WRONG_VERSION) {
            warn(address.toString(), detail + UPGRADE_ADVICE);
        }
    }

    /** Logs a TLS or admission failure. The key omits the port, which differs for each accepted connection. */
    void distrusted(Address peer, String cause) {
        warn(peer.host() + " " + cause.hashCode(), "connection with " + peer + " refused: " + cause);
    }

    /** Returns whether a dial has reached a peer and then failed because of TLS or the admission rule. */
    public boolean wasRefused() {
        return wasRefused;
    }

    private void warn(String key, String line) {
        long now = nanos.getAsLong();
        Long last = warnedAt.get(key);
        if ((last != null && now - last < REPEAT_INTERVAL) || !mayWarn()) {
            return;
        }
        BoundedMaps.putLast(warnedAt, key, now, MAX_ADDRESSES);
        warn.accept(line);
    }

    private boolean mayWarn() {
        long now = nanos.getAsLong();
        if (now - windowStart >= MINUTE) {
            windowStart = now;
            windowCount = 0;
        }
        windowCount++;
        return windowCount <= MAX_PER_MINUTE;
    }
}
