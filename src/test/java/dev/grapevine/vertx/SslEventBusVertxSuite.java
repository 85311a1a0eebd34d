package dev.grapevine.vertx;

import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.test.tls.Cert;
import io.vertx.test.tls.Trust;
import io.vertx.tests.eventbus.ClusteredEventBusWithSSLTest;
import org.junit.BeforeClass;

/** Vert.x's own suite, unchanged, with Grapevine as its cluster manager. */
public class SslEventBusVertxSuite extends ClusteredEventBusWithSSLTest {

    private final SuiteCluster cluster = new SuiteCluster();

    /**
     * Vert.x initializes TLS within the 10 s of its first handshake, and reports a failed connection as a missing reply.
     * That takes longer on a busy machine, mostly because Netty loads the tests' signed Bouncy Castle jars.
     */
    @BeforeClass
    public static void initializeTls() {
        Vertx vertx = Vertx.vertx();
        try {
            NetServerOptions server = new NetServerOptions()
                    .setSsl(true)
                    .setKeyCertOptions(Cert.SERVER_JKS.get())
                    .setSslHandshakeTimeout(300);
            NetClientOptions client = new NetClientOptions()
                    .setSsl(true)
                    .setTrustOptions(Trust.SERVER_JKS.get())
                    .setHostnameVerificationAlgorithm("")
                    .setSslHandshakeTimeout(300);
            int port = vertx.createNetServer(server)
                    .connectHandler(socket -> {})
                    .listen(0, "127.0.0.1")
                    .await()
                    .actualPort();
            NetClient dialler = vertx.createNetClient(client);
            dialler.connect(port, "127.0.0.1").await();
            dialler.close().await();
        } finally {
            vertx.close().await();
        }
    }

    @Override
    protected ClusterManager getClusterManager() {
        return cluster.newManager();
    }
}
