package dev.grapevine.bench;

import dev.grapevine.tls.Tls;
import org.jspecify.annotations.NullMarked;

/** Grapevine with a secret. */
@NullMarked
final class SecretFanout extends GrapevineFanout {

    SecretFanout(Placement placement, Board board) {
        super(placement, board, topic -> topic, Tls.secret("bench", "the secret of a benchmark on loopback"));
    }
}
