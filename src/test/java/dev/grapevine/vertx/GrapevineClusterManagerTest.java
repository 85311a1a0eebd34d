package dev.grapevine.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.lease.Lease;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.VertxServiceProvider;
import io.vertx.core.spi.cluster.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("real-time")
class GrapevineClusterManagerTest {

    private final SuiteCluster cluster = new SuiteCluster();
    private final List<Vertx> started = new ArrayList<>();
    private final List<Grapevine> sharedNodes = new ArrayList<>();

    @AfterEach
    void close() {
        started.forEach(vertx -> await(vertx.close()));
        sharedNodes.forEach(node -> node.stop().block(Await.PATIENCE));
    }

    @Test
    void aConsumerRepliesToAnotherNodeUntilItsVertxCloses() {
        GrapevineClusterManager manager = cluster.newManager();
        VertxOptions options = new VertxOptions();
        options.getEventBusOptions().setClusterNodeMetadata(JsonObject.of("role", "prices"));
        Vertx server = start(manager, options);
        GrapevineClusterManager other = cluster.newManager();
        Vertx client = start(other);

        await(echo(server));

        assertThat(ask(client)).isEqualTo("ping");
        NodeInfo info = await(Future.future(promise -> other.getNodeInfo(manager.getNodeId(), promise)));
        assertThat(info).isEqualTo(manager.getNodeInfo());
        assertThat(info.host()).isEqualTo("127.0.0.1");
        assertThat(info.metadata()).isEqualTo(JsonObject.of("role", "prices"));
        await(server.close());
        assertThat(manager.grapevine().currentState()).isEqualTo(JoinState.STOPPED);
        assertThat(other.getNodes()).containsExactly(other.getNodeId());
        assertThatThrownBy(() -> ask(client)).isInstanceOf(ReplyException.class).hasMessageContaining("No handlers");
    }

    @Test
    @Tag("ci")
    void aSharedNodeOutlivesItsVertxAndServesOneAtATime() {
        Vertx client = start(cluster.newManager());
        Grapevine node = sharedNode();
        Vertx first = start(new GrapevineClusterManager(node));
        await(echo(first));

        assertThatThrownBy(() -> start(new GrapevineClusterManager(node)))
                .hasMessageContaining("serves another Vertx instance");
        assertThat(ask(client)).isEqualTo("ping");
        await(first.close());

        assertThat(node.currentState()).isEqualTo(JoinState.JOINED);
        assertThatThrownBy(() -> ask(client)).hasMessageContaining("No handlers");
        await(echo(start(new GrapevineClusterManager(node))));
        assertThat(ask(client)).isEqualTo("ping");
    }

    @Test
    void vertxClosesCleanlyAfterItsSharedNodeHasStopped() {
        Grapevine node = sharedNode();
        GrapevineClusterManager manager = new GrapevineClusterManager(node);
        Vertx vertx = start(manager);
        var consumer = vertx.eventBus().consumer("a", message -> {});
        await(consumer.completion());

        node.stop().block(Await.PATIENCE);

        assertThat(manager.isActive()).isFalse();
        assertThatThrownBy(() -> await(echo(vertx))).hasMessageContaining("not in the cluster");
        await(consumer.unregister());
        await(Future.future(manager::leave));
    }

    @Test
    @Tag("ci")
    void anEventBusBeyondLoopbackWithoutTlsCausesAWarning() {
        String logger = GrapevineClusterManager.class.getName();
        VertxOptions open = new VertxOptions();
        open.getEventBusOptions().setHost("::ffff:127.0.0.1"); // on loopback, but not in a spelling that counts as such
        X509Bundle certificate = Certificates.authority("bus");
        VertxOptions secured = new VertxOptions(open);
        secured.getEventBusOptions()
                .setSsl(true)
                .setKeyCertOptions(new PemKeyCertOptions()
                        .setKeyValue(Buffer.buffer(certificate.getPrivateKeyPEM()))
                        .setCertValue(Buffer.buffer(certificate.getCertificatePEM())));

        assertThat(LogLines.of(logger, () -> start(cluster.newManager(), open)))
                .singleElement()
                .asString()
                .contains("event bus listens on ::ffff:127.0.0.1 without TLS");
        assertThat(LogLines.of(logger, () -> start(cluster.newManager(), secured)))
                .isEmpty();
        assertThat(LogLines.of(logger, () -> start(cluster.newManager()))).isEmpty();
    }

    @Test
    void nodesThatCloseTogetherLogNoWarning() {
        for (int i = 0; i < 3; i++) {
            await(echo(start(cluster.newManager())));
        }
        AsyncMap<String, String> emptied = await(started.get(0).sharedData().getAsyncMap("m"));
        await(emptied.put("k", "v").compose(none -> emptied.remove("k")));
        Logger nodeLog = (Logger) LoggerFactory.getLogger("dev.grapevine.runtime.node.NodeLog");
        Level level = nodeLog.getLevel();
        nodeLog.setLevel(Level.WARN);

        try {
            assertThat(LogLines.of(
                            "ROOT",
                            () -> await(Future.all(
                                    started.stream().map(Vertx::close).toList()))))
                    .isEmpty();
        } finally {
            nodeLog.setLevel(level);
        }
    }

    @Test
    void theJarOnTheClassPathChoosesNoClusterManager() {
        assertThat(ServiceLoader.load(VertxServiceProvider.class).stream())
                .noneMatch(provider -> provider.type().getName().startsWith("dev.grapevine"));
    }

