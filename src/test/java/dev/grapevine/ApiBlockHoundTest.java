package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static dev.grapevine.ContendedCluster.results;
import static dev.grapevine.lease.ScheduledRun.Status.SUCCEEDED;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.grapevine.ContendedCluster.Call;
import dev.grapevine.bucket4j.GrapevineProxyManager;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.lease.HeldLease;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import dev.grapevine.limit.RateLimitExceededException;
import dev.grapevine.limit.RateLimiter;
import dev.grapevine.limit.RateLimiter.Verdict;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.Replicated;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedFlag;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.request.Answer;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.proxy.AsyncProxyManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Calls the whole API from several non-blocking threads at once, because a lock blocks only under contention. */
@NullMarked
class ApiBlockHoundTest {

    private static final Set<String> DOCUMENTED_TO_BLOCK = Set.of("Grapevine.close()");

    private static final Set<Class<?>> VALUE_TYPES = Set.of(
            Codec.class,
            DeadJob.class,
            Headers.class,
            HeldLease.class,
            InitialSync.class,
            JobInfo.class,
            JobOptions.class,
            LinkStatus.class,
            QueueStats.class,
            Replicas.class,
            ScheduledRun.class,
            StoreStats.class);

    private static final Codec<String> TEXT = Codecs.utf8();
    private static final Headers HEADERS = Headers.of("name", "value");
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MOMENT = Duration.ofMillis(10);

    private final ApiRecorder api = new ApiRecorder(VALUE_TYPES);
    private int unfinished;

    @TestFactory
    Stream<DynamicTest> noMethodBlocksUnderContention(@TempDir Path directory) {
        return Stream.of(
                feature("membership", ApiBlockHoundTest::membership),
                feature("lifecycle", ApiBlockHoundTest::lifecycle),
                feature("publishing", ApiBlockHoundTest::publishing),
                feature("subscribing", ApiBlockHoundTest::subscribing),
                feature("services", ApiBlockHoundTest::services),
                feature("queues", ApiBlockHoundTest::queues),
                feature("dead letters", ApiBlockHoundTest::deadLetters),
                feature("leases", ApiBlockHoundTest::leases),
                feature("schedules", ApiBlockHoundTest::schedules),
                feature("map reads", ApiBlockHoundTest::mapReads),
                feature("map writes", ApiBlockHoundTest::mapWrites),
                feature("atomic maps", ApiBlockHoundTest::atomicMaps),
                feature("sets and presences", ApiBlockHoundTest::setsAndPresences),
                feature("counters", ApiBlockHoundTest::counters),
                feature("flags and registers", ApiBlockHoundTest::flagsAndRegisters),
                feature("store administration", cluster -> storeAdministration(cluster, directory)),
                feature("shared caches", ApiBlockHoundTest::sharedCaches),
                feature("RateLimiter", ApiBlockHoundTest::rateLimiter),
                feature("BucketStore", ApiBlockHoundTest::bucketStore),
                feature("Bucket4j", ApiBlockHoundTest::bucket4j),
                dynamicTest("every method is called", this::assertEveryMethodIsCalled));
    }

    private DynamicTest feature(String name, Consumer<ContendedCluster> scenario) {
        unfinished++;
        return dynamicTest(name, () -> {
            try {
                ContendedCluster.assertNoBlockingCall(api, scenario);
            } catch (RuntimeException | AssertionError failure) {
                // Maven's summary shows only the index of a dynamic test.
                throw new AssertionError(name + ": " + failure.getMessage(), failure);
            }
            unfinished--;
        });
    }

    private void assertEveryMethodIsCalled() {
        assumeTrue(unfinished == 0, "A feature has failed before it made all of its calls");
        assertThat(api.uncalled())
                .as("Methods that no non-blocking thread has called. Add each to a contend(...) of ApiBlockHoundTest,"
                        + " in a new feature(...) if necessary. Otherwise list it in DOCUMENTED_TO_BLOCK, or its type"
                        + " in VALUE_TYPES")
                .containsExactlyInAnyOrderElementsOf(DOCUMENTED_TO_BLOCK);
    }

