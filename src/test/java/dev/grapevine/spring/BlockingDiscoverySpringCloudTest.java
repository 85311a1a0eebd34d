package dev.grapevine.spring;

import static dev.grapevine.spring.RealNodeTest.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.support.DaemonPools;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.context.ConfigurableApplicationContext;
import reactor.core.Disposable;
import reactor.core.scheduler.NonBlocking;

/** Service seeds from a registry that has only a blocking client. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
class BlockingDiscoverySpringCloudTest {

    private final Grapevine seed =
            Grapevine.builder("orders").bind("127.0.0.1:0").build();
    private final BlockingQueue<Thread> callers = new LinkedBlockingQueue<>();
    private final CompletableFuture<List<ServiceInstance>> response = new CompletableFuture<>();

    @BeforeEach
    void startTheSeed() {
        seed.start().block(SOON);
    }

    @AfterEach
    void stopTheSeed() {
        response.complete(List.of());
        seed.stop().block(SOON);
    }

    @ParameterizedTest(name = "with a reactive composite: {0}")
    @ValueSource(booleans = {false, true})
    void aServiceIsLookedUpOffTheEventLoop(boolean reactive) {
        try (ConfigurableApplicationContext context =
                run(service -> theSeed(), "spring.cloud.discovery.reactive.enabled=" + reactive)) {
            assertThat(context.containsBean("reactiveCompositeDiscoveryClient")).isEqualTo(reactive);
            awaitSeed(context);
            assertThat(callers).isNotEmpty().noneMatch(NonBlocking.class::isInstance);
        }
    }

    @Test
    @Tag("full")
    void theBlockingClientIsNotCalledIfTheReactiveOneKnowsTheService() {
        String instance = "spring.cloud.discovery.client.simple.instances.shop[0].";
        try (ConfigurableApplicationContext context = run(
                service -> theSeed(),
                instance + "uri=http://127.0.0.1:8080",
                instance + "metadata.grapevine-port=" + seed.self().address().port())) {
            awaitSeed(context);
            assertThat(callers).isEmpty();
        }
    }

    @Test
    @Tag("full")
    void aFailedLookupIsLoggedAndRetried(CapturedOutput output) {
        AtomicBoolean down = new AtomicBoolean(true);
        try (ConfigurableApplicationContext context = run(service -> {
            if (down.getAndSet(false)) {
                throw new IllegalStateException("registry down");
            }
            return theSeed();
        })) {
            awaitSeed(context);
            assertThat(output).containsOnlyOnce("registry down");
        }
    }

    @Test
    @Tag("full")
    void aHangingLookupDelaysNeitherShutdownNorJvmExit() throws InterruptedException {
        Thread caller;
        try (ConfigurableApplicationContext context = run(
                service -> response.join(),
                "grapevine.maps.ready-grace-period=100ms",
                "grapevine.maps.ready-timeout=1s")) {
            caller = callers.take();
            assertThat(context.isRunning()).isTrue();
        }
        assertThat(caller.isAlive()).isTrue();
        assertThat(caller.isDaemon()).isTrue();

        response.complete(List.of());
        caller.join();
    }

    @Test
    void lookupsBehindOneThatIgnoresInterruptsGetNoThreadAndAreDroppedOnCancel() throws InterruptedException {
        List<String> requested = new CopyOnWriteArrayList<>();
        BlockingDiscoveryAdapter adapter = new BlockingDiscoveryAdapter(new DaemonPools(), client(service -> {
            requested.add(service);
            return response.join();
        }));
        Disposable hanging = adapter.getInstances("hanging").subscribe();
        Thread caller = callers.take();
        hanging.dispose();
        for (int i = 0; i < 100; i++) {
            adapter.getInstances("cancelled").subscribe().dispose();
        }
        var last = adapter.getInstances("last").collectList().toFuture();

        response.complete(theSeed());

        assertThat(last.join()).isEqualTo(theSeed());
        assertThat(requested).containsExactly("hanging", "last");
        assertThat(callers).containsExactly(caller);
    }

    @Test
    void aCancelledLookupIsInterruptedAndItsFailureIsNotLogged(CapturedOutput output) throws InterruptedException {
        CountDownLatch interrupted = new CountDownLatch(1);
        BlockingDiscoveryAdapter adapter = new BlockingDiscoveryAdapter(new DaemonPools(), client(service -> {
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                interrupted.countDown();
            }
            throw new IllegalStateException("lookup aborted");
        }));
        Disposable lookup = adapter.getInstances("shop").subscribe();
        Thread caller = callers.take();

        lookup.dispose();

        assertThat(interrupted.await(SOON.toSeconds(), TimeUnit.SECONDS)).isTrue();
        Disposable next = adapter.getInstances("shop").subscribe();
        assertThat(callers.take())
                .as("the only thread has finished the first lookup")
                .isSameAs(caller);
        next.dispose();
        assertThat(output).doesNotContain("lookup aborted");
    }

    private ConfigurableApplicationContext run(Function<String, List<ServiceInstance>> registry, String... properties) {
        return new SpringApplicationBuilder(DiscoverySpringCloudTest.App.class)
                .web(WebApplicationType.NONE)
                .initializers(context -> context.getBeanFactory().registerSingleton("registry", client(registry)))
                .properties(
                        "grapevine.cluster=orders",
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds=service:shop",
                        "spring.cloud.bus.enabled=false")
                .properties(properties)
                .run();
    }

    private DiscoveryClient client(Function<String, List<ServiceInstance>> registry) {
        return new DiscoveryClient() {
            @Override
            public String description() {
                return "blocking";
            }

            @Override
            public List<ServiceInstance> getInstances(String service) {
                callers.add(Thread.currentThread());
                return registry.apply(service);
            }

            @Override
            public List<String> getServices() {
                return List.of("shop");
            }
        };
    }

    private List<ServiceInstance> theSeed() {
        DefaultServiceInstance instance = new DefaultServiceInstance("seed", "shop", "127.0.0.1", 8080, false);
        instance.getMetadata()
                .put("grapevine-port", Integer.toString(seed.self().address().port()));
        return List.of(instance);
    }

    private static void awaitSeed(ConfigurableApplicationContext context) {
        context.getBean(Grapevine.class)
                .views()
                .filter(members -> members.size() == 2)
                .blockFirst(SOON);
    }
}
