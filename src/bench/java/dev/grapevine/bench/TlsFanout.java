package dev.grapevine.bench;

/** Grapevine with TLS, by netty-tcnative if that is there. */
final class TlsFanout extends GrapevineFanout {

    TlsFanout(Placement placement, Board board) {
        super(placement, board, topic -> topic, BenchTls.tls());
    }
}
