package dev.grapevine.wire;

import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Call;
import dev.grapevine.protocol.frame.CallMessage.Grant;
import dev.grapevine.protocol.frame.CallMessage.GrantEnd;
import dev.grapevine.protocol.frame.CallMessage.More;
import dev.grapevine.protocol.frame.CallMessage.Offer;
import dev.grapevine.protocol.frame.CallMessage.Part;
import dev.grapevine.protocol.frame.CallMessage.Poll;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallMessage.Resend;
import dev.grapevine.protocol.frame.CallMessage.Status;
import dev.grapevine.protocol.frame.CallMessage.Sync;
import dev.grapevine.protocol.frame.CallMessage.Synced;
import dev.grapevine.protocol.frame.CallMessage.Waiting;
import dev.grapevine.protocol.frame.CallMessage.Withdraw;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes call segments. Like frames, their messages have a type and a length, so both can be extended. */
final class CallWire {

    private static final int OFFER = 1;
    private static final int SYNC = 2;
    private static final int SYNCED = 3;
    private static final int PART = 4;
    private static final int CALL = 5;
    private static final int REPLY = 6;
    private static final int MORE = 7;
    private static final int GRANT = 8;
    private static final int GRANT_END = 9;
    private static final int WAITING = 10;
    private static final int WITHDRAW = 11;
    private static final int POLL = 12;
    private static final int RESEND = 13;

    /** A type and a length. */
    private static final int MIN_MESSAGE_BYTES = 4;

    /** Indexed by their codes. */
    private static final List<Status> STATUSES = List.of(
            Status.VALUE,
            Status.LAST,
            Status.COMPLETED,
            Status.FAILED,
            Status.FAILED_PERMANENTLY,
            Status.TIMED_OUT,
            Status.ABANDONED,
            Status.BUSY,
            Status.NOT_SERVED,
            Status.UNDECODABLE);

    private CallWire() {}

    static void write(WireWriter out, CallSegment segment) {
        int body = out.open(FrameType.CALL_SEGMENT);
        out.writeVarint(segment.from(), "from");
        out.writeVarint(segment.to(), "to");
        out.writeVarint(segment.sequence(), "sequence");
        out.writeVarint(segment.acknowledged(), "acknowledged");
        List<CallMessage> messages = segment.messages();
        out.writeCount(messages.size(), CallSegment.MAX_MESSAGES, "messages");
        for (int i = 0; i < messages.size(); i++) {
            out.close(open(out, messages.get(i)));
        }
        out.close(body);
    }

    /** Writes a message and returns its open block. */
    private static int open(WireWriter out, CallMessage message) {
        if (message instanceof Call call) {
            return openCall(out, call);
        } else if (message instanceof Reply reply) {
            return openReply(out, reply);
        } else if (message instanceof More more) {
            int block = openWithId(out, MORE, more.id());
            out.writeVarint(more.demand(), "demand");
            return block;
        } else if (message instanceof Part part) {
            int block = out.open(PART);
            out.writeBytes(part.bytes());
            return block;
        } else if (message instanceof Offer offer) {
            return openNamed(out, OFFER, offer.name(), offer.concurrency());
        } else if (message instanceof Grant grant) {
            return openNamed(out, GRANT, grant.name(), grant.jobs());
        } else if (message instanceof GrantEnd end) {
            return openNamed(out, GRANT_END, end.name(), end.hasMore() ? 1 : 0);
        } else if (message instanceof Waiting waiting) {
            int block = openWithId(out, WAITING, waiting.id());
            out.writeBoolean(waiting.isWaiting());
            return block;
        } else if (message instanceof Withdraw withdraw) {
            return openWithId(out, WITHDRAW, withdraw.id());
        } else if (message instanceof Poll poll) {
            int block = openWithId(out, POLL, poll.round());
            out.writeVarint(poll.sent(), "sent");
            return block;
        } else if (message instanceof Resend resend) {
            return openWithId(out, RESEND, resend.round());
        }
        return message instanceof Sync sync ? openSync(out, sync) : openSynced(out, (Synced) message);
    }

    private static int openSync(WireWriter out, Sync sync) {
        int block = out.open(SYNC);
        if (sync.job() != 0 || sync.isMarked() || sync.copyOf() != 0) {
            out.writeLong(sync.job());
            out.writeBoolean(sync.isMarked());
        }
        if (sync.copyOf() != 0) {
            out.writeVarint(sync.copyOf(), "copy of");
        }
        return block;
    }

