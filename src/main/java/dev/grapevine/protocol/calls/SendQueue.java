package dev.grapevine.protocol.calls;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Carrier;
import dev.grapevine.protocol.frame.CallMessage.Part;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The unsent messages of a session. Streams and large replies wait in backlogs that take turns, so that small calls
 * overtake them. All other messages keep their order, as do the replies to one call.
 */
@NullMarked
final class SendQueue {

    /** Leaves room in a segment for the other fields of a message. */
    private static final int HEADER_BYTES = 512;

    private final int segmentBytes;
    private final int partLength;
    private final ArrayDeque<CallMessage> ready = new ArrayDeque<>();

    /** The waiting replies by call, in the order of their turns. */
    private final Map<Long, ArrayDeque<Reply>> backlogs = new LinkedHashMap<>();

    private long readyBytes;
    private long backlogBytes;
    private long streamBytes;

    /** The number of ready messages that are sent before the backlogs have their next turn. */
    private int untilTurn;

    SendQueue(int segmentBytes) {
        this.segmentBytes = segmentBytes;
        this.partLength = segmentBytes - HEADER_BYTES;
    }

    void add(CallMessage message) {
        if (message instanceof Reply reply && isBulk(reply)) {
            backlogs.computeIfAbsent(reply.id(), id -> new ArrayDeque<>()).add(reply);
            count(reply, reply.size());
        } else {
            split(message);
        }
    }

    private boolean isBulk(Reply reply) {
        return reply.status() == Status.VALUE
                || reply.payload().length() > partLength
                || (!backlogs.isEmpty() && backlogs.containsKey(reply.id()));
    }

    private void count(Reply reply, int bytes) {
        backlogBytes += bytes;
        streamBytes += reply.status() == Status.VALUE ? bytes : 0;
    }

    private void split(CallMessage message) {
        if (message instanceof Carrier carrier && carrier.payload().length() > partLength) {
            Bytes payload = carrier.payload();
            int at = 0;
            for (; payload.length() - at > partLength; at += partLength) {
                append(new Part(payload.slice(at, partLength)));
            }
            append(carrier.withPayload(payload.slice(at, payload.length() - at)));
        } else {
            append(message);
        }
    }

    private void append(CallMessage message) {
        ready.add(message);
        readyBytes += message.size();
    }

    /** Removes the messages of one segment. */
    List<CallMessage> nextBatch() {
        List<CallMessage> batch = new ArrayList<>(Math.min(ready.size(), 256));
        int bytes = 0;
        while (!isEmpty()) {
            if (untilTurn == 0) {
                takeTurns();
            }
            int size = ready.element().size();
            bytes += size;
            if (bytes > segmentBytes && !batch.isEmpty()) {
                break;
            }
            batch.add(ready.remove());
            readyBytes -= size;
            untilTurn--;
        }
        return batch;
    }

    /** Gives the backlogs as many bytes as the other messages have, so that neither side starves. */
    private void takeTurns() {
        long total = 2 * readyBytes;
        while (!backlogs.isEmpty() && readyBytes <= total) {
            Long id = backlogs.keySet().iterator().next();
            ArrayDeque<Reply> backlog = Objects.requireNonNull(backlogs.remove(id));
            long end = readyBytes + segmentBytes;
            while (!backlog.isEmpty() && readyBytes < end) {
                Reply reply = backlog.remove();
                count(reply, -reply.size());
                split(reply);
            }
            if (!backlog.isEmpty()) {
                backlogs.put(id, backlog);
            }
        }
        untilTurn = ready.size();
    }

    boolean isEmpty() {
        return ready.isEmpty() && backlogs.isEmpty();
    }

    long bytes(boolean withStreams) {
        return readyBytes + backlogBytes - (withStreams ? 0 : streamBytes);
    }
}
