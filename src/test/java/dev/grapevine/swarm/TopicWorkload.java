package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Inbox.Kind;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

/**
 * Every instance publishes and subscribes to a busy topic, several quiet ones, a topic per user, and a feed with
 * backpressure. The subscribers of one more topic come and go, so that it is muted, resumed and replayed.
 */
@NullMarked
final class TopicWorkload extends MessageWorkload {

    /** Less than one feed, so that a subscriber without backpressure would overflow. */
    static final int BACKLOG_BYTES = 2 << 20;

    private static final String BUSY = "busy";
    private static final String FEED = "feed";
    private static final String VISITED = "visited";
    private static final String USER = "user.";
    private static final List<String> TOPICS = List.of(BUSY, "quiet-1", "quiet-2", "quiet-3");
    private static final List<Overflow> OVERFLOWS = List.of(Overflow.values());

    /** More than a publisher keeps active. */
    private static final int USERS = 1_200;

    private static final int FEED_LENGTH = 80;
    private static final long HANDLING = 40;
    private static final long REPLAY_PATIENCE = 4_000;

    private final Map<Instance, Disposable> visits = new HashMap<>();
    private boolean hasGreetedUsers;
    private int feedsLeft;
    private long feedAt = -Instance.NEVER;
    private @Nullable Instance feeder;
    private final boolean hasManyUsers = plan.seed() % 4 == 0;

    TopicWorkload(SwarmRun run) {
        super(run);
        feedsLeft = plan.has(Feature.BACKPRESSURE) ? (plan.has(Feature.BUSY) ? 3 : 1) : 0;

        SimulationRandom random = SimulationRandom.derive(plan.seed(), "stream");
        plan.faults().stream()
                .filter(fault -> fault.aim() == Fault.Aim.NONE) // the others strike the streams of act()
                .forEach(fault -> after(Math.max(0, fault.at() - 3), () -> timeline.servingSince(now()).stream()
                        .filter(instance -> instance.host == fault.hosts().get(0))
                        .forEach(instance -> stream(instance, BUSY, random))));
    }

