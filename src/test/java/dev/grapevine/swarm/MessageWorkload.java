package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;
import static dev.grapevine.swarm.Timeline.TRANSFER;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.swarm.Audit.Waiver;
import dev.grapevine.swarm.Inbox.Kind;
import dev.grapevine.swarm.Inbox.Receipt;
import dev.grapevine.swarm.Publication.Source;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Topic;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

/** Checks what all topics promise: order, prompt delivery, retransmission, and a gap for each loss and only then. */
@NullMarked
abstract class MessageWorkload extends Workload {

    final List<Publication> sent = new ArrayList<>();

    private final BitSet accepted = new BitSet();
    private final Map<Source, Long> sequences = new HashMap<>();

    private final List<Inbox> inboxes = new ArrayList<>();

    MessageWorkload(SwarmRun run) {
        super(run, Column.MESSAGES);
        auditRepeatedly();
    }

    /** Returns whether a subscriber may have to wait for other messages than this one. */
    abstract boolean isHeldBack(Inbox inbox, Publication message);

    /** Called after the checks of each delivered message. */
    void onMessage(Inbox inbox, Publication message) {}

    final Disposable subscribe(Inbox inbox, Flux<Delivery<String>> deliveries) {
        inboxes.add(inbox);
        if (inbox.kind == Kind.REPLAY) {
            accepted.stream()
                    .mapToObj(sent::get)
                    .filter(message ->
                            matches(inbox, message) && message.publisher().served(now(), now()))
                    .forEach(inbox.awaited::add);
        }
        return deliveries
                .doOnCancel(() -> inbox.isOpen = false)
                .subscribe(
                        delivery -> {
                            if (delivery instanceof Message<String> message) {
                                receive(inbox, message);
                            } else {
                                receive(inbox, (Gap<String>) delivery);
                            }
                        },
                        run::fail);
    }

    final Publication next(Instance publisher, String topic, Priority priority) {
        Source source = new Source(publisher, topic, priority);
        Publication message = new Publication(sent.size(), source, sequences.merge(source, 1L, Long::sum), now());
        sent.add(message);
        return message;
    }

    final void publish(Topic<String> topic, Publication message, String payload) {
        callLocal(
                message.publisher(),
                "publish",
                PROMPT,
                topic.publish(payload, message.source().priority()).doOnSuccess(done -> accept(message)));
    }

    /** Records that a message is owed to the subscriptions that existed when it was published. */
    final void accept(Publication message) {
        accepted.set(message.number());
        List<Inbox> owed = inboxes.stream()
                .filter(inbox ->
                        matches(inbox, message) && Math.max(inbox.since, inbox.instance.readyAt) < message.at())
                .toList();
        owed.forEach(inbox -> inbox.awaited.add(message));
        long began = now();
        afterCost(began, TRANSFER, () -> owed.stream()
                .filter(inbox -> isServing(inbox) && !inbox.isSlow())
                .forEach(inbox -> audit.check(
                        "a message arrives promptly",
                        inbox.has(message),
                        () -> inbox + " lacks " + message + " at " + now(),
                        timeline.unlessUnhealthy(began, message.publisher(), inbox.instance),
                        upTo("it waits for an earlier message", () -> isHeldBack(inbox, message)))));
    }

    private static boolean matches(Inbox inbox, Publication message) {
        String name = message.source().topic();
        return inbox.topic.endsWith("*") ? name.startsWith(inbox.topic.replace("*", "")) : name.equals(inbox.topic);
    }

    private boolean isServing(Inbox inbox) {
        return inbox.isOpen && inbox.instance.served(now(), now());
    }

    private void receive(Inbox inbox, Message<String> delivered) {
        Publication message = sent.get(number(delivered.value()));
        Receipt previous = inbox.latest.put(message.source(), new Receipt(message, now()));
        Supplier<String> detail = () -> inbox + " received " + message + " at " + now() + " after " + previous;
        inbox.received.set(message.number());
        audit.check(
                "a message names its source",
                delivered.publisher().equals(message.publisher().origin)
                        && delivered.topic().equals(message.source().topic())
                        && delivered.priority() == message.source().priority()
                        && delivered.sequence() == message.sequence(),
                () -> message + " arrived as " + delivered);
        audit.check(
                "messages arrive in order and at most once",
                previous == null || previous.message().sequence() < message.sequence(),
                detail);
        audit.check(
                "a skipped message is a gap",
                previous == null
                        || LongStream.range(previous.message().sequence() + 1, message.sequence())
                                .allMatch(skipped -> inbox.hasGap(message.source(), skipped)),
                detail);
        onMessage(inbox, message);
    }

    private void receive(Inbox inbox, Gap<String> gap) {
        inbox.gaps.add(new Inbox.Report(gap, now()));
        Supplier<String> detail = () -> inbox + " received " + gap + " at " + now();
        Instance subscriber = inbox.instance;
        if (gap.reason() == Gap.Reason.OVERFLOW) {
            audit.check(
                    "only a slow subscriber without backpressure overflows",
                    inbox.kind == Kind.DROPPING,
                    detail,
                    unless(
                            "it was paused",
                            () -> inbox.kind != Kind.BACKPRESSURE && subscriber.pausedUntil > now() - TRANSFER));
            return;
        }
        Instance publisher = timeline.instances.stream()
                .filter(instance -> gap.publisher().equals(instance.origin))
                .findAny()
                .orElseThrow();
        long linking = run.hasPartialViews() ? 1_000 : 0; // a ready member may still be choosing its neighbours
        audit.check(
                "only a fault causes a gap",
                publisher.wasKilled || mayHaveLost(inbox, publisher),
                detail,
                unless(
                        "a publisher left during a replay",
                        () -> (gap.isOpenEnded() || !publisher.makesCalls)
                                && inbox.kind == Kind.REPLAY
                                && publisher.leftAt <= now()
                                && publisher.exitedAt > inbox.since - TRANSFER
                                && now() < inbox.since + TRANSFER),
                unless(
                        "one of the two was joining or leaving",
                        () -> gap.isOpenEnded()
                                && (subscriber.leftAt <= now()
                                        || publisher.leftAt
                                                < Math.max(publisher.readyAt, subscriber.readyAt) + linking)));
    }

