package dev.grapevine.simulation;

import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A subscriber of random kind, buffer and pace, which fails now and then, and compares what it is given with what it is owed. */
final class TopicSubscriber {

    private enum Way {
        MESSAGES,
        DELIVERIES,
        HANDLE,
        ACKNOWLEDGEABLE
    }

    private final SimulatedCluster cluster;
    private final SimulationRandom random;
    private final Function<PublishedStream.Key, PublishedStream> streams;
    private final Map<PublishedStream.Key, OwedStream> owed = new LinkedHashMap<>();
    private final int member;
    private final Origin life;
    private final String topic;
    private final boolean isOwedAll;
    private final Way way;
    private final SubscriberOptions options;
    private final Duration pause;
    private final Duration since;
    private final Disposable.Swap subscription = Disposables.swap();

    TopicSubscriber(
            SimulatedCluster cluster,
            SimulationRandom random,
            Function<PublishedStream.Key, PublishedStream> streams,
            int member,
            String topic,
            Start start,
            boolean isAllRetained) {
        this.cluster = cluster;
        this.random = random;
        this.streams = streams;
        this.member = member;
        this.life = cluster.origin(member);
        this.topic = topic;
        this.isOwedAll = start == Start.RETAINED && isAllRetained;
        this.since = cluster.time();
        this.way = Way.values()[random.nextInt(Way.values().length)];
        this.pause = Duration.ofMillis(random.nextInt(3) == 0 ? 1 + random.nextInt(20) : 0);
        int buffer = random.nextInt(3) == 0 ? 1 + random.nextInt(30) : Topic.DEFAULT_BUFFER;
        this.options = SubscriberOptions.defaults()
                .withStart(start)
                .withBuffer(buffer, random.nextBoolean() ? Overflow.DROP_OLDEST : Overflow.DROP_NEWEST)
                .withTimeout(Duration.ofMillis(500))
                .withBackoff(Duration.ofMillis(10), Duration.ofMillis(100))
                .withMaxAttempts(OwedStream.ATTEMPTS);
    }

    Origin life() {
        return life;
    }

    void subscribe(Topic<String> plain) {
        Topic<String> chosen = plain.with(options);
        Flux<?> given =
                switch (way) {
                    case MESSAGES -> paced(chosen.messages().doOnNext(this::given));
                    case DELIVERIES -> paced(chosen.deliveries().doOnNext(this::given));
                    case HANDLE -> chosen.handle(this::handle).doOnNext(this::unhandled);
                    case ACKNOWLEDGEABLE -> chosen.acknowledgeable().doOnNext(this::answer);
                };
        subscription.update(given.subscribe(next -> {}, error -> ended("with " + error), () -> ended("")));
    }

    void cancel() {
        subscription.dispose();
    }

    private boolean isActive() {
        return !subscription.isDisposed()
                && cluster.isRunning(member)
                && cluster.origin(member).equals(life);
    }

    private void ended(String how) {
        if (isActive()) {
            broken("ended " + how);
        }
    }

    private void broken(String what) {
        cluster.report(this + " " + what);
    }

    @Override
    public String toString() {
        return "subscriber of " + life + " to " + topic + " by " + way + " since " + since + ", pause " + pause + ", "
                + options.start() + ", buffer " + options.buffer() + " "
                + options.overflow();
    }

    /** The publisher has seen this member join, or this subscriber was added while they saw each other. */
    void meet(Origin publisher) {
        for (Priority priority : Priority.values()) {
            OwedStream stream = owed(new PublishedStream.Key(publisher, topic, priority));
            stream.owe(isOwedAll ? 1 : stream.published().called() + 1);
        }
    }

    /** One of the two members has removed the other. */
    void part(Origin publisher) {
        for (Priority priority : Priority.values()) {
            owed(new PublishedStream.Key(publisher, topic, priority)).part();
        }
    }

    void publisherCrashed(Origin publisher) {
        for (Priority priority : Priority.values()) {
            owed(new PublishedStream.Key(publisher, topic, priority)).loseHistory();
        }
    }

    private OwedStream owed(PublishedStream.Key key) {
        return owed.computeIfAbsent(key, missing -> new OwedStream(streams.apply(missing), this::broken));
    }

    private Flux<?> paced(Flux<?> given) {
        return pause.isZero() ? given : given.concatMap(next -> pause(), 1);
    }

    private Mono<?> pause() {
        return pause.isZero() ? Mono.empty() : Mono.delay(pause, cluster.scheduler());
    }

    private void given(Delivery<String> delivery) {
        if (!isActive()) {
            return;
        }
        if (delivery instanceof Message<String> message) {
            PublishedStream.Key key = PublishedStream.Key.of(message);
            OwedStream stream = owed(key);
            if (way == Way.MESSAGES) {
                stream.hideGapBefore(message.sequence());
            }
            stream.message(message.sequence());
            stream.published().give(message.sequence(), message.value());
            stream.published().hearers().add(life);
        } else if (delivery instanceof Gap<String> gap) {
            OwedStream stream = owed(new PublishedStream.Key(gap.publisher(), gap.topic(), gap.priority()));
            if (gap.reason() == Gap.Reason.GIVEN_UP) {
                stream.giveUp(gap.to());
            } else {
                stream.gap(gap);
            }
        }
    }

    /** Takes a message, and decides whether it is handled. */
    private boolean succeeds(Message<String> message) {
        given(message);
        OwedStream stream = owed(PublishedStream.Key.of(message));
        boolean success = random.nextInt(40) > 0;
        if (success) {
            stream.succeed();
        } else {
            stream.fail(message.sequence());
        }
        return success;
    }

    private @Nullable Publisher<?> handle(Message<String> message) {
        if (succeeds(message)) {
            return pause();
        }
        return switch (random.nextInt(4)) {
            case 0 -> throw new IllegalStateException("The handler throws");
            case 1 -> null;
            case 2 -> Mono.never();
            default -> Mono.error(new IllegalStateException("The handler fails"));
        };
    }

    private void unhandled(Unhandled<String> unhandled) {
        if (!isActive()) {
            return;
        }
        if (unhandled.delivery() instanceof Message<String> message) {
            owed(PublishedStream.Key.of(message)).giveUp(message.sequence());
        } else {
            given(unhandled.delivery());
        }
    }

    private void answer(Acknowledgeable<String> question) {
        if (!(question.delivery() instanceof Message<String> message)) {
            given(question.delivery());
        } else if (succeeds(message)) {
            pause().doOnTerminate(question::acknowledge).subscribe();
        } else if (random.nextBoolean()) {
            question.reject();
        }
    }

    /** Call it when all has been calm for long. Whoever hides gaps may have missed anything. */
    void checkEnd(PublishedStream stream, boolean publisherLives) {
        if (!isActive() || way == Way.MESSAGES || !stream.key().topic().equals(topic)) {
            return;
        }
        OwedStream owing = owed(stream.key());
        OwedStream normal = owed(new PublishedStream.Key(stream.key().publisher(), topic, Priority.NORMAL));
        // Whoever is cut off before it hears of critical messages is told only that there may be others.
        if (publisherLives || owing.hasBegun() || !normal.isToldOfMore()) {
            owing.checkEnd(publisherLives);
        }
    }
}
