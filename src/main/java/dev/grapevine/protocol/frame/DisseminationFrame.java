package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.membership.Origin;
import java.util.List;

/**
 * The frames of topics. A stream is the sequence of messages, numbered from 1, that one origin publishes to one topic
 * with one priority.
 *
 * @hidden
 */
public sealed interface DisseminationFrame extends Frame {

    /** The maximum length of a {@linkplain StreamName stream name} or store name, in characters. */
    int MAX_NAME_LENGTH = 129;

    /** The maximum number of streams per digest. */
    int MAX_STREAMS = 1024;

    /** The maximum number of payloads per run of messages. */
    int MAX_PAYLOADS = 4096;

    /**
     * The maximum size of a run of messages. With its framing, a run then fills one batch of the default size, which
     * keeps batches small and scheduling fair.
     */
    int RUN_BYTES = 60 << 10;

    /** The maximum size of a chunk in bytes. A message above this size is a large message. */
    int MAX_CHUNK_BYTES = 48 << 10;

    /** The heap overhead of a retained message: the object, its list slot and the array header. */
    int MESSAGE_OVERHEAD = 64;

    /** A frame that is pushed along the broadcast trees: messages, or the announcement of a large message. */
    sealed interface Pushed extends DisseminationFrame {
        /** Returns the publisher. */
        Origin origin();

        /** Returns the {@linkplain StreamName stream name}. */
        String topic();

        /** Returns the sequence number of the first message, from 1. */
        long first();

        /** Returns the sequence number of the last message. */
        long last();

        /**
         * Returns the path metrics from the publisher to the sender, or {@link PathMetrics#NONE} if the sender is the
         * publisher.
         */
        PathMetrics way();

        /**
         * Returns this frame with the given path metrics, for forwarding.
         *
         * @param longer the metrics of the path so far
         * @return this instance if it already has these metrics, otherwise a copy
         */
        Pushed withWay(PathMetrics longer);
    }

    /**
     * A run of consecutive messages of one stream.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param first the sequence number of the first payload, from 1
     * @param payloads one or more consecutive messages
     * @param way the path metrics from the publisher to the sender
     */
    record Publications(Origin origin, String topic, long first, List<Bytes> payloads, PathMetrics way)
            implements Pushed {
        /** Creates a run as its publisher sends it. */
        public Publications(Origin origin, String topic, long first, List<Bytes> payloads) {
            this(origin, topic, first, payloads, PathMetrics.NONE);
        }

        @Override
        public long last() {
            return first + payloads.size() - 1;
        }

        @Override
        public Publications withWay(PathMetrics longer) {
            return longer.equals(way) ? this : new Publications(origin, topic, first, payloads, longer);
        }

        @Override
        public int size() {
            int size = 54 + SizeBounds.text(topic);
            boolean hasHeaders = false;
            for (Bytes payload : payloads) {
                size += HeaderedBytes.size(payload) + 5;
                hasHeaders |= payload instanceof HeaderedBytes;
            }
            return hasHeaders ? size + 3 + 2 * payloads.size() : size;
        }
    }

    /**
     * A digest of the sender's position in some streams, from which the receiver detects missing messages.
     *
     * @param streams at most {@value #MAX_STREAMS} streams
     * @param uptimeMillis how long the sender has been running, if it has just joined; otherwise 0
     */
    record StreamDigest(List<StreamState> streams, long uptimeMillis) implements DisseminationFrame {

        /** The final digest, which has no streams: the sender is stopping and has sent everything. */
        public static final StreamDigest LAST = new StreamDigest(List.of());

        /** Creates a digest without an uptime. */
        public StreamDigest(List<StreamState> streams) {
            this(streams, 0);
        }

        @Override
        public int size() {
            int size = 16;
            for (StreamState stream : streams) {
                size += 79 + SizeBounds.text(stream.topic());
            }
            return size;
        }
    }

    /**
     * The sender's position in one stream.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param start the sequence number at which the stream starts for the receiver: the first one published after the
     *     two members met
     * @param retained the oldest sequence number that the sender can retransmit; {@code last + 1} if none
     * @param last the newest sequence number that the sender has published, or has received and settled; 0 if none
     * @param begin the sequence number at which the stream starts for the sender, which is 1 for the publisher. A
     *     receiver that is still in full-mesh mode uses this value
     * @param way the path metrics from the publisher to the sender
     */
    record StreamState(Origin origin, String topic, long start, long retained, long last, long begin, PathMetrics way) {
        /** Creates the state that a publisher reports for its own stream. */
        public StreamState(Origin origin, String topic, long start, long retained, long last) {
            this(origin, topic, start, retained, last, 1, PathMetrics.NONE);
        }
    }

