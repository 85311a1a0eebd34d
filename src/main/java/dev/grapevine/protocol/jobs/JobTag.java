package dev.grapevine.protocol.jobs;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.frame.CallMessage;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Identifies an enqueued job to its worker. It travels as a header. */
public record JobTag(long serial, String id) {

    public static final String HEADER = "grapevine-job";

    private static final int SERIAL_DIGITS = 16;

    /** Returns the tag of a call, or null if it is not an attempt of an enqueued job. */
    public static @Nullable JobTag of(CallMessage.Call call) {
        return call.name().isQueue() ? of(Headers.fromBytes(HeaderedBytes.headersOf(call.payload()))) : null;
    }

    /** Returns the tag in the headers of an attempt, or null if the job was not enqueued. */
    public static @Nullable JobTag of(Headers headers) {
        String value = headers.isEmpty() ? null : headers.get(HEADER);
        if (value == null || value.length() <= SERIAL_DIGITS) {
            return null;
        }
        try {
            return new JobTag(HexFormat.fromHexDigitsToLong(value, 0, SERIAL_DIGITS), value.substring(SERIAL_DIGITS));
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    /** Returns how many bytes of headers a job with this key may have beside its tag. */
    public static int maxHeaderBytes(Bytes key) {
        return Headers.MAX_BYTES - 4 - HEADER.length() - SERIAL_DIGITS - key.length();
    }

    Headers addTo(Headers headers) {
        return headers.with(HEADER, HexFormat.of().toHexDigits(serial) + id);
    }
}
