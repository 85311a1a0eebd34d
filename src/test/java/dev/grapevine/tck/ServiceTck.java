package dev.grapevine.tck;

import dev.grapevine.codec.Codecs;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestService;
import dev.grapevine.test.LoopbackCluster;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import org.testng.annotations.AfterClass;
import org.testng.annotations.BeforeClass;
import reactor.core.Disposable;
import reactor.core.Disposables;

/** The rules for the replies of a service. All tests of a class share one cluster. */
abstract class ServiceTck<T> extends StreamTck<T> {

    private final int members;
    private final Disposable.Composite responders = Disposables.composite();
    private LoopbackCluster cluster;

    ServiceTck(int members) {
        this.members = members;
    }

    abstract void registerResponders();

    @BeforeClass
    public void start() {
        cluster = LoopbackCluster.start(members);
        registerResponders();
    }

    /** The kit leaves streams open, which a graceful stop would wait for. */
    @AfterClass
    public void stop() {
        responders.dispose();
        cluster.close();
    }

    final void serve(int node, String name, Function<Request<String>, Publisher<String>> handler) {
        responders.add(service(node, name).serve(handler).block(NodeTck.PATIENCE));
    }

    final RequestService<String, String> service(int node, String name) {
        return cluster.node(node).service(name, Codecs.utf8(), Codecs.utf8());
    }
}
