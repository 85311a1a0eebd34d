package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects stream states for one peer into digest frames of bounded size. A digest uses the same lane as the messages
 * that it advertises; if it overtook them, they would be considered lost.
 */
public final class DigestBatch {

    private final Origin to;
    private final long uptimeMillis;
    private final Effects out;
    private final Part critical = new Part(Lane.CRITICAL);
    private final Part normal = new Part(Lane.DATA);
    private long sent;

    public DigestBatch(Origin to, Effects out) {
        this(to, 0, out);
    }

    public DigestBatch(Origin to, long uptimeMillis, Effects out) {
        this.uptimeMillis = uptimeMillis;
        this.to = to;
        this.out = out;
    }

    /** Returns the approximate encoded size of one stream's state. */
    public static int bytes(String topic) {
        return 79 + topic.length();
    }

    public void add(Lane lane, StreamState state) {
        (lane == Lane.CRITICAL ? critical : normal).add(state);
    }

    /** Sends the remaining states, and returns the total number of bytes sent. */
    public long end() {
        critical.end();
        normal.end();
        return sent;
    }

    /** The pending states of one lane. */
    private final class Part {
        private final Lane lane;
        private final List<StreamState> states = new ArrayList<>();
        private int bytes;

        Part(Lane lane) {
            this.lane = lane;
        }

        void add(StreamState state) {
            if (states.size() == DisseminationFrame.MAX_STREAMS || bytes > Limits.DIGEST_BYTES) {
                end();
            }
            states.add(state);
            bytes += bytes(state.topic());
        }

        void end() {
            if (!states.isEmpty()) {
                StreamDigest digest = new StreamDigest(List.copyOf(states), uptimeMillis);
                out.add(new Effect.Send(to, lane, digest));
                sent += digest.size();
                states.clear();
                bytes = 0;
            }
        }
    }
}