    private static int openSynced(WireWriter out, Synced synced) {
        int block = out.open(SYNCED);
        if (synced.firstCopy() != 0 || synced.lastCopy() != 0) {
            out.writeVarint(synced.firstCopy(), "first copy");
            out.writeVarint(synced.lastCopy(), "last copy");
        }
        return block;
    }

    private static int openCall(WireWriter out, Call call) {
        int block = out.open(CALL);
        out.writeVarint(call.id(), "id");
        writeName(out, call.name());
        out.writeVarint(call.timeout(), "timeout");
        out.writeVarint(call.demand(), "demand");
        out.writeVarint(call.attempt(), "attempt");
        out.writeBytes(call.payload());
        HeaderWire.write(out, HeaderedBytes.headersOf(call.payload()));
        return block;
    }

    private static int openReply(WireWriter out, Reply reply) {
        int block = out.open(REPLY);
        out.writeVarint(reply.id(), "id");
        out.writeVarint(STATUSES.indexOf(reply.status()), "status");
        out.writeVarint(reply.window(), "window");
        out.writeBytes(reply.payload());
        return block;
    }

    private static int openWithId(WireWriter out, int type, long id) {
        int block = out.open(type);
        out.writeVarint(id, "id");
        return block;
    }

    private static int openNamed(WireWriter out, int type, CallName name, int number) {
        int block = out.open(type);
        writeName(out, name);
        out.writeVarint(number, "number");
        return block;
    }

    private static void writeName(WireWriter out, CallName name) {
        out.writeBoolean(name.isQueue());
        ValueWire.writeName(out, name.name());
    }

    static CallSegment read(WireReader in) {
        long from = in.readVarint("from");
        long to = in.readVarint("to");
        long sequence = in.readVarint("sequence");
        long acknowledged = in.readVarint("acknowledged");
        int count = in.readCount(CallSegment.MAX_MESSAGES, MIN_MESSAGE_BYTES, "messages");
        List<CallMessage> messages = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int type = in.readByte("message type");
            int outer = in.open("message");
            CallMessage message = readMessage(type, in);
            in.close(outer);
            if (message == null) {
                in.countSkipped();
            } else {
                messages.add(message);
            }
        }
        return new CallSegment(from, to, sequence, acknowledged, Collections.unmodifiableList(messages));
    }

    private static @Nullable CallMessage readMessage(int type, WireReader in) {
        return switch (type) {
            case OFFER -> new Offer(readName(in), in.readInt(Integer.MAX_VALUE, "concurrency"));
            case SYNC -> in.remaining() == 0 ? new Sync() : readSync(in);
            case SYNCED ->
                in.remaining() == 0
                        ? new Synced()
                        : new Synced(in.readVarint("first copy"), in.readVarint("last copy"));
            case PART -> new Part(in.readBytes("part"));
            case CALL ->
                new Call(
                        in.readVarint("id"),
                        readName(in),
                        in.readVarint("timeout"),
                        in.readInt(CallMessage.MAX_DEMAND, "demand"),
                        in.readInt(Integer.MAX_VALUE, "attempt"),
                        HeaderedBytes.of(in.readBytes("payload"), HeaderWire.read(in)));
            case REPLY -> readReply(in);
            case MORE -> new More(in.readVarint("id"), in.readInt(CallMessage.MAX_DEMAND, "demand"));
            case GRANT -> new Grant(readName(in), in.readInt(Integer.MAX_VALUE, "jobs"));
            case GRANT_END -> new GrantEnd(readName(in), in.readBoolean("has more"));
            case WAITING -> new Waiting(in.readVarint("id"), in.readBoolean("is waiting"));
            case WITHDRAW -> new Withdraw(in.readVarint("id"));
            case POLL -> new Poll(in.readVarint("round"), in.readVarint("sent"));
            case RESEND -> new Resend(in.readVarint("round"));
            default -> null;
        };
    }

    private static Sync readSync(WireReader in) {
        return new Sync(
                in.readLong("job"), in.readBoolean("is marked"), in.remaining() == 0 ? 0 : in.readVarint("copy of"));
    }

    private static Reply readReply(WireReader in) {
        long id = in.readVarint("id");
        Status status = STATUSES.get(in.readInt(STATUSES.size() - 1, "status"));
        int window = in.readInt(Integer.MAX_VALUE, "window");
        return new Reply(id, status, window, in.readBytes("payload"));
    }

    private static CallName readName(WireReader in) {
        return new CallName(in.readBoolean("is queue"), ValueWire.readName(in));
    }
}