    private boolean mayHaveLost(Inbox inbox, Instance publisher) {
        long from = Math.min(now(), publisher.leftAt) - TRANSFER;
        return timeline.during(from, now())
                .anyMatch(outage -> outage.separates()
                        && (run.hasPartialViews()
                                || outage.separates(publisher, inbox.instance)
                                || outage.victims().test(publisher.host))
                        && (publisher.leftAt <= now() || inbox.kind == Kind.REPLAY || outage.mayCauseRemovalBy(now())));
    }

    /** Checks each message as soon as it is due, since a later gap or the end of the subscriber would hide its loss. */
    private void auditRepeatedly() {
        after(TRANSFER / 2, () -> {
            inboxes.removeIf(inbox -> !inbox.isOpen || !inbox.instance.isRunning());
            for (Inbox inbox : inboxes) {
                if (isServing(inbox) && !inbox.isSlow() && inbox.since < now() - TRANSFER) {
                    inbox.awaited.removeIf(message -> {
                        boolean isDue = inbox.has(message)
                                || (message.isDue(inbox.instance, run) && !isHeldBack(inbox, message));
                        if (isDue) {
                            verify(inbox, message);
                        }
                        return isDue;
                    });
                }
            }
            auditRepeatedly();
        });
    }

    @Override
    final void verify() {
        for (Inbox inbox : inboxes) {
            if (isServing(inbox) && inbox.since < now() - TRANSFER) {
                inbox.awaited.forEach(message -> verify(inbox, message));
                inbox.awaited.clear();
            }
        }
    }

    private void verify(Inbox inbox, Publication message) {
        Instance subscriber = inbox.instance;
        Instance publisher = message.publisher();
        Source source = message.source();
        boolean hasArrived = inbox.has(message);
        boolean isNamed = !hasArrived && inbox.hasGap(source, message.sequence());
        long cutOffSince = message.cutOffSince(subscriber, message.at(), timeline);

        boolean isReported = hasArrived || isNamed || inbox.hasOpenGap(message, cutOffSince);
        Supplier<String> detail =
                () -> inbox + " lacks " + message + " at " + now() + ", with the gaps " + inbox.describeGaps(source);
        boolean isHistory = message.at() <= inbox.since;
        Waiver departed = unless("a publisher left during a replay", () -> isHistory && publisher.leftAt <= now());
        audit.check(
                "a loss is reported",
                isReported,
                detail,
                departed,
                unless(
                        "its publisher was cut off before the subscriber started",
                        () -> message.isFromStranger(subscriber, timeline)),
                unless(
                        "a kill hid the start of a topic",
                        () -> message.isStranded(subscriber, timeline)
                                && (publisher.wasKilled || wasRejected(message, subscriber))
                                && !wasLongSilent(publisher, subscriber)
                                && !inbox.knows(publisher, source.topic())),
                unless(
                        "a kill hid the first messages after a leave",
                        () -> (publisher.wasKilled || (!publisher.isRunning() && wasRejected(message, subscriber)))
                                && message.isFirstAfterLeave(
                                        inbox.latest.values().stream().map(Receipt::message))
                                && message.isStranded(subscriber, timeline)));
        audit.check(
                "a retained message arrives",
                hasArrived || (isNamed && inbox.kind == Kind.DROPPING),
                detail,
                departed,
                unless("its publisher ended before it could resend", () -> message.isStranded(subscriber, timeline)),
                upTo(
                        "a replay gave up on a silent member",
                        () -> isNamed
                                && inbox.kind == Kind.REPLAY
                                && !timeline.wereConnected(publisher, subscriber, inbox.since, now())),
                upTo(
                        "its publisher was taken for killed",
                        () -> (isNamed && wasRejected(message, subscriber))
                                || (isReported
                                        && run.hasPartialViews()
                                        && timeline.mayHaveRemoved(publisher, subscriber, message.at()))));
    }

    /** A publisher that is declared dead for its silence causes a gap on all topics. */
    private boolean wasLongSilent(Instance publisher, Instance subscriber) {
        long end = publisher.exitedAt;
        return !run.hasPartialViews()
                && separations(publisher, subscriber, end, end)
                        .anyMatch(outage -> outage.kind() == Fault.Kind.PARTITION
                                && outage.from() < end - Timeline.RECOVERY
                                && end < outage.to());
    }

    private boolean wasRejected(Publication message, Instance subscriber) {
        return separations(message.publisher(), subscriber, message.at(), now())
                .anyMatch(outage -> outage.kind() == Fault.Kind.REJECT || outage.kind() == Fault.Kind.REJECT_PAIR);
    }

    final Stream<Outage> separations(Instance one, Instance other, long from, long to) {
        return timeline.during(from, to).filter(outage -> outage.separates(one, other));
    }
}
