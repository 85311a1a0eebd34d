package dev.grapevine.bench;

import dev.grapevine.bytes.Bytes;
import reactor.core.publisher.Flux;

/** Grapevine with a call for each message of a burst, at the default concurrency of {@code flatMap}. */
final class CallsFanout extends GrapevineFanout {

    CallsFanout(Placement placement, Board board) {
        super(placement, board);
    }

    @Override
    public void burst(byte[] message, int count) {
        Bytes payload = Bytes.wrap(message);
        Flux.range(0, count).flatMap(i -> topic().publish(payload)).blockLast(PATIENCE);
    }
}
