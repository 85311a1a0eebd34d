package dev.grapevine.wire;

import dev.grapevine.protocol.frame.Frame;
import java.util.List;

/**
 * The decoded content of a wire frame.
 *
 * @param frames the frames in order, unmodifiable
 * @param skipped the number of frames and rumors that were skipped because this version does not know their type
 * @hidden
 */
public record Decoded(List<Frame> frames, int skipped) {}