    /**
     * Requests the receiver's position in a stream, which is answered by a {@link StreamDigest} or an {@link
     * UnknownStream}.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     */
    record StreamQuery(Origin origin, String topic) implements DisseminationFrame {
        @Override
        public int size() {
            return 48 + SizeBounds.text(topic);
        }
    }

    /**
     * Answers a {@link StreamQuery} for a stream of which the sender has nothing. A digest would state a start.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     */
    record UnknownStream(Origin origin, String topic) implements DisseminationFrame {
        @Override
        public int size() {
            return 48 + SizeBounds.text(topic);
        }
    }

    /**
     * Requests the retransmission of a range of messages.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param from the first missing sequence number
     * @param to the last missing sequence number, inclusive
     */
    record Pull(Origin origin, String topic, long from, long to) implements DisseminationFrame {
        @Override
        public int size() {
            return 64 + SizeBounds.text(topic);
        }
    }

    /**
     * Indicates that a range of messages is no longer retained.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param from the first sequence number
     * @param to the last sequence number, inclusive
     */
    record Unavailable(Origin origin, String topic, long from, long to) implements DisseminationFrame {
        @Override
        public int size() {
            return 64 + SizeBounds.text(topic);
        }
    }

    /**
     * Plumtree's GRAFT: switches this link to eager push for an origin's messages.
     *
     * @param origin the root of the tree
     */
    record Graft(Origin origin) implements DisseminationFrame {
        @Override
        public int size() {
            return 40;
        }
    }

    /**
     * Plumtree's PRUNE: switches this link to lazy push for an origin's messages, so that it carries only their
     * digests.
     *
     * @param origin the root of the tree
     */
    record Prune(Origin origin) implements DisseminationFrame {
        @Override
        public int size() {
            return 40;
        }
    }

    /**
     * Announces a message that is too large for eager push, like IHAVE in Plumtree and Gossipsub. A receiver that lacks
     * the message requests its {@linkplain Chunk chunks}.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param sequence the sequence number, from 1
     * @param length the message size in bytes, above {@value #MAX_CHUNK_BYTES}
     * @param way the path metrics from the publisher to the sender
     * @param headers the encoded headers of the message, which are not part of its chunks
     */
    record Announcement(Origin origin, String topic, long sequence, int length, PathMetrics way, Bytes headers)
            implements Pushed {

        /** Announces a message without headers. */
        public Announcement(Origin origin, String topic, long sequence, int length, PathMetrics way) {
            this(origin, topic, sequence, length, way, Bytes.EMPTY);
        }

        @Override
        public long first() {
            return sequence;
        }

        @Override
        public long last() {
            return sequence;
        }

        @Override
        public Announcement withWay(PathMetrics longer) {
            return longer.equals(way) ? this : new Announcement(origin, topic, sequence, length, longer, headers);
        }

        @Override
        public int size() {
            return 64 + SizeBounds.text(topic) + (headers.length() == 0 ? 0 : headers.length() + 2);
        }
    }

    /**
     * Requests a chunk of a large message (IWANT).
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param sequence the sequence number of the message
     * @param offset the offset of the chunk
     * @param length the length of the chunk, at most {@value #MAX_CHUNK_BYTES}
     */
    record ChunkRequest(Origin origin, String topic, long sequence, int offset, int length)
            implements DisseminationFrame {
        @Override
        public int size() {
            return 64 + SizeBounds.text(topic);
        }
    }

    /**
     * A chunk of a large message.
     *
     * @param origin the publisher
     * @param topic the {@linkplain StreamName stream name}
     * @param sequence the sequence number of the message
     * @param offset the offset of the chunk
     * @param bytes the content, at least one byte
     */
    record Chunk(Origin origin, String topic, long sequence, int offset, Bytes bytes) implements DisseminationFrame {
        @Override
        public int size() {
            return 64 + SizeBounds.text(topic) + bytes.length();
        }
    }

