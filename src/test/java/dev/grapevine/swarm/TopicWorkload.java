package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;

/** Every instance publishes and subscribes to a busy topic, several quiet ones, and a feed with backpressure. */
final class TopicWorkload extends Workload {

    /** Less than one feed, so that a subscriber without backpressure would overflow. */
    static final int BACKLOG_BYTES = 2 << 20;

    private static final String FEED = "feed";
    private static final List<String> TOPICS = List.of("busy", "quiet-1", "quiet-2", "quiet-3");
    private static final List<Overflow> OVERFLOWS = List.of(Overflow.values());

    private record Source(Instance publisher, String topic, Priority priority) {}

    private record Sent(int number, Source source, long sequence, long at) {
        @Override
        public String toString() {
            return "%s %s #%d of %s from %d".formatted(source.topic, source.priority, sequence, source.publisher, at);
        }
    }

    private static final class Inbox {
        final BitSet received = new BitSet();
        final Map<Source, Sent> latest = new HashMap<>();
        final List<Gap<String>> gaps = new ArrayList<>();

        boolean hasGap(Source source, long sequence) {
            return gaps.stream()
                    .anyMatch(gap -> gap.publisher().equals(source.publisher.origin)
                            && gap.topic().equals(source.topic)
                            && (gap.isOpenEnded()
                                    || (gap.priority() == source.priority
                                            && gap.from() <= sequence
                                            && sequence <= gap.to())));
        }
    }

    private final List<Sent> sent = new ArrayList<>();
    private final BitSet accepted = new BitSet();
    private final Map<Source, Long> sequences = new HashMap<>();
    private final Map<Instance, Inbox> inboxes = new HashMap<>();
    private final Map<Instance, Inbox> slowInboxes = new HashMap<>();
    private int feeds;

    TopicWorkload(SwarmRun run) {
        super(run, Column.MESSAGES);
        plan.faults()
                .forEach(fault -> after(
                        Math.max(0, fault.at() - 3),
                        () -> streamFrom(fault.hosts().get(0))));
    }

