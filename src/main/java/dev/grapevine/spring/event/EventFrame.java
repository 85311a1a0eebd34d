package dev.grapevine.spring.event;

import dev.grapevine.bytes.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The wire format of an event: a line with its name, an empty line, and the payload. Unknown header lines after the
 * name are skipped.
 *
 * @param name identifies the payload's type; contains no line breaks
 * @param payload the serialized event
 * @param committed false if the event may belong to a transaction whose outcome the publisher cannot see
 * @param evictions the publisher's eviction mark, or empty
 */
record EventFrame(String name, Bytes payload, boolean committed, String evictions) {

    private static final String EVICTIONS = "\nevictions: ";
    private static final String OUTCOME_UNKNOWN = "\ntransaction: unknown";

    EventFrame(String name, Bytes payload) {
        this(name, payload, true);
    }

    EventFrame(String name, Bytes payload, boolean committed) {
        this(name, payload, committed, "");
    }

    EventFrame after(String evictionMark) {
        return new EventFrame(name, payload, committed, evictionMark);
    }

    Bytes encode() {
        String lines = name + (committed ? "" : OUTCOME_UNKNOWN) + (evictions.isEmpty() ? "" : EVICTIONS + evictions);
        byte[] head = (lines + "\n\n").getBytes(StandardCharsets.UTF_8);
        byte[] all = Arrays.copyOf(head, head.length + payload.length());
        payload.copyTo(all, head.length);
        return Bytes.wrap(all);
    }

    /**
     * Decodes a received event.
     *
     * @throws IllegalArgumentException if there is no empty line
     */
    static EventFrame decode(Bytes bytes) {
        for (int i = 1; i < bytes.length(); i++) {
            if (bytes.get(i) == '\n' && bytes.get(i - 1) == '\n') {
                String head = bytes.slice(0, i).utf8();
                int mark = head.indexOf(EVICTIONS);
                return new EventFrame(
                        head.substring(0, head.indexOf('\n')),
                        bytes.slice(i + 1, bytes.length() - i - 1),
                        !head.contains(OUTCOME_UNKNOWN + "\n"),
                        mark < 0 ? "" : head.substring(mark + EVICTIONS.length(), head.indexOf('\n', mark + 1)));
            }
        }
        throw new IllegalArgumentException(
                "Malformed event: no empty line ends the header in " + bytes.length() + " bytes");
    }
}