    private static void membership(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        cluster.contend(
                emits(cluster.peer().cluster(), key -> node.cluster()),
                emits(2, key -> node.members().size()),
                emits(2, key -> node.views().map(List::size)),
                emits(key -> node.self()),
                emits(key -> node.membership()),
                emits(key -> node.health()),
                emits(key -> node.currentHealth()),
                emits(key -> node.links()),
                emits(key -> node.maxLinks()),
                emits(key -> node.clockCorrection()),
                emits(key -> node.tuning()),
                emits(key -> node.quorum()),
                emits(key -> node.currentQuorum()),
                emits(key -> node.trackedQuorum()),
                emits(Optional.empty(), key -> node.currentTls()),
                emits(0, key -> node.retireAbsentMembers()),
                key -> node.updateMetadata(Map.of("name", key)));
    }

    private static void lifecycle(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        cluster.contend(
                emits(key -> node.start()),
                key -> node.bind(),
                key -> node.join(),
                key -> node.ready(),
                emits(true, key -> node.initialSync().isReady()),
                emits(key -> node.initialSync()),
                emits(JoinState.JOINED, key -> node.joinState()),
                emits(JoinState.JOINED, key -> node.currentState()));
        cluster.contend(key -> node.leave().then(node.drain()).then(node.stop()));
        assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
    }

    private static void publishing(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        Topic<String> topic = node.topic("t", TEXT);
        AtomicInteger received = new AtomicInteger();
        cluster.peer()
                .topic("t", TEXT)
                .from(Start.RETAINED)
                .messages()
                .subscribe(message -> received.incrementAndGet());
        cluster.peer().causalTopic("causal", TEXT).messages().subscribe();
        cluster.contend(
                emits("t", key -> node.topic("t", TEXT).name()),
                emits(key -> topic.codec()),
                key -> topic.publish(key),
                key -> topic.publish(key, Priority.CRITICAL),
                key -> topic.publish(key, HEADERS),
                key -> topic.withCodec(TEXT).publish(key),
                key -> topic.publishAll(Flux.just(key, key)),
                key -> topic.publishAll(Flux.just(key, key), Priority.NORMAL),
                key -> node.topic(key, TEXT).publish(key),
                key -> node.causalTopic("causal", TEXT).publish(key));
        Await.until("a message arrives", () -> received.get() > 0);
    }

    private static void subscribing(ContendedCluster cluster) {
        Topic<String> topic = cluster.node().topic("t.a", TEXT);
        TopicPattern<String> pattern = cluster.node().matching("t.*", TEXT);
        SubscriberOptions options = SubscriberOptions.defaults().withBackpressure(Duration.ofSeconds(10));
        Disposable feed = Flux.interval(MOMENT)
                .onBackpressureDrop()
                .concatMap(tick -> cluster.peer().topic("t.a", TEXT).publish("v"))
                .subscribe();
        try {
            cluster.contend(
                    emits(key -> topic.messages()),
                    emits(key -> topic.with(options).deliveries()),
                    emits(key -> topic.with(SubscriberOptions.defaults().withBuffer(16, Overflow.DROP_OLDEST))
                            .from(Start.RETAINED)
                            .messages()),
                    emits(key -> topic.with(SubscriberOptions.defaults().withBuffer(16, Overflow.DROP_OLDEST))
                            .deliverOn(Schedulers.parallel())
                            .deliveries()),
                    emits(key -> topic.envelopes()
                            .with(SubscriberOptions.defaults()
                                    .withBuffer(16, Overflow.DROP_OLDEST)
                                    .withUndecodable((message, error) -> {}))
                            .deliveries()),
                    emits(key -> topic.replay(start -> {})),
                    handles(done -> topic.replay(start -> {}, () -> done.subscribe())),
                    emits("t.*", key -> cluster.node().matching("t.*", TEXT).pattern()),
                    emits(key -> pattern.with(options).messages()),
                    emits(key -> pattern.envelopes().deliveries()));
            cluster.contend(
                    handles(done -> topic.handle(message -> done)),
                    handles(done -> topic.handleWithHeaders((message, headers) -> done)),
                    handles(done -> pattern.handle(message -> done)),
                    handles(done -> pattern.handleWithHeaders((message, headers) -> done)),
                    emits(key -> topic.acknowledgeable().map(each -> List.of(each.delivery(), each.attempt()))),
                    emits(true, key -> topic.acknowledgeable().map(Acknowledgeable::giveUp)),
                    emits(true, key -> topic.acknowledgeable().map(Acknowledgeable::reject)),
                    emits(true, key -> pattern.acknowledgeable().map(Acknowledgeable::acknowledge)));
        } finally {
            feed.dispose();
        }
    }

