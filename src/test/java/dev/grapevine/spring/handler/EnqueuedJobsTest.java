package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.GrapevineLifecycle;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Async;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Enqueued jobs in whole applications: annotated workers, listeners for dead letters, the endpoint and the meters. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
class EnqueuedJobsTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private final Deque<ConfigurableApplicationContext> contexts = new ArrayDeque<>();

    @AfterEach
    void close() {
        contexts.forEach(ConfigurableApplicationContext::close);
    }

    @Test
    void anInstanceWithoutWorkersAnswersRequestsAndLeavesItsJobsToOthers(CapturedOutput log) throws Exception {
        ConfigurableApplicationContext web = start(application().properties("grapevine.workers.enabled=false"));
        var strings = JsonCodec.of(String.class);
        JobOptions options = JobOptions.defaults().withHeaders(Headers.of("tenant", "acme"));

        String id = mails(web).enqueue("ada", options).block(SOON);

        assertThat(node(web).service("echo", strings, strings).request("a").block(SOON))
                .isEqualTo("a");
        assertThat(mails(web).workers()).isEmpty();
        ConfigurableApplicationContext worker = start(application().properties(seed(web)));
        Job<String> job = next(worker.getBean(Post.class).sent);
        assertThat(List.of(job.id(), job.value())).containsExactly(id, "ada");
        assertThat(job.headers()).isEqualTo(options.headers());
        assertThat(log).doesNotContain("unknown property 'grapevine.workers");
    }

    @Test
    @Tag("ci")
    void aListenerGetsEachDeadLetterAlsoAfterItHasFailed(CapturedOutput log) throws Exception {
        ConfigurableApplicationContext context = start(application());
        Post post = context.getBean(Post.class);

        String first = mails(context).enqueue("nobody").block(SOON);
        DeadJob<String> dead = next(post.dead);
        mails(context).enqueue("no one").block(SOON);

        assertThat(List.of(dead.id(), dead.value())).containsExactly(first, "nobody");
        assertThat(dead.error()).contains("No such address");
        assertThat(next(post.dead).value()).isEqualTo("no one");
        assertThat(List.of(next(post.values), next(post.values))).containsExactly("nobody", "no one");
        assertThat(log).contains("Post.givenUp failed for job '" + first + "'", "No pager");
    }

    @Test
    @Tag("ci")
    void aListenerOutlivesAnErrorThatReactorTreatsAsFatal(CapturedOutput log) throws Exception {
        ConfigurableApplicationContext context = start(application().sources(UnlinkedListener.class));
        UnlinkedListener listener = context.getBean(UnlinkedListener.class);

        for (String mail : List.of("nobody", "no one", "none")) {
            mails(context).enqueue(mail).block(SOON);
            assertThat(next(listener.heard)).isEqualTo(mail);
        }

        assertThat(log).contains("UnlinkedListener.givenUp failed", "Thrown by the method", "Thrown by its result");
    }

    @Test
    void anAsyncVoidHandlerStartsWithAWarning(CapturedOutput log) {
        start(application().sources(Detached.class));

        assertThat(log).containsPattern("WARN.*Detached.work is @Async and void");
        assertThat(log).containsOnlyOnce("is @Async and void");
    }

    @Test
    @Tag("ci")
    void anEmptyOptionalInAMonoOrFutureIsAnEmptyReply() {
        var responder = start(application().sources(Lookups.class));
        Grapevine caller = node(start(application().properties(seed(responder))));
        var strings = JsonCodec.of(String.class);

        for (String name : List.of("mono", "future")) {
            var service = caller.service(name, strings, strings);
            assertThat(service.request("known").block(SOON)).isEqualTo("known");
            assertThat(service.request("unknown").block(SOON)).isNull();
        }
    }

    @Test
    @Tag("ci")
    void aListenerIsCalledOnceAfterARestart() throws Exception {
        ConfigurableApplicationContext context = start(application());
        WorkQueue<String> mails = mails(context);
        Post post = context.getBean(Post.class);

        context.stop();
        context.start();
        mails.enqueue("nobody").block(SOON);
        assertThat(next(post.values)).isEqualTo("nobody");
        mails.enqueue("no one").block(SOON);

        assertThat(next(post.values)).isEqualTo("no one");
    }

    @Test
    @Tag("ci")
    void aListenerGetsAJobThatIsGivenUpBeforeTheApplicationIsReady() throws Exception {
        ConfigurableApplicationContext context = start(application().sources(EarlyFailure.class));

        assertThat(context.getBean(EarlyFailure.class).heard).isEqualTo("early");
    }

    @Test
    void aListenerWithTheWrongParameterFailsTheStart() {
        assertThatThrownBy(() -> start(application().sources(WrongListener.class)))
                .hasMessageContaining("@GrapevineDeadJobListener method")
                .hasMessageContaining("DeadJob<T>");
    }

    @Test
    @Tag("full")
    void theEndpointAndTheMetersOfAnotherInstanceCountTheJobs() {
        ConfigurableApplicationContext sender = start(application());
        ConfigurableApplicationContext other = start(application()
                .web(WebApplicationType.REACTIVE)
                .properties(
                        seed(sender),
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=grapevine"));
        JobOptions tomorrow = JobOptions.defaults().withDelay(Duration.ofDays(1));
        mails(sender)
                .enqueue("nobody")
                .thenMany(mails(sender).enqueueAll(Flux.just("a", "b"), job -> tomorrow))
                .blockLast(SOON);

        await(() -> stored(other, "dead") == 1 && stored(other, "delayed") == 2);

        WebClient actuator = WebClient.create(
                "http://127.0.0.1:" + other.getEnvironment().getProperty("local.server.port") + "/actuator/grapevine");
        assertThat(actuator.get().retrieve().bodyToMono(String.class).block(SOON))
                .startsWith("{\"cluster\":")
                .contains("\"queues\":[{\"name\":\"mails\",\"waiting\":0,\"delayed\":2,\"retrying\":0,\"dead\":1,");
        String member = node(sender).self().id().toString();
        assertThat(actuator.get()
                        .uri("/" + member)
                        .retrieve()
                        .bodyToMono(String.class)
                        .block(SOON))
                .contains(member);
    }

    @Test
    @Tag("ci")
    void theMetersDropTheJobsOfAStoppedNode() {
        ConfigurableApplicationContext context = start(application());
        mails(context).enqueue("nobody").block(SOON);
        await(() -> stored(context, "dead") == 1);

        context.stop();
        context.start();

        assertThat(stored(context, "dead")).isZero();
    }

    private static double stored(ConfigurableApplicationContext context, String state) {
        var gauge = context.getBean(MeterRegistry.class)
                .find("grapevine.jobs.stored")
                .tags("queue", "mails", "state", state)
                .gauge();
        return gauge == null ? -1 : gauge.value();
    }

    private static void await(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(5))
                .takeUntil(tick -> condition.getAsBoolean())
                .blockLast(SOON);
    }

    private static <T> T next(BlockingQueue<T> calls) throws InterruptedException {
        T next = calls.poll(SOON.toSeconds(), TimeUnit.SECONDS);
        assertThat(next).as("the next call").isNotNull();
        return next;
    }

    private static SpringApplicationBuilder application() {
        return new SpringApplicationBuilder(Post.class)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=post", "grapevine.bind=127.0.0.1:0");
    }

    private ConfigurableApplicationContext start(SpringApplicationBuilder application) {
        ConfigurableApplicationContext context = application.run();
        contexts.push(context);
        return context;
    }

    private static String seed(ConfigurableApplicationContext context) {
        return "grapevine.seeds=" + node(context).self().address();
    }

    private static Grapevine node(ConfigurableApplicationContext context) {
        return context.getBean(Grapevine.class);
    }

    private static WorkQueue<String> mails(ConfigurableApplicationContext context) {
        return node(context).queue("mails", JsonCodec.of(String.class));
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Post {
        final BlockingQueue<Job<String>> sent = new LinkedBlockingQueue<>();
        final BlockingQueue<DeadJob<String>> dead = new LinkedBlockingQueue<>();
        final BlockingQueue<String> values = new LinkedBlockingQueue<>();

        @GrapevineWorker("mails")
        void send(Job<String> job) {
            if (job.value().startsWith("no")) {
                throw new NonRetryableException("No such address");
            }
            sent.add(job);
        }

        @GrapevineDeadJobListener("mails")
        void givenUp(DeadJob<String> job) {
            dead.add(job);
            throw new IllegalStateException("No pager");
        }

        @GrapevineDeadJobListener("${post.queue:mails}")
        Mono<Void> count(String mail) {
            return Mono.fromRunnable(() -> values.add(mail));
        }

        @GrapevineResponder("echo")
        String echo(String text) {
            return text;
        }
    }

    /** Has a job given up in the phase after the join, before the annotated workers start. */
    static class EarlyFailure implements SmartLifecycle {
        private final BlockingQueue<String> dead = new LinkedBlockingQueue<>();
        private final Grapevine node;
        volatile String heard;

        EarlyFailure(Grapevine node) {
            this.node = node;
        }

        @GrapevineDeadJobListener("early")
        void givenUp(String job) {
            dead.add(job);
        }

        @Override
        public void start() {
            assertThat(node.currentState()).isEqualTo(JoinState.ALONE);
            WorkQueue<String> queue = node.queue("early", JsonCodec.of(String.class));
            queue.work(job -> Mono.error(new NonRetryableException("Too early")))
                    .then(queue.enqueue("early"))
                    .block(SOON);
            heard = Mono.fromCallable(() -> next(dead)).block();
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }

        @Override
        public int getPhase() {
            return GrapevineLifecycle.MEMBERSHIP_PHASE + 1;
        }
    }

    static class UnlinkedListener {
        final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

        @GrapevineDeadJobListener("mails")
        Mono<Void> givenUp(String mail) {
            heard.add(mail);
            if (mail.equals("nobody")) {
                throw new NoClassDefFoundError("Thrown by the method");
            }
            return Mono.fromRunnable(() -> {
                throw new NoClassDefFoundError("Thrown by its result");
            });
        }
    }

    static class Detached {
        @Async
        @GrapevineWorker("detached")
        void work(String job) {}

        @Async
        @GrapevineWorker("awaited")
        CompletableFuture<String> awaited(String job) {
            return CompletableFuture.completedFuture(job);
        }
    }

    static class Lookups {
        @GrapevineResponder("mono")
        Mono<Optional<String>> mono(String key) {
            return Mono.just(Optional.of(key).filter("known"::equals));
        }

        @GrapevineResponder("future")
        CompletableFuture<Optional<String>> future(String key) {
            return mono(key).toFuture();
        }
    }

    static class WrongListener {
        @GrapevineDeadJobListener("mails")
        void givenUp(Job<String> job) {}
    }
}
