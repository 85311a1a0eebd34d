package dev.grapevine.protocol.frame;

import java.util.List;

/**
 * A numbered batch of messages in the call session between two members. Sessions outlive links, so segments are
 * acknowledged and retransmitted.
 *
 * @param from the sender's number for the session; a higher one means that the sender has discarded the earlier session
 * @param to the receiver's number for the session, or 0 if the sender does not know it yet
 * @param sequence the number of this segment, counted from 1; 0 if it is not delivered in order, nor retransmitted
 * @param acknowledged the number of the last segment that the sender has received in order
 * @param messages at most {@value #MAX_MESSAGES} messages
 * @hidden
 */
public record CallSegment(long from, long to, long sequence, long acknowledged, List<CallMessage> messages)
        implements Frame {

    /** The maximum number of messages per segment. */
    public static final int MAX_MESSAGES = 4_096;

    @Override
    public int size() {
        int size = 48;
        for (int i = 0; i < messages.size(); i++) {
            size += messages.get(i).size();
        }
        return size;
    }
}