    private static void services(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        Function<Request<String>, Mono<String>> echo = request -> cluster.onCaller(request)
                .map(it ->
                        List.of(it.value(), it.sender(), it.headers(), it.isStream(), it.timeLeft(), it.isCancelled()))
                .map(properties -> (String) properties.get(0));
        RequestService<String, String> service = node.service("s", TEXT, TEXT);
        Mono.when(service.serve(echo), cluster.peer().service("s", TEXT, TEXT).serve(echo))
                .block(PATIENCE);
        CallOptions remote = CallOptions.defaults().withMember(cluster.peer().self());
        cluster.contend(
                emits("s", key -> node.service("s", TEXT, TEXT).name()),
                emits(2, key -> service.responders().size()),
                emits(true, key -> service.owner(key).isPresent()),
                emits("v", key -> service.request("v")),
                emits("v", key -> service.with(remote).request("v")),
                emits("v", key -> service.with(remote).stream("v").single()),
                emits(
                        2L,
                        key -> service.requestAll(key).filter(Answer::isSuccess).count()),
                key -> node.service(key, TEXT, TEXT).serve(echo).flatMap(Serving::drain),
                emits(true, key -> node.service(key, TEXT, TEXT).serve(1, echo).map(ApiBlockHoundTest::dispose)));
    }

    private static boolean dispose(Serving serving) {
        serving.dispose();
        return serving.isDisposed();
    }

    private static void queues(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        Function<Job<String>, Mono<?>> worker = job -> cluster.onCaller(job)
                .map(it -> List.of(
                        it.value(), it.sender(), it.headers(), it.sequence(), it.attempt(), it.isCancelled(), it.id()));
        WorkQueue<String> queue = node.queue("q", TEXT);
        QueueAdmin admin = node.queueAdmin("q");
        Mono.when(queue.work(worker), cluster.peer().queue("q", TEXT).work(worker))
                .block(PATIENCE);
        JobOptions later = JobOptions.defaults().withDelay(HOUR);
        cluster.contend(
                emits("q", key -> node.queue("q", TEXT).name()),
                emits(2, key -> queue.workers().size()),
                emits(key -> queue.backlog()),
                key -> queue.send(key),
                key -> queue.send(key, HEADERS),
                emits(0L, key -> queue.sendAll(Flux.just(key, key)).count()),
                emits(0L, key -> queue.sendAll(Flux.just(key, key), job -> HEADERS)
                        .count()),
                key -> node.queue(key, TEXT).work(worker).flatMap(Serving::drain),
                emits(true, key -> node.queue(key, TEXT).work(1, worker).map(ApiBlockHoundTest::dispose)));
        cluster.contend(
                emits(key -> queue.enqueue(key)),
                emits(key -> queue.enqueueAll(Flux.just(key, key)).last()),
                emits(true, key -> queue.enqueue(key, later).flatMap(queue::cancel)),
                emits(true, key -> queue.enqueue(key, later).flatMap(admin::runNow)),
                emits(true, key -> queue.enqueueAll(Mono.just(key), job -> later)
                        .flatMap(admin::cancel)),
                emits(true, key -> queue.prepare(key, JobOptions.defaults())
                        .flatMap(job -> job.enqueue().map(id -> id.equals(job.id()) && job.bytes() > 0))),
                emits(key -> queue.stats()),
                emits(key -> node.queueStats()),
                emits(key -> admin.jobs(JobInfo.State.DELAYED)),
                emits(2, key -> node.queueAdmin("q").workers().size()));
    }

