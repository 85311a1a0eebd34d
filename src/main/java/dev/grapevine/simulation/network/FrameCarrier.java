package dev.grapevine.simulation.network;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.wire.FrameCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.List;

/** Converts the frames that one node sends into the frames that its peer receives. */
@FunctionalInterface
public interface FrameCarrier {

    /** Passes the immutable frames by reference, for speed. */
    FrameCarrier BY_REFERENCE = frames -> frames;

    List<Frame> carry(List<Frame> frames);

    /** Returns a carrier that encodes and decodes the wire format, as a real link does. */
    static FrameCarrier encoding() {
        FrameCodec codec = new FrameCodec();
        return frames -> {
            ByteBuf buffer = codec.encode(frames, UnpooledByteBufAllocator.DEFAULT);
            try {
                return codec.decode(buffer).frames();
            } finally {
                buffer.release();
            }
        };
    }
}
