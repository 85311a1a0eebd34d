package dev.grapevine.runtime.link;

import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Warns of peers that do not fit by cluster name, version or TLS. Rate-limited per peer and overall, because anybody can connect. */
public final class RefusalLog {

    /** Most addresses that are remembered; the one warned of longest ago is forgotten. */
    static final int MAX_ADDRESSES = 256;

    /** Most warnings a minute. */
    static final int MAX_PER_MINUTE = 8;

    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    private static final long REPEAT_INTERVAL = 10 * MINUTE;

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
     * A peer was refused, or has refused this member.
     *
     * @param address the peer
     * @param detail what is wrong with it, for people
     */
    public void refused(Address address, DialFailure failure, String detail) {
        boolean misconfigured = failure == DialFailure.FOREIGN_CLUSTER || failure == DialFailure.WRONG_VERSION;
        wasRefused |= failure == DialFailure.NOT_TRUSTED;
        if (misconfigured) {
            warn(address.toString(), detail);
        }
    }

    /** The port is not part of the key, because each accepted connection has another. */
    void distrusted(Address peer, String cause) {
        warn(peer.host() + " " + cause.hashCode(), "connection with " + peer + " refused: " + cause);
    }

    /** Whether a dial has reached a peer and failed for TLS or the admission rule. */
    public boolean wasRefused() {
        return wasRefused;
    }

    private void warn(String key, String line) {
        long now = nanos.getAsLong();
        Long last = warnedAt.get(key);
        if ((last != null && now - last < REPEAT_INTERVAL) || !mayWarn()) {
            return;
        }
        warnedAt.remove(key);
        if (warnedAt.size() >= MAX_ADDRESSES) {
            warnedAt.remove(warnedAt.keySet().iterator().next());
        }
        warnedAt.put(key, now);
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