    private static void deadLetters(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        QueueOptions<String> twice =
                QueueOptions.<String>defaults().withMaxAttempts(2).withBackoff(Duration.ZERO, Duration.ZERO);
        WorkQueue<String> queue = node.queue("q", TEXT, twice);
        QueueAdmin admin = node.queueAdmin("q");
        cluster.peer()
                .queue("q", TEXT)
                .work(job -> Mono.error(new IllegalStateException("expected")))
                .block(PATIENCE);
        cluster.contend(
                emits(true, key -> node.queue("q", TEXT, twice)
                        .send(key)
                        .hasElement()
                        .onErrorReturn(DeadLetterException.class, true)),
                emits("v", key -> Flux.merge(
                                queue.deadLetters(),
                                queue.sendAll(Mono.just("v")).ignoreElements())
                        .map(DeadLetter::value)),
                key -> queue.enqueue(key)
                        .flatMap(id -> untilTrue(queue.retry(id)).then(untilTrue(queue.drop(id)))),
                key -> queue.enqueue(key)
                        .flatMap(id -> untilTrue(admin.retry(id)).then(untilTrue(admin.drop(id)))),
                key -> queue.newDeadJobs().take(MOMENT),
                key -> queue.deadJobs());
        Mono<String> enqueue = queue.enqueue("v");
        cluster.contend(emits(key -> enqueue.then(admin.retryAll())), emits(key -> enqueue.then(admin.dropAll())));
        // The stop would wait seconds for unfinished jobs.
        Await.until("all jobs are dead", () -> {
            QueueStats stats = queue.stats();
            return stats.waiting() + stats.running() + stats.retrying() == 0;
        });
    }

    private static void leases(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        Leases leases = node.leases(Replicas.majority());
        Function<Lease, Mono<Boolean>> work = lease -> cluster.onCaller(lease)
                .flatMap(it -> it.protect(
                        Mono.just(it.isValid() && it.token() > 0 && !it.name().isEmpty())));
        cluster.contend(
                emits(true, key -> leases.lead(key, work).last()),
                emits(true, key -> leases.withLeaseTime(Duration.ofMinutes(1)).run(key, PATIENCE, work)),
                emits(true, key -> leases.withGracePeriod(MOMENT).tryRun(key, work)),
                emits(true, key -> leases.withReleaseDelay(MOMENT).run(key, PATIENCE, work)),
                emits(true, key -> leases.once(key, HOUR).delayUntil(first -> leases.resetOnce(key))),
                emits(key -> node.leases(Replicas.all()).holder(key)),
                emits(key -> node.leases().holder(key)),
                emits(key -> leases.holders(key)),
                emits(Replicas.majority(), key -> leases.rule()),
                emits(key -> node.heldLeases()));
    }

    private static void atomicMaps(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        Replicas rule = Replicas.majority();
        AtomicMapOptions options = AtomicMapOptions.defaults();
        AtomicMap<String, String> map = node.atomicMap("atomic", TEXT, rule);
        cluster.contend(
                emits("a", key -> map.put(key, "a").then(map.get(key))),
                emits("a", key -> map.put(key, "a", HOUR).then(map.getAndRemove(key))),
                emits(true, key -> map.putIfAbsent(key, "a").then(map.remove(key))),
                emits(true, key -> map.putIfAbsent(key, "a", HOUR).then(map.compareAndSet(key, "a", null))),
                emits(false, key -> map.compareAndSet(key, "a", "b", HOUR)),
                emits("a", key -> map.update("shared", value -> "a")),
                // A function may block.
                emits(
                        "a",
                        key -> map.update(
                                key, value -> Mono.delay(MOMENT).thenReturn("a").block(), HOUR)),
                key -> node.atomicMap("atomic", TEXT).get(key),
                key -> node.atomicMap("atomic", TEXT, rule).get(key),
                key -> node.atomicMap("atomic", TEXT, rule, options).get(key),
                key -> node.atomicMap("atomic", TEXT, TEXT, rule).get(key),
                key -> node.atomicMap("atomic", TEXT, TEXT, rule, options).get(key));
    }