    @Test
    void locksCountersAndHighAvailabilityAreRefused() {
        Vertx vertx = start(cluster.newManager());
        GrapevineClusterManager manager = cluster.newManager();

        assertThatThrownBy(() -> await(vertx.sharedData().getLock("a")))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("lock 'a'");
        assertThatThrownBy(() -> await(vertx.sharedData().getCounter("a")))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("counter 'a'");
        assertThatThrownBy(() -> start(manager, new VertxOptions().setHAEnabled(true)))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("setHAEnabled");
        assertThat(manager.grapevine().currentState()).isEqualTo(JoinState.STOPPED);
    }

    @Test
    void anEnabledLockHasARisingTokenAndIsReleasedWhenVertxCloses() {
        Vertx first = start(cluster.newManager().enableLocks(Replicas.all()));
        Vertx second = start(cluster.newManager().enableLocks(Replicas.all()));
        Lease held = (Lease) await(first.sharedData().getLock("a"));

        assertThatThrownBy(() -> await(second.sharedData().getLockWithTimeout("a", 0)))
                .hasMessage("Timed out waiting to get lock a");
        await(first.close());

        assertThat(((Lease) await(second.sharedData().getLockWithTimeout("a", 0))).token())
                .isGreaterThan(held.token());
        assertThat(held.isValid()).isFalse();
    }

    @Test
    void aLockIsFreeAsSoonAsItsReleaseHasReturned() {
        Vertx vertx = start(cluster.newManager().enableLocks(Replicas.all()));
        Future<Lock> lock = vertx.sharedData().getLockWithTimeout("a", 0);

        for (int i = 0; i < 500; i++) {
            lock = lock.compose(held -> {
                held.release();
                return vertx.sharedData().getLockWithTimeout("a", 0);
            });
        }

        assertThat(((Lease) await(lock)).isValid()).isTrue();
    }

    @Test
    void aPortThatIsTakenFailsTheStartAndIsNamed() {
        GrapevineClusterManager first = cluster.newManager();
        start(first);
        String taken = first.grapevine().self().address().toString();
        GrapevineClusterManager second =
                new GrapevineClusterManager(cluster.builder().bind(taken));

        assertThatThrownBy(() -> start(second)).hasMessageContaining(taken);
        assertThat(second.grapevine().currentState()).isEqualTo(JoinState.STOPPED);
    }

    @Test
    void behindNatVertxIsToldToBindAnyAddressAndToAdvertiseThePublicOne() {
        // Nothing is bound to either address, and without peers nothing is dialled.
        GrapevineClusterManager manager = new GrapevineClusterManager(
                cluster.builder().advertise("192.0.2.1").trustedNetwork(true));
        started.add(Vertx.vertx());
        sharedNodes.add(manager.grapevine());
        manager.init(started.get(0));

        await(Future.future(manager::join));

        assertThat(manager.clusterHost()).isEqualTo("0.0.0.0");
        assertThat(manager.clusterPublicHost()).isEqualTo("192.0.2.1");
    }

    @Test
    @Tag("ci")
    void callsCompleteOnTheCallersContext() {
        GrapevineClusterManager manager = cluster.newManager();
        Vertx vertx = start(manager);
        AsyncMap<String, String> map = await(vertx.sharedData().getAsyncMap("m"));
        Context context = vertx.getOrCreateContext();
        List<Supplier<Future<?>>> calls = List.of(
                () -> map.put("k", "v"),
                () -> map.put("k", "v", -1),
                () -> map.get("k"),
                map::entries,
                map::clear,
                () -> Future.<NodeInfo>future(promise -> manager.getNodeInfo("unknown", promise)),
                () -> Future.<Void>future(promise -> manager.setNodeInfo(manager.getNodeInfo(), promise)));

        for (Supplier<Future<?>> call : calls) {
            Promise<Context> completedOn = Promise.promise();
            context.runOnContext(
                    unused -> call.get().onComplete(result -> completedOn.complete(Vertx.currentContext())));
            assertThat(await(completedOn.future())).isSameAs(context);
        }
    }

    @Test
    void oneOfTheConcurrentConditionalWritesOfANodeWinsAndTheirLimitIsLoggedOnce() {
        AsyncMap<String, Integer> map =
                await(start(cluster.newManager()).sharedData().getAsyncMap("m"));
        List<Future<Integer>> results = new ArrayList<>();

        List<String> lines = LogLines.of(MapWriter.class.getName(), () -> {
            IntStream.range(0, 10_000).forEach(i -> results.add(map.putIfAbsent("k", i)));
            await(Future.all(results));
        });

        assertThat(results.stream().map(Future::result).filter(Objects::nonNull))
                .hasSize(9_999)
                .containsOnly(0);
        assertThat(lines).singleElement().asString().contains("atomic on this node only");
    }

    private Grapevine sharedNode() {
        Grapevine node = cluster.builder().build();
        sharedNodes.add(node);
        return node;
    }

    private Vertx start(GrapevineClusterManager manager) {
        return start(manager, new VertxOptions());
    }

    private Vertx start(GrapevineClusterManager manager, VertxOptions options) {
        Vertx vertx =
                await(Vertx.builder().with(options).withClusterManager(manager).buildClustered());
        started.add(vertx);
        return vertx;
    }

    private static Future<Void> echo(Vertx vertx) {
        return vertx.eventBus()
                .consumer("echo", message -> message.reply(message.body()))
                .completion();
    }

    private static Object ask(Vertx vertx) {
        return await(vertx.eventBus().request("echo", "ping")).body();
    }

    private static <T> T await(Future<T> future) {
        try {
            return future.await(Await.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException timeout) {
            throw new AssertionError(timeout);
        }
    }
}
