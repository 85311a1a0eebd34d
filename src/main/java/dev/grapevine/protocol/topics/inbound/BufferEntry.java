package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.bytes.Bytes;
import java.util.List;

/** An entry of the {@link ReorderBuffer}: a run that arrived early, or a large message that is being fetched. */
sealed interface BufferEntry permits BufferEntry.Run, Transfer {

    /** Returns the number of messages. */
    int count();

    /** Returns whether the entry has arrived completely. */
    boolean isWhole();

    /** Returns the messages, once the entry is complete. */
    List<Bytes> payloads();

    /**
     * Received messages.
     *
     * @param payloads one or more consecutive messages
     */
    record Run(List<Bytes> payloads) implements BufferEntry {
        @Override
        public int count() {
            return payloads.size();
        }

        @Override
        public boolean isWhole() {
            return true;
        }
    }
}