    private static void schedules(ContendedCluster cluster) {
        Leases leases = cluster.node().leases(Replicas.majority()).withGracePeriod(MOMENT);
        Schedule often = Schedule.fixedRate(Duration.ofMillis(100));
        Schedule never = after -> Optional.empty();
        AtomicInteger tasks = new AtomicInteger();
        cluster.contend(
                emits(SUCCEEDED, key -> leases.schedule(key, often, (lease, time) -> Mono.empty())
                        .map(ScheduledRun::status)),
                emits(SUCCEEDED, key -> {
                    // With a reused name, runNow could find the schedule that is still being cancelled.
                    String name = "task-" + tasks.incrementAndGet();
                    return leases.schedule(name, never, TaskOptions.defaults(), (lease, time) -> Mono.empty())
                            .mergeWith(leases.runNow(name))
                            .map(ScheduledRun::status);
                }),
                emits(key -> leases.lastRun(key)));
    }

    private static void mapReads(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        ReplicatedMap<String, String> map = node.map("m", TEXT);
        map.put("k", "v").block(PATIENCE);
        contendWithCommonCalls(
                cluster,
                map,
                emits("v", key -> node.map("m", TEXT).get("k")),
                emits("v", key -> map.withLenientReads()
                        .withStrictReads()
                        .snapshot()
                        .get("k")),
                emits("v", key -> map.getLatest("k")),
                emits(true, key -> map.containsKey("k") && map.size() > 0),
                emits(List.of("v"), key -> map.siblings("k")),
                emits(Map.of(), key -> map.startingWith("none")),
                emits(key -> map.changes()),
                emits(key -> map.changes("k")),
                emits(key -> map.changesStartingWith("k")),
                emits(key -> map.watch()),
                emits(key -> map.watchKey("k")),
                emits(key -> map.watchStartingWith("k")),
                key -> map.put(key, "v").then(map.remove(key)));
    }

    private static void mapWrites(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        MapOptions<String> expiring = MapOptions.<String>defaults().withTimeToLive(HOUR);
        ReplicatedMap<String, String> map = node.map("m", TEXT, TEXT, expiring);
        cluster.contend(
                emits(true, key -> map.put(key, "v").then(map.touch(key))),
                emits(true, key -> map.put(key, "v", HOUR).then(map.touch(key, HOUR))),
                emits(true, key -> map.remove(key).then(map.putIfAbsent(key, "v"))),
                emits("v", key -> map.update(key, old -> "v")),
                emits("v", key -> map.update(key, old -> "v", value -> HOUR)),
                key -> map.putAll(Map.of(key, "v")).then(map.removeAll(List.of(key))),
                key -> map.majorityOnly().putAll(Flux.just(Map.entry(key, "v"))),
                key -> map.withReadYourWrites().put(key, "v"),
                key -> map.put(key, "v", Replicas.all(), PATIENCE).then(map.remove(key, Replicas.all(), PATIENCE)),
                key -> node.map("keyed", TEXT, TEXT).put(key, "v"),
                key -> node.map("m", TEXT, TEXT, expiring).put(key, "v"));
    }

    private static void setsAndPresences(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        ReplicatedSet<String> set = node.set("s", TEXT);
        Presence<String, String> presence = node.presence("p", TEXT, TEXT);
        set.add("k").then(presence.enter("k", "v")).block(PATIENCE);
        contendWithCommonCalls(
                cluster,
                set,
                emits(true, key -> node.set("s", TEXT).contains("k") && set.size() > 0),
                emits(true, key -> set.snapshot().contains("k")),
                emits(key -> set.changes()),
                key -> set.add(key).then(set.remove(key)));
        contendWithCommonCalls(
                cluster,
                presence,
                emits(1, key -> node.presence("p", TEXT, TEXT).get("k").size()),
                emits(false, key -> presence.withLenientReads()
                        .withStrictReads()
                        .snapshot()
                        .isEmpty()),
                emits(key -> presence.changes()),
                key -> presence.enter(key, "v").then(presence.leave(key)),
                key -> presence.enter(key, "v", Replicas.all(), PATIENCE),
                key -> presence.track(key, "v").take(MOMENT));
    }

