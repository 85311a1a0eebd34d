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
 */
record EventFrame(String name, Bytes payload, boolean committed) {

    private static final String OUTCOME_UNKNOWN = "\ntransaction: unknown";

    EventFrame(String name, Bytes payload) {
        this(name, payload, true);
    }

    Bytes encode() {
        byte[] head = (name + (committed ? "" : OUTCOME_UNKNOWN) + "\n\n").getBytes(StandardCharsets.UTF_8);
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
                return new EventFrame(
                        head.substring(0, head.indexOf('\n')),
                        bytes.slice(i + 1, bytes.length() - i - 1),
                        !head.contains(OUTCOME_UNKNOWN + "\n"));
            }
        }
        throw new IllegalArgumentException(
                "Malformed event: no empty line ends the header in " + bytes.length() + " bytes");
    }
}
