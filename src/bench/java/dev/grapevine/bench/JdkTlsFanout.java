package dev.grapevine.bench;

import dev.grapevine.tls.Tls;

/** Grapevine with TLS by the JDK. */
final class JdkTlsFanout extends GrapevineFanout {

    JdkTlsFanout(Placement placement, Board board) {
        super(placement, board, topic -> topic, byTheJdk());
    }

    /** Netty reads the property when it first needs TLS. */
    private static Tls byTheJdk() {
        System.setProperty("io.netty.handler.ssl.noOpenSsl", "true");
        return BenchTls.tls();
    }
}