    private static void counters(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        ReplicatedCounter counter = node.counter("c");
        KeyedCounters<String> counters = node.counters("keyed", TEXT, HOUR);
        counters.add("k", 7).block(PATIENCE);
        contendWithCommonCalls(
                cluster,
                counter,
                emits(key -> node.counter("c").value()),
                emits(key -> counter.changes()),
                key -> counter.add(1).then(counter.reset()));
        contendWithCommonCalls(
                cluster,
                counters,
                emits(7L, key -> node.counters("keyed", TEXT, HOUR).value("k")),
                emits(7L, key -> counters.snapshot().get("k")),
                emits(7L, key -> counters.changes("k")),
                emits(1L, key -> counters.reset(key).then(counters.add(key, 1))));
    }

    private static void flagsAndRegisters(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        ReplicatedFlag flag = node.flag("f");
        ReplicatedRegister<String> register = node.register("r", TEXT);
        contendWithCommonCalls(
                cluster,
                flag,
                emits(key -> node.flag("f").isEnabled()),
                emits(key -> flag.changes()),
                key -> flag.enable().then(flag.disable()));
        contendWithCommonCalls(
                cluster,
                register,
                key -> node.register("r", TEXT).get(),
                emits(key -> register.withLenientReads().withStrictReads().siblings()),
                emits(key -> register.changes()),
                key -> register.set(key).then(register.clear()));
    }

    private static void contendWithCommonCalls(ContendedCluster cluster, Replicated store, Call... calls) {
        Stream<Call> common = Stream.of(
                emits(key -> store.name()),
                key -> store.caughtUp(Replicas.all(), PATIENCE),
                key -> store.awaitConverged(PATIENCE));
        cluster.contend(Stream.concat(common, Stream.of(calls)).toArray(Call[]::new));
    }

    private static void storeAdministration(ContendedCluster cluster, Path directory) {
        Grapevine node = cluster.node();
        AtomicInteger backups = new AtomicInteger();
        cluster.contend(
                emits(true, key -> node.map(key, TEXT).put("k", "v").then(node.dropStore(key))),
                key -> node.awaitConverged(key, Replicas.all(), PATIENCE),
                emits(key -> node.storeStats()),
                emits(Optional.empty(), key -> node.currentStorage()),
                emits(key -> node.latestComparisons()),
                key -> node.comparisons().take(MOMENT),
                // A node writes one backup at a time, and refuses the others.
                key -> node.backup(directory.resolve("backup-" + backups.incrementAndGet()))
                        .onErrorComplete(IllegalStateException.class));
        assertThat(directory).isNotEmptyDirectory();
    }

    /** These classes are not reachable from {@link Grapevine}, so a new method of theirs is not reported. */
    private static void sharedCaches(ContendedCluster cluster) {
        SharedCaches caches = new SharedCaches(cluster.node(), Schedulers.boundedElastic());
        SharedCaches remote = new SharedCaches(cluster.peer(), Schedulers.boundedElastic());
        SharedCache<String> cache = caches.registerTracked("c", TEXT, key -> {}, () -> {});
        SharedCache<String> copy = remote.registerTracked("c", TEXT, key -> {}, () -> {});
        cluster.contend(
                key -> Mono.fromRunnable(() -> cache.evict(key)).then(cache.awaitPeers(PATIENCE)),
                key -> Mono.fromRunnable(cache::clear).then(caches.flush()),
                key -> Mono.fromRunnable(() -> cache.beginLoad().store(key, () -> {})),
                key -> Mono.fromRunnable(() -> cache.beginLoad().replace(key, () -> {})),
                key -> remote.awaitEvictions(caches.evictionMark()),
                key -> caches.ready());
        Await.until("an eviction arrives", () -> copy.count(SharedCache.Event.RECEIVED) > 0);
        assertThat(cache.count(SharedCache.Event.FAILED)).isZero();
    }

