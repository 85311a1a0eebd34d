package dev.grapevine.bench;

import dev.grapevine.topic.SubscriberOptions;
import org.jspecify.annotations.NullMarked;

/** Grapevine with subscribers that apply end-to-end backpressure. */
@NullMarked
final class BackpressureFanout extends GrapevineFanout {

    BackpressureFanout(Placement placement, Board board) {
        super(placement, board, topic -> topic.with(SubscriberOptions.defaults().withBackpressure(PATIENCE)));
    }
}