    @Override
    void start(Instance instance) {
        inboxes.put(instance, new Inbox());
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "buffers" + instance.host);
        TOPICS.forEach(name -> (plan.has(Feature.SMALL_BUFFERS)
                        ? withSmallBuffer(topic(instance, name), OVERFLOWS.get(random.nextInt(3)), true, random)
                                .limitRate(random.nextInt(1, 4))
                        : topic(instance, name).deliveries())
                .subscribe(delivery -> receive(instance, delivery), run::fail));
        if (plan.has(Feature.SMALL_BUFFERS)) {
            subscribeSlowly(instance, random);
        }
        if (plan.has(Feature.BACKPRESSURE)) {
            topic(instance, FEED)
                    .with(SubscriberOptions.defaults().withBackpressure(Duration.ofMinutes(5)))
                    .deliveries()
                    .concatMap(delivery -> instance.delay(40).thenReturn(delivery))
                    .subscribe(delivery -> receive(instance, delivery), run::fail);
        }
    }

    private static Flux<Delivery<String>> withSmallBuffer(
            Topic<String> topic, Overflow overflow, boolean takesBursts, SimulationRandom random) {
        int smallest = takesBursts && overflow != Overflow.ERROR ? 17 : 1;
        return topic.with(SubscriberOptions.defaults().withBuffer(smallest + random.nextInt(4), overflow))
                .deliveries();
    }

    private void subscribeSlowly(Instance instance, SimulationRandom random) {
        Inbox inbox = new Inbox();
        slowInboxes.put(instance, inbox);
        Overflow overflow = random.nextBoolean() ? Overflow.DROP_OLDEST : Overflow.DROP_NEWEST;
        withSmallBuffer(topic(instance, TOPICS.get(0)), overflow, random.nextBoolean(), random)
                .concatMap(delivery ->
                        instance.delay(delivery instanceof Gap ? 1 : 200).thenReturn(delivery))
                .subscribe(
                        delivery -> {
                            if (delivery instanceof Gap<String> gap) {
                                inbox.gaps.add(gap);
                            } else {
                                receive(instance, inbox, (Message<String>) delivery);
                            }
                        },
                        run::fail);
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        if (random.nextInt(25) == 0 && plan.has(Feature.BACKPRESSURE) && feeds++ == 0) {
            Source source = new Source(instance, FEED, Priority.NORMAL);
            List<Sent> feed = Stream.generate(() -> next(source)).limit(80).toList();
            call(
                    instance,
                    "publishAll",
                    80 * 40 + PROMPT,
                    topic(instance, FEED)
                            .publishAll(
                                    Flux.fromIterable(feed).map(message -> message.number + " " + "x".repeat(32_000)))
                            .doOnSuccess(done -> feed.forEach(message -> accepted.set(message.number))));
            return;
        }
        String name = TOPICS.get(random.nextInt(4) > 0 ? 0 : random.nextInt(TOPICS.size()));
        Source source = new Source(instance, name, random.nextInt(10) == 0 ? Priority.CRITICAL : Priority.NORMAL);
        int maxBurst = plan.has(Feature.SMALL_BUFFERS) && random.nextInt(10) == 0 ? 60 : 4;
        for (int burst = random.nextInt(1, maxBurst); burst > 0; burst--) {
            publish(source, random);
        }
    }

    /** Publishes every millisecond across the start of a fault, which the two ends of a link notice at different times. */
    private void streamFrom(int host) {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "stream");
        timeline.servingSince(now()).stream()
                .filter(instance -> instance.host == host)
                .forEach(instance -> Flux.range(0, 6)
                        .concatMap(i -> instance.delay(1))
                        .filter(due -> instance.makesCalls)
                        .subscribe(
                                due -> publish(new Source(instance, TOPICS.get(0), Priority.NORMAL), random),
                                run::fail));
    }

    private void publish(Source source, SimulationRandom random) {
        Instance instance = source.publisher;
        Sent message = next(source);
        call(
                instance,
                "publish",
                PROMPT,
                topic(instance, source.topic)
                        .publish(payload(message.number, random), source.priority)
                        .doOnSuccess(done -> {
                            accepted.set(message.number);
                            expectEverywhere(
                                    "a message arrives promptly",
                                    instance,
                                    message,
                                    subscriber -> subscriber.startedAt > instance.leftAt
                                            || inboxes.get(subscriber).received.get(message.number));
                        }));
    }

    private Sent next(Source source) {
        Sent message = new Sent(sent.size(), source, sequences.merge(source, 1L, Long::sum), now());
        sent.add(message);
        return message;
    }

    private void receive(Instance subscriber, Delivery<String> delivery) {
        Inbox inbox = inboxes.get(subscriber);
        if (delivery instanceof Gap<String> gap) {
            inbox.gaps.add(gap);
            long linking = run.hasPartialViews() ? 1_000 : 0; // a ready member may still be choosing its neighbours
            audit.check(
                    "only a fault causes a gap",
                    timeline.unlessFaultSince(Math.max(subscriber.startedAt, now() - 60_000))
                            .applies()
                            .getAsBoolean(),
                    () -> subscriber + " received " + gap + " at " + now(),
                    unless(
                            "one of the two was joining or leaving",
                            () -> subscriber.leftAt <= now()
                                    || timeline.instances.stream()
                                            .anyMatch(
                                                    publisher -> gap.publisher().equals(publisher.origin)
                                                            && publisher.leftAt
                                                                    < Math.max(publisher.readyAt, subscriber.readyAt)
                                                                            + linking)));
        } else if (delivery instanceof Message<String> delivered) {
            receive(subscriber, inbox, delivered);
        }
    }

    private void receive(Instance subscriber, Inbox inbox, Message<String> delivered) {
        Sent message = sent.get(number(delivered.value()));
        Sent previous = inbox.latest.put(message.source, message);
        Supplier<String> detail = () -> subscriber + " received " + message + " after " + previous;
        inbox.received.set(message.number);
        audit.check(
                "messages arrive in order and at most once",
                previous == null || previous.sequence < message.sequence,
                detail);
        audit.check(
                "a skipped message is a gap",
                previous == null
                        || LongStream.range(previous.sequence + 1, message.sequence)
                                .allMatch(skipped -> inbox.hasGap(message.source, skipped)),
                detail);
    }

    @Override
    void verify() {
        for (Instance subscriber : timeline.servingSince(now())) {
            accepted.stream()
                    .mapToObj(sent::get)
                    .filter(message ->
                            subscriber.readyAt < message.at && subscriber.startedAt < message.source.publisher.leftAt)
                    .forEach(message -> verify(subscriber, message));
        }
    }

    private void verify(Instance subscriber, Sent message) {
        Inbox inbox = inboxes.get(subscriber);
        Instance publisher = message.source.publisher;
        boolean hasArrived = inbox.received.get(message.number);
        Supplier<String> detail = () -> subscriber + " lacks " + message + ", with the gaps "
                + inbox.gaps.stream()
                        .filter(gap -> gap.publisher().equals(publisher.origin)
                                && gap.topic().equals(message.source.topic))
                        .map(gap -> gap.reason() + " " + gap.from() + ".." + (gap.isOpenEnded() ? "" : gap.to()))
                        .toList();
        Inbox slow = slowInboxes.get(subscriber);
        if (slow != null && hasArrived && message.source.topic.equals(TOPICS.get(0))) {
            audit.check(
                    "an overflow is reported",
                    slow.received.get(message.number) || slow.hasGap(message.source, message.sequence),
                    () -> "the slow subscriber of " + subscriber + " lacks " + message);
        }
        audit.check(
                "a loss is reported",
                hasArrived || inbox.hasGap(message.source, message.sequence),
                detail,
                unless(
                        "no survivor saw its publisher in the subscriber's lifetime",
                        () -> timeline.servingSince(now()).stream()
                                .noneMatch(other ->
                                        other.seen.getOrDefault(publisher.origin, -1L) >= subscriber.startedAt)),
                unless(
                        "a kill hid the start of a topic",
                        () -> !publisher.isRunning()
                                && (publisher.wasKilled || wasRejected(message))
                                && subscriber.seen.containsKey(publisher.origin)
                                && inbox.latest.keySet().stream()
                                        .noneMatch(source -> source.publisher == publisher
                                                && source.topic.equals(message.source.topic))));
        audit.check(
                "a retained message arrives",
                hasArrived,
                detail,
                unless("its publisher was killed", () -> publisher.wasKilled),
                unless(
                        "its publisher stopped out of reach",
                        () -> !publisher.isRunning()
                                && !timeline.wereConnected(
                                        publisher, subscriber, publisher.leftAt, publisher.exitedAt)),
                unless(
                        "its publisher was taken for killed",
                        () -> inbox.hasGap(message.source, message.sequence)
                                && (wasRejected(message)
                                        || (run.hasPartialViews() && !timeline.isConnectedSince(message.at)))));
    }

    private boolean wasRejected(Sent message) {
        return timeline.had(Fault.Kind.REJECT, message.at) || timeline.had(Fault.Kind.REJECT_PAIR, message.at);
    }

    private static Topic<String> topic(Instance instance, String name) {
        return instance.node.topic(name, Codecs.utf8());
    }
}