    private static void rateLimiter(ContendedCluster cluster) {
        Grapevine node = cluster.node();
        RateLimit generous = RateLimit.of(1_000_000, Duration.ofSeconds(1));
        RateLimit scarce = RateLimit.of(1, HOUR);
        cluster.peer().rateLimiter("open", generous);
        cluster.peer().rateLimiter("spent", scarce);
        RateLimiter open = node.rateLimiter("open", generous);
        RateLimiter spent = node.rateLimiter("spent", scarce);
        cluster.contend(
                emits(true, key -> node.rateLimiter("open", generous)
                        .tryAcquire(key)
                        .map(Verdict::isGranted)),
                emits(true, key -> open.tryAcquire(key, 2).map(Verdict::isGranted)),
                emits(true, key -> open.peek(key).map(Verdict::isGranted)),
                key -> open.acquire(key),
                key -> open.reset(key));
        cluster.contend(
                // Waits for the next hour's permit, and is cancelled.
                key -> spent.tryAcquire(key)
                        .then(spent.acquire(key, Duration.ofDays(3650)).take(MOMENT)),
                emits(true, key -> spent.tryAcquire(key)
                        .then(spent.acquire(key, Duration.ZERO).hasElement())
                        .onErrorReturn(RateLimitExceededException.class, true)));
    }

    private static void bucketStore(ContendedCluster cluster) {
        BucketStore.Operation echo = (bucket, command) -> {
            bucket.set(command, HOUR.toNanos());
            return command;
        };
        byte[] command = {7};
        cluster.peer().bucketStore("b", echo);
        Grapevine node = cluster.node();
        BucketStore store = node.bucketStore("b", echo);
        cluster.contend(
                emits(
                        command[0],
                        key -> node.bucketStore("b", echo).execute(key, command).map(reply -> reply[0])),
                emits(command[0], key -> store.execute(key, command, PATIENCE).map(reply -> reply[0])));
    }

    /** All asynchronous methods of Bucket4j reach the adapter as a command or a removal. */
    private static void bucket4j(ContendedCluster cluster) {
        BucketConfiguration limit = BucketConfiguration.builder()
                .addLimit(bandwidth -> bandwidth.capacity(1_000_000).refillGreedy(1, HOUR))
                .build();
        GrapevineProxyManager.builder(cluster.peer()).build();
        AsyncProxyManager<String> buckets =
                GrapevineProxyManager.builder(cluster.node()).build().asAsync();
        AsyncProxyManager<String> timed = GrapevineProxyManager.builder(cluster.node())
                .requestTimeout(PATIENCE)
                .build()
                .asAsync();
        Supplier<CompletableFuture<BucketConfiguration>> limits = () -> completedFuture(limit);
        cluster.contend(
                emits(true, key -> Mono.fromFuture(buckets.getProxy(key, limits).tryConsume(1))),
                emits(true, key -> Mono.fromFuture(timed.getProxy(key, limits).tryConsume(1))),
                emits(key -> Mono.fromFuture(buckets.getProxyConfiguration(key))),
                key -> Mono.fromFuture(buckets.getProxy(key, limits).reset())
                        .then(Mono.fromFuture(() -> buckets.removeProxy(key))));
    }

    /** Expects a value, and then cancels. */
    private static Call emits(Call call) {
        return key -> results(call.make(key)).next().single();
    }

    /** Expects the given value, possibly after others, and then cancels. */
    private static Call emits(Object expected, Call call) {
        return key -> results(call.make(key)).takeUntil(expected::equals).last().doOnNext(actual -> {
            if (!expected.equals(actual)) {
                throw new AssertionError("Expected " + expected + " for " + key + ", but got " + actual);
            }
        });
    }

    /** Subscribes to a stream until its handler subscribes to the given signal. */
    private static Call handles(Function<Mono<Void>, Flux<?>> stream) {
        return key -> Mono.create(sink ->
                sink.onDispose(stream.apply(Mono.fromRunnable(sink::success)).subscribe(null, sink::error)));
    }

    private static Mono<Boolean> untilTrue(Mono<Boolean> attempt) {
        return attempt.filter(done -> done).repeatWhenEmpty(attempts -> attempts.delayElements(MOMENT));
    }
}
