package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;

/** Grapevine beside 1,000 idle maps with one entry each. */
@NullMarked
final class ManyMapsFanout extends GrapevineFanout {
    ManyMapsFanout(Placement placement, Board board) {
        super(placement, board);
        if (placement.publishesHere()) {
            Grapevine node = firstNode();
            Flux.range(0, 1_000)
                    .concatMap(i -> node.map("idle" + i, Codecs.utf8()).put("k", "v"))
                    .blockLast(PATIENCE);
        }
    }
}
