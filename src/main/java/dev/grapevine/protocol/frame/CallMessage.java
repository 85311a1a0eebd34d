package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;

/**
 * A message of the protocol for requests and jobs. A job is a call whose reply is its acknowledgement.
 *
 * @hidden
 */
public sealed interface CallMessage {

    /** The maximum number of replies that a stream may have requested and not yet received. */
    int MAX_DEMAND = 1_024;

    /** Returns an upper bound for the encoded size in bytes. */
    default int size() {
        return 24;
    }

    /** A message with a payload, whose leading bytes travel ahead in {@link Part}s if it is large. */
    sealed interface Carrier extends CallMessage {
        Bytes payload();

        Carrier withPayload(Bytes payload);
    }

    /** States that the sender serves a name, or with a concurrency of 0 that it has stopped. */
    record Offer(CallName name, int concurrency) implements CallMessage {
        @Override
        public int size() {
            return 16 + SizeBounds.text(name.name());
        }
    }

    /**
     * Follows the sender's offers, or changes the mark of one of its enqueued jobs. Asks for {@link Synced}.
     *
     * @param job the serial of that job, or 0
     * @param isMarked whether the sender's own worker may be running the job from now on
     * @param copyOf 0, or the position of a Sync among those of its session. This is then a copy of it, which overtakes
     *     it in a segment without a number
     */
    record Sync(long job, boolean isMarked, long copyOf) implements CallMessage {
        public Sync() {
            this(0, false);
        }

        public Sync(long job, boolean isMarked) {
            this(job, isMarked, 0);
        }
    }

    /**
     * Confirms a {@link Sync}. No later call relies on an offer that was withdrawn before it.
     *
     * @param firstCopy 0, or in a segment without a number the first of the copies that are confirmed instead
     * @param lastCopy 0, or the last of those copies
     */
    record Synced(long firstCopy, long lastCopy) implements CallMessage {
        public Synced() {
            this(0, 0);
        }
    }

    /**
     * Asks whether segments were lost. Like its answer, it travels alone in a segment without a number.
     *
     * @param round how often the sender has retransmitted
     * @param sent the number of the last segment before the poll
     */
    record Poll(long round, long sent) implements CallMessage {}

    /** Answers a {@link Poll} that has arrived without all the segments before it. */
    record Resend(long round) implements CallMessage {}

    /** The next bytes of the payload of the following {@link Carrier}. */
    record Part(Bytes bytes) implements CallMessage {
        @Override
        public int size() {
            return 12 + bytes.length();
        }
    }

    /**
     * Asks the receiver to run its handler.
     *
     * @param id unique among the sender's calls, and the same for each attempt of a job
     * @param timeout in nanoseconds, or 0 for none: from the arrival of a request, or from the start of a job
     * @param demand the initial demand of a stream; 0 for a request with a single reply and for a job
     * @param attempt the attempt of a job, counted from 1; 0 for a request
     * @param payload the payload, with the headers attached
     */
    record Call(long id, CallName name, long timeout, int demand, int attempt, Bytes payload) implements Carrier {
        public boolean isStream() {
            return demand > 0;
        }

        @Override
        public Call withPayload(Bytes payload) {
            return new Call(
                    id,
                    name,
                    timeout,
                    demand,
                    attempt,
                    HeaderedBytes.of(payload, HeaderedBytes.headersOf(this.payload)));
        }

        @Override
        public int size() {
            return (payload instanceof HeaderedBytes ? 42 : 40)
                    + SizeBounds.text(name.name())
                    + HeaderedBytes.size(payload);
        }
    }

    /**
     * Answers a call.
     *
     * @param window for a job, how many jobs the worker accepts at a time; otherwise 0
     * @param payload the value, or the UTF-8 description of a failure
     */
    record Reply(long id, Status status, int window, Bytes payload) implements Carrier {
        @Override
        public Reply withPayload(Bytes payload) {
            return new Reply(id, status, window, payload);
        }

        @Override
        public int size() {
            return 24 + payload.length();
        }
    }

    /** The kind of a reply. All but {@link #VALUE} end the call. */
    enum Status {
        /** A value of a stream. */
        VALUE,
        /** The only value of a request. */
        LAST,
        /** The handler completed. */
        COMPLETED,
        /** The handler failed. */
        FAILED,
        /** The handler failed, and the job must not be retried. */
        FAILED_PERMANENTLY,
        /** The handler was cancelled at the timeout. */
        TIMED_OUT,
        /** The handler was cancelled by its member. */
        ABANDONED,
        /** No handler ran, for lack of capacity. For a job, a {@link Grant} follows when there is some. */
        BUSY,
        /** No handler ran, because the offer was withdrawn. */
        NOT_SERVED,
        /** No handler ran, because the codec failed on a job. */
        UNDECODABLE
    }

    /** Requests more replies of a stream, or with a demand of 0 cancels a request or stream. */
    record More(long id, int demand) implements CallMessage {}

    /** States that a request waits for capacity at its responder, or that it has started after all. */
    record Waiting(long id, boolean isWaiting) implements CallMessage {}

    /** Asks for a waiting request back. The responder replies {@link Status#BUSY} unless the request has started. */
    record Withdraw(long id) implements CallMessage {}

    /**
     * Reserves capacity for a sender that was refused. It answers with at most that many jobs and a {@link GrantEnd}. For
     * a service, it only states the spare capacity.
     */
    record Grant(CallName name, int jobs) implements CallMessage {
        @Override
        public int size() {
            return 16 + SizeBounds.text(name.name());
        }
    }

    /** Releases what is left of a {@link Grant}, and asks for another one if the sender has more jobs or waiting requests. */
    record GrantEnd(CallName name, boolean hasMore) implements CallMessage {
        @Override
        public int size() {
            return 16 + SizeBounds.text(name.name());
        }
    }
}
