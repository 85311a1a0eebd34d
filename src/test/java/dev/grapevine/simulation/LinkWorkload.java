package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.simulation.LinkEvent.Kind;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * One member's traffic for an {@link IsolationChecker}, in a simulation or a real process. Each round starts one
 * operation of every kind, and awaits none. One member also publishes a feed, which can saturate a link.
 */
@NullMarked
public final class LinkWorkload {

    public static final Duration ROUND = Duration.ofMillis(200);

    private static final String KILOBYTE = "x".repeat(1000);

    private final Grapevine node;
    private final int self;
    private final Scheduler scheduler;
    private final Consumer<LinkEvent> events;
    private final Topic<String> messages;
    private final Topic<String> feed;
    private final ReplicatedMap<String, String> map;
    private final RequestService<String, String> service;
    private final WorkQueue<String> jobs;
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong inGaps = new AtomicLong();
    private volatile boolean running;
    private long published;
    private long lastRound;

    /** The impaired member runs no jobs, because a job that it has taken necessarily delays its key. */
    public LinkWorkload(Grapevine node, int self, int impaired, Scheduler scheduler, Consumer<LinkEvent> events) {
        this.node = node;
        this.self = self;
        this.scheduler = scheduler;
        this.events = events;
        messages = node.topic("messages", Codecs.utf8());
        feed = node.topic("feed", Codecs.utf8());
        map = node.map("writes", Codecs.utf8());
        service = node.service("index", Codecs.utf8(), Codecs.utf8());
        jobs = node.queue("jobs", Codecs.utf8(), QueueOptions.<String>defaults().withKey(LinkWorkload::key));
        messages.messages().subscribe(message -> completed(Kind.MESSAGE, message.value(), self));
        feed.deliveries().subscribe(this::count);
        map.changes().subscribe(change -> completed(Kind.WRITE, change.key(), self));
        service.serve(request -> Mono.just(Integer.toString(self))).subscribe();
        if (self != impaired) {
            jobs.work(job -> Mono.fromRunnable(() -> completed(Kind.KEYED_JOB, job.value(), self)))
                    .subscribe();
        }
    }

    /** Each key gets one job a second, so that a busy machine alone builds no backlog. */
    private static String key(String round) {
        String[] words = round.split(" ", 2);
        return words[0] + "-" + Long.parseLong(words[1]) % 1000 / ROUND.toMillis();
    }

    /** Starts the rounds, with this many feed messages of 1 kB per second. */
    public void start(int feedRate) {
        running = true;
        scheduler.schedulePeriodically(() -> tick(feedRate), 0, ROUND.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Ends the rounds, but keeps reporting the totals. */
    public void stop() {
        running = false;
    }

    private void tick(int feedRate) {
        if (running) {
            round(feedRate * ROUND.toMillis() / 1000);
        }
        emit(Kind.TOTAL_PUBLISHED, self, self, published);
        emit(Kind.TOTAL_RECEIVED, self, self, received.get());
        emit(Kind.TOTAL_IN_GAPS, self, self, inGaps.get());
    }

    private void round(long feedMessages) {
        lastRound = Math.max(lastRound + 1, scheduler.now(TimeUnit.MILLISECONDS));
        String round = self + " " + lastRound;
        completed(Kind.ROUND, round, self);
        launch(messages.publish(round));
        launch(map.put(round, "", Replicas.majority(), Duration.ofSeconds(10))
                .doOnSuccess(done -> completed(Kind.MAJORITY_WRITE, round, self)));
        launch(jobs.enqueue(round));
        for (Member member : node.members()) {
            launch(service.with(CallOptions.defaults().withMember(member))
                    .request(round)
                    .doOnNext(responder -> completed(Kind.REQUEST, round, Integer.parseInt(responder))));
        }
        for (long left = feedMessages; left > 0; left--) {
            published++;
            launch(feed.publish(left == 1 ? round : KILOBYTE));
        }
    }

    /** The checker reports an operation that fails as one that never completed. */
    private static void launch(Mono<?> operation) {
        operation.onErrorComplete().subscribe();
    }

    private void count(Delivery<String> delivery) {
        if (delivery instanceof Message<String> message) {
            received.incrementAndGet();
            if (!message.value().equals(KILOBYTE)) {
                completed(Kind.FEED_MESSAGE, message.value(), self);
            }
        } else if (delivery instanceof Gap<String> gap && !gap.isOpenEnded()) {
            inGaps.addAndGet(gap.count());
        }
    }

    private void completed(Kind kind, String round, int at) {
        String[] words = round.split(" ", 2);
        emit(kind, Integer.parseInt(words[0]), at, Long.parseLong(words[1]));
    }

    private void emit(Kind kind, int from, int to, long value) {
        events.accept(new LinkEvent(kind, from, to, value, scheduler.now(TimeUnit.MILLISECONDS)));
    }
}
