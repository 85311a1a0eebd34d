package dev.grapevine.runtime.limit;

import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A local caller's command, or a peer's request, until it has its reply. */
final class BucketCall {

    /** One of the call's commands, on its way to the member that decides it. */
    final class Command {
        final BucketCall call = BucketCall.this;
        final Item item;

        /** When this member stops waiting for others, and decides. */
        final long deadline;

        private final int index;

        boolean isDecided;

        /** The epoch in which its bucket was last fetched, and the replies that it still awaits. */
        long fetchEpoch = -1;

        int openFetches;

        Command(Item item, int index, long deadline) {
            this.item = item;
            this.index = index;
            this.deadline = deadline;
        }

        boolean isPending() {
            return !isDecided && !isCancelled;
        }

        void reply(byte[] reply) {
            isDecided = true;
            setReply(index, reply);
        }

        void fail(Throwable cause) {
            error = cause;
            reply(new byte[0]);
        }
    }

    /** The members that are silent for the caller. */
    final List<MemberId> excluded;

    volatile boolean isCancelled;

    @Nullable Throwable error;

    private final Consumer<BucketCall> onEnd;
    private final byte[][] replies;
    private int openReplies;

    /** @param onEnd runs within the core's step */
    BucketCall(int replies, List<MemberId> excluded, Consumer<BucketCall> onEnd) {
        this.replies = new byte[replies][];
        this.openReplies = replies;
        this.excluded = excluded;
        this.onEnd = onEnd;
    }

    void setReply(int index, byte[] reply) {
        replies[index] = reply;
        if (--openReplies == 0) {
            onEnd.accept(this);
        }
    }

    /** Returns the joined replies of a call that has ended without an error. Several replies have one length. */
    byte[] reply() {
        ByteBuffer joined = ByteBuffer.allocate(replies.length * replies[0].length);
        for (byte[] reply : replies) {
            joined.put(reply);
        }
        return joined.array();
    }
}