    @Override
    void start(Instance instance) {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "buffers" + instance.host);
        boolean isSmall = plan.has(Feature.SMALL_BUFFERS);
        for (String name : TOPICS) {
            Topic<String> topic = topic(instance, name);
            subscribe(
                    new Inbox(instance, name, Kind.LIVE, now()),
                    isSmall
                            ? withSmallBuffer(topic, OVERFLOWS.get(random.nextInt(3)), true, random)
                                    .limitRate(random.nextInt(1, 4))
                            : topic.deliveries());
        }
        subscribe(
                new Inbox(instance, USER + "*", Kind.LIVE, now()),
                instance.node.matching(USER + "*", Codecs.utf8()).deliveries());
        if (isSmall) {
            Overflow overflow = random.nextBoolean() ? Overflow.DROP_OLDEST : Overflow.DROP_NEWEST;
            subscribeSlowly(
                    new Inbox(instance, BUSY, Kind.DROPPING, now()),
                    withSmallBuffer(topic(instance, BUSY), overflow, random.nextBoolean(), random));
        }
        if (plan.has(Feature.BACKPRESSURE)) {
            subscribeSlowly(
                    new Inbox(instance, FEED, Kind.BACKPRESSURE, now()),
                    topic(instance, FEED)
                            .with(SubscriberOptions.defaults().withBackpressure(Duration.ofMinutes(5)))
                            .deliveries());
        }
    }

    private static Flux<Delivery<String>> withSmallBuffer(
            Topic<String> topic, Overflow overflow, boolean takesBursts, SimulationRandom random) {
        int smallest = takesBursts && overflow != Overflow.ERROR ? 17 : 1;
        return topic.with(SubscriberOptions.defaults().withBuffer(smallest + random.nextInt(4), overflow))
                .deliveries();
    }

    private void subscribeSlowly(Inbox inbox, Flux<Delivery<String>> deliveries) {
        subscribe(inbox, deliveries.concatMap(delivery -> inbox.instance
                .delay(delivery instanceof Gap ? 1 : HANDLING)
                .thenReturn(delivery)));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        String name = TOPICS.get(random.nextInt(4) > 0 ? 0 : random.nextInt(TOPICS.size()));
        int action = random.nextInt(25);
        if (action == 0 && isFeedDue()) {
            feed(instance);
        } else if (action < 4) {
            visit(instance, random);
        } else if (action < 9) {
            stream(instance, VISITED, random);
        } else if (action < 11) {
            stream(instance, name, random);
        } else if (action < 14) {
            notifyUsers(instance, random);
        } else {
            Priority priority = random.nextInt(10) == 0 ? Priority.CRITICAL : Priority.NORMAL;
            int maxBurst = plan.has(Feature.SMALL_BUFFERS) && random.nextInt(5) == 0 ? 60 : 4;
            for (int burst = random.nextInt(1, maxBurst); burst > 0; burst--) {
                publish(instance, name, priority, random);
            }
        }
    }

    /** Ends the instance's subscription to the visited topic, or begins one. */
    private void visit(Instance instance, SimulationRandom random) {
        Disposable visit = visits.remove(instance);
        if (visit != null) {
            visit.dispose();
        } else {
            // In partial-view mode, a replay has only what the neighbours retain.
            boolean isReplay = random.nextInt(3) == 0 && !run.hasPartialViews();
            Topic<String> topic = topic(instance, VISITED);
            visits.put(
                    instance,
                    subscribe(
                            new Inbox(instance, VISITED, isReplay ? Kind.REPLAY : Kind.LIVE, now()),
                            (isReplay ? topic.from(Start.RETAINED) : topic).deliveries()));
        }
    }

    /** Publishes every millisecond, across the start of a fault, which the two ends of a link notice at different times. */
    private void stream(Instance instance, String name, SimulationRandom random) {
        Flux.range(0, 6)
                .concatMap(i -> instance.delay(1))
                .filter(due -> instance.makesCalls)
                .subscribe(due -> publish(instance, name, Priority.NORMAL, random), run::fail);
    }

    /** In some plans, one instance writes to all users once. */
    private void notifyUsers(Instance instance, SimulationRandom random) {
        if (hasManyUsers && !hasGreetedUsers) {
            hasGreetedUsers = true;
            IntStream.range(0, USERS).forEach(user -> publish(instance, USER + user, Priority.NORMAL, random));
        }
        publish(instance, USER + random.nextInt(hasManyUsers ? USERS : 8), Priority.NORMAL, random);
    }

    /** One feed at a time, so that its duration has a bound. */
    private boolean isFeedDue() {
        return feedsLeft > 0 && (feeder == null || now() > Math.min(feedAt, feeder.exitedAt) + 2 * Timeline.RECOVERY);
    }

    private void feed(Instance instance) {
        feedsLeft--;
        feeder = instance;
        feedAt = Instance.NEVER;
        long began = now();
        List<Publication> feed = Stream.generate(() -> next(instance, FEED, Priority.NORMAL))
                .limit(FEED_LENGTH)
                .toList();
        call(
                instance,
                "publishAll",
                FEED_LENGTH * HANDLING + PROMPT,
                topic(instance, FEED)
                        .publishAll(Flux.fromIterable(feed).map(message -> message.number() + " " + "x".repeat(32_000)))
                        .doOnSuccess(done -> feed.forEach(this::accept))
                        .doOnTerminate(() -> feedAt = now()),
                unless("a subscriber was paused or unreachable", () -> timeline.instances.stream()
                        .anyMatch(other -> other.exitedAt >= began - Timeline.RECOVERY
                                && !timeline.wereConnected(instance, other, began, now()))));
    }

    private void publish(Instance instance, String name, Priority priority, SimulationRandom random) {
        Publication message = next(instance, name, priority);
        publish(
                topic(instance, name),
                message,
                name.startsWith(USER) ? message.number() + " " : payload(message.number(), random));
    }

    /** A replay asks the members in turn, and waits a few seconds for each silent one. */
    @Override
    boolean isHeldBack(Inbox inbox, Publication message) {
        return inbox.kind == Kind.REPLAY
                && now() < inbox.since + REPLAY_PATIENCE * plan.members() + Timeline.TRANSFER
                && timeline.during(inbox.since, now()).findAny().isPresent();
    }

    private static Topic<String> topic(Instance instance, String name) {
        return instance.node.topic(name, Codecs.utf8());
    }
}