    /**
     * Limits how far the receiver's own stream may run ahead of the sender. Replaces the previous credit, so it can be
     * repeated.
     *
     * @param topic the stream's {@linkplain StreamName name}
     * @param received the last sequence that the sender has received or given up; 0 if none
     * @param demand how much may be published beyond it
     */
    record Credit(String topic, long received, Demand demand) implements DisseminationFrame {
        @Override
        public int size() {
            return 40 + SizeBounds.text(topic);
        }
    }

    /**
     * Asks for the current {@link Credit}, as TCP's zero-window probe does.
     *
     * @param topic the {@linkplain StreamName name} of the sender's stream
     */
    record CreditRequest(String topic) implements DisseminationFrame {
        @Override
        public int size() {
            return 8 + SizeBounds.text(topic);
        }
    }

    /**
     * Mutes or resumes one of the receiver's own streams for the sender.
     *
     * @param topic the stream's {@linkplain StreamName name}
     * @param number increases with each mute and each resume of the sender
     * @param since for {@link Kind#RESUME}, the time on the receiver's clock from which messages are wanted
     */
    record Interest(String topic, Kind kind, long number, long since) implements DisseminationFrame {

        /** The steps, in their order. */
        public enum Kind {
            /** Stops payloads and digests. */
            MUTE,
            /** Starts a resume, and asks for a {@link StreamClock}. */
            QUERY,
            /** Restarts payloads and digests, and asks for {@link Resumed}. */
            RESUME,
            /** The sender has fetched the messages that it was not sent. */
            CAUGHT_UP
        }

        @Override
        public int size() {
            return 24 + SizeBounds.text(topic);
        }
    }

    /**
     * A reading of the publisher's monotonic clock. If it was not requested, the stream has been evicted as idle.
     *
     * @param topic the {@linkplain StreamName name} of the sender's stream
     */
    record StreamClock(String topic, long nanos) implements DisseminationFrame {

        @Override
        public int size() {
            return 16 + SizeBounds.text(topic);
        }
    }

    /**
     * Answers {@link Interest.Kind#RESUME}. Messages after {@code last} are pushed again.
     *
     * @param topic the {@linkplain StreamName name} of the sender's stream
     * @param number the number of the request
     * @param start the first sequence that was published since the requested time, or 0 if it is evicted
     */
    record Resumed(String topic, long number, long start, long last) implements DisseminationFrame {

        @Override
        public int size() {
            return 36 + SizeBounds.text(topic);
        }
    }

    /**
     * Asks a publisher for its {@link History}.
     *
     * @param number identifies the request
     * @param topic the {@linkplain StreamName name} of a topic or pattern; that of one stream if {@code from} is set
     * @param page 0, or the {@link History#nextPage()} of the previous answer
     * @param from 0, or the sequence from which the publication times of one stream are wanted
     */
    record HistoryQuery(long number, String topic, long page, long from) implements DisseminationFrame {

        @Override
        public int size() {
            return 36 + SizeBounds.text(topic);
        }
    }

    /**
     * What a publisher retains of its active, idle and forgotten streams, and when it published that.
     *
     * @param number the number of the request
     * @param nanos a reading of the publisher's monotonic clock
     * @param streams at most {@value #MAX_STREAMS} streams; none if it has never published to the topic
     * @param nextPage where the streams of a pattern continue, or 0 if these are the last
     */
    record History(long number, long nanos, List<StreamHistory> streams, long nextPage) implements DisseminationFrame {

        @Override
        public int size() {
            return 44 + streams.stream().mapToInt(StreamHistory::size).sum();
        }
    }

    /**
     * The history of one stream.
     *
     * @param topic the {@linkplain StreamName stream name}
     * @param retained the oldest retained sequence; {@code last + 1} if none
     * @param last the newest sequence, or an upper bound of it if the publisher has forgotten the stream
     * @param times the publication times of the first retained messages that were asked for, in ascending order
     */
    record StreamHistory(String topic, long retained, long last, List<TimeMark> times) {

        /** The maximum number of times per stream. */
        public static final int MAX_TIMES = 128;

        /** Returns an upper bound of the encoded size. */
        public int size() {
            return 28 + SizeBounds.text(topic) + 18 * times.size();
        }
    }

    /**
     * The publication time of the messages after those of the previous mark.
     *
     * @param last the sequence of the last of them
     * @param ageMicros how long before {@link History#nanos()} they were published
     */
    record TimeMark(long last, long ageMicros) {}
}
