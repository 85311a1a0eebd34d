package dev.grapevine.bench;

import dev.grapevine.bytes.Bytes;
import reactor.core.publisher.Flux;

/** Grapevine with a call for each message of a burst, 8,192 of them under way at a time. */
final class CallsFanout extends GrapevineFanout {

    private static final int UNDER_WAY = 8192;

    CallsFanout(Placement placement, Board board) {
        super(placement, board);
    }

    @Override
    public void burst(byte[] message, int count) {
        Bytes payload = Bytes.wrap(message);
        Flux.range(0, count).flatMap(i -> topic().publish(payload), UNDER_WAY).blockLast(PATIENCE);
    }
}
