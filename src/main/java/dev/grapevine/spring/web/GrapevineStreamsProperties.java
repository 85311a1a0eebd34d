package dev.grapevine.spring.web;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties of browser streams.
 *
 * <p>A message counts against the buffer size with its encoded size plus 128 bytes, and its key's length plus 80.
 * Decoded values take additional heap. The largest buffers are trimmed first. A refused client is told to wait five
 * times the retry delay.
 *
 * @param heartbeat Interval between heartbeats. Keep it below the idle timeout of every proxy.
 * @param retry Average delay before a browser reconnects. Each client gets a random delay between half and one and a half times this value.
 * @param retention How long messages are kept for clients that reconnect; at least one minute.
 * @param bufferSize Total encoded size of the messages that are kept for all topics.
 * @param maxClients Maximum number of open streams. Further clients are refused, and reconnect later.
 */
@ConfigurationProperties("grapevine.streams")
public record GrapevineStreamsProperties(
        @DefaultValue("15s") Duration heartbeat,
        @DefaultValue("2s") Duration retry,
        @DefaultValue("5m") Duration retention,
        @DefaultValue("32MB") DataSize bufferSize,
        @DefaultValue("50000") int maxClients) {

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a setting is out of range
     */
    public GrapevineStreamsProperties {
        check(retention.toMinutes() >= 1, "retention", "at least 1m", retention.toMillis() + "ms");
        check(
                heartbeat.toMillis() >= 100 && heartbeat.compareTo(retention.dividedBy(4)) <= 0,
                "heartbeat",
                "between 100ms and a quarter of the retention",
                heartbeat.toMillis() + "ms");
        check(retry.toMillis() >= 100, "retry", "at least 100ms", retry.toMillis() + "ms");
        check(bufferSize.toKilobytes() >= 64, "buffer-size", "at least 64KB", bufferSize);
        check(maxClients >= 1, "max-clients", "at least 1", maxClients);
    }

    /** {@return the default settings} */
    public static GrapevineStreamsProperties defaults() {
        return new GrapevineStreamsProperties(
                Duration.ofSeconds(15), Duration.ofSeconds(2), Duration.ofMinutes(5), DataSize.ofMegabytes(32), 50_000);
    }

    private static void check(boolean isValid, String name, String range, Object value) {
        if (!isValid) {
            throw new IllegalArgumentException(
                    "grapevine.streams." + name + " must be " + range + ", but was " + value);
        }
    }
}
