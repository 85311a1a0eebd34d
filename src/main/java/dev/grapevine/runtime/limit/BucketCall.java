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
        final Item item;
        private final int index;

        /** The members that it has waited for in vain. */
        int timeouts;

        /** The fetches of its bucket so far, the epoch of the last, and the answers that it lacks. */
        int fetches;

        long fetchedIn = -1;
        int awaited;

        Command(Item item, int index) {
            this.item = item;
            this.index = index;
        }

        BucketCall call() {
            return BucketCall.this;
        }

        /** Returns whether this has ended the call. */
        boolean reply(byte[] reply) {
            replies[index] = reply;
            return --open == 0;
        }
    }

    /** The members that have not answered the caller. */
    final List<MemberId> excluded;

    final boolean isLocal;
    final Consumer<BucketCall> onEnd;

    volatile boolean isCancelled;

    @Nullable Throwable error;

    private final byte[][] replies;
    private int open;

    BucketCall(int commands, List<MemberId> excluded, boolean isLocal, Consumer<BucketCall> onEnd) {
        this.replies = new byte[commands][];
        this.open = commands;
        this.excluded = excluded;
        this.isLocal = isLocal;
        this.onEnd = onEnd;
    }

    Command command(Item item, int index) {
        return new Command(item, index);
    }

    /** Returns the joined replies of a call that has ended without an error. */
    byte[] reply() {
        if (replies.length == 1) {
            return replies[0];
        }
        int size = 0;
        for (byte[] reply : replies) {
            size += reply.length;
        }
        ByteBuffer joined = ByteBuffer.allocate(size);
        for (byte[] reply : replies) {
            joined.put(reply);
        }
        return joined.array();
    }
}
