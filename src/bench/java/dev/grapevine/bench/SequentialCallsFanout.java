package dev.grapevine.bench;

import dev.grapevine.bytes.Bytes;
import reactor.core.publisher.Flux;

/** Grapevine with a call for each message of a burst, one at a time. */
final class SequentialCallsFanout extends GrapevineFanout {

    SequentialCallsFanout(Placement placement, Board board) {
        super(placement, board);
    }

    @Override
    public void burst(byte[] message, int count) {
        Bytes payload = Bytes.wrap(message);
        Flux.range(0, count).concatMap(i -> topic().publish(payload)).blockLast(PATIENCE);
    }
}
