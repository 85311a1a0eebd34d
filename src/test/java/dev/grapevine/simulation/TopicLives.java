package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;

/** Members that publish, subscribe, fail and come back at random. The seed decides what happens. */
final class TopicLives {

    /** What all topics and members of a run have in common. */
    enum Kind {
        PLAIN,
        CAUSAL,
        ZONES,
        FEW_LINKS,

        /** Splits turn few links into full meshes, and their ends turn these into few links. */
        SPLITS
    }

    private static final List<String> TOPICS = List.of("a", "b", "c");
    private static final int STEPS = 200;
    private static final Duration CALM = Duration.ofSeconds(150);

    /** No message gives way to others, so whoever begins with what is retained begins with the first one. */
    private static final NodeSettings SETTINGS =
            NodeSettings.defaults().withDissemination(topics -> topics.withRetainedBytes(200 << 20));

    /** The two sides of a split hold only each other until they renew their links, which takes minutes by default. */
    private static final NodeSettings FEW_LINKS = SETTINGS.withOverlay(overlay -> overlay.withMaxPeers(6)
            .withViews(views -> views.withViews(4, 12).withRenewInterval(Duration.ofSeconds(30))));

    /** Half of the members are few enough for a full mesh. */
    private static final NodeSettings SPLITS = FEW_LINKS.withOverlay(overlay -> overlay.withMaxPeers(11));

    private final Kind kind;
    private final boolean isPartial;
    private final SimulationRandom random;
    private final SimulatedCluster cluster;
    private final Map<PublishedStream.Key, PublishedStream> streams = new LinkedHashMap<>();
    private final List<TopicSubscriber> subscribers = new ArrayList<>();

    /** Which lives of others each life of a member has seen. */
    private final Map<Origin, Set<Origin>> seen = new HashMap<>();

    TopicLives(Kind kind, long seed, String replay) {
        this.kind = kind;
        this.isPartial = kind == Kind.FEW_LINKS || kind == Kind.SPLITS;
        this.random = SimulationRandom.derive(seed, "topics");
        this.cluster = SimulatedCluster.builder()
                .members(isPartial ? 16 : 1 + random.nextInt(6))
                .zones(kind == Kind.ZONES ? new String[] {"x", "y"} : new String[0])
                .seed(seed)
                .settings(kind == Kind.SPLITS ? SPLITS : isPartial ? FEW_LINKS : SETTINGS)
                .replay(replay)
                .start();
    }

    /** Fails if a promise is broken. */
    void play() {
        cluster.onStart(this::begin);
        for (int step = 0; step < STEPS; step++) {
            cluster.advance(Duration.ofMillis(random.nextInt(300)));
            int member = random.nextInt(cluster.size());
            if (cluster.isRunning(member)) {
                publish(member);
                if (random.nextInt(10) == 0) {
                    subscribe(member);
                }
            }
            if (random.nextInt(20) == 0) {
                subscribers.get(random.nextInt(subscribers.size())).cancel();
            }
            if (random.nextInt(12) == 0) {
                breakSomething(random.nextInt(cluster.size()));
            }
        }
        cluster.heal();
        cluster.advance(CALM);
        streams.values().forEach(this::checkEnd);
        cluster.context().check();
    }

    /**
     * A member that never saw a short life of another cannot say that it is over. Beyond a full mesh nobody can say of a member that is
     * gone to which topics it published if nobody who is there heard it.
     */
    private void checkEnd(PublishedStream stream) {
        Origin publisher = stream.key().publisher();
        boolean lives = lives(publisher);
        stream.checkOrder();
        if (isPartial && !lives && stream.hearers().stream().noneMatch(this::lives)) {
            return;
        }
        for (TopicSubscriber subscriber : subscribers) {
            if (lives || seen.get(subscriber.life()).contains(publisher)) {
                subscriber.checkEnd(stream, lives);
            }
        }
    }

    private PublishedStream stream(PublishedStream.Key key) {
        return streams.computeIfAbsent(key, missing -> new PublishedStream(missing, cluster::report));
    }

    private boolean lives(Origin life) {
        return IntStream.range(0, cluster.size())
                .anyMatch(member ->
                        cluster.isRunning(member) && cluster.origin(member).equals(life));
    }

    private String anyTopic() {
        return TOPICS.get(random.nextInt(TOPICS.size()));
    }

    private Topic<String> topic(int member, String name) {
        Grapevine node = cluster.node(member);
        return kind == Kind.CAUSAL ? node.causalTopic(name, Codecs.utf8()) : node.topic(name, Codecs.utf8());
    }

    /** Mostly a few messages, at times many at once, or a source of them. */
    private void publish(int member) {
        String name = anyTopic();
        Priority priority = kind != Kind.CAUSAL && random.nextInt(5) == 0 ? Priority.CRITICAL : Priority.NORMAL;
        Origin publisher = cluster.origin(member);
        PublishedStream stream = stream(new PublishedStream.Key(publisher, name, priority));
        Topic<String> topic = topic(member, name);
        int way = random.nextInt(10);
        if (way == 0) {
            int count = 1 + random.nextInt(200);
            String source = "source" + stream.called();
            List<String> values = Stream.generate(() -> stream.next(source, length()))
                    .limit(count)
                    .toList();
            topic.publishAll(Flux.fromIterable(values), priority)
                    .subscribe(nothing -> {}, error -> refused(publisher, error), () -> stream.take(count));
            return;
        }
        for (int left = way == 1 ? 50 : 1 + random.nextInt(3); left > 0; left--) {
            int length = length();
            topic.publish(stream.next(length > 48 << 10 ? "large" : "small", length), priority)
                    .subscribe(nothing -> {}, error -> refused(publisher, error), () -> stream.take(1));
        }
    }

    private void refused(Origin publisher, Throwable error) {
        if (lives(publisher)) {
            cluster.report(publisher + " did not publish: " + error);
        }
    }

    /** Large messages, which are fetched in pieces, are rare. */
    private int length() {
        int kindOfLength = random.nextInt(100);
        if (kindOfLength < 2) {
            return 50_000 + random.nextInt(100_000);
        }
        return random.nextInt(kindOfLength < 10 ? 20_000 : 100);
    }

    private void subscribe(int member) {
        String name = anyTopic();
        Start start = kind != Kind.CAUSAL && random.nextInt(3) == 0 ? Start.RETAINED : Start.NOW;
        boolean isAllRetained = !isPartial; // there neighbours are asked, who may have come late
        TopicSubscriber subscriber =
                new TopicSubscriber(cluster, random, this::stream, member, name, start, isAllRetained);
        subscribers.add(subscriber);
        for (int other = 0; other < cluster.size(); other++) {
            if (other == member || (sees(member, other) && sees(other, member))) {
                subscriber.meet(cluster.origin(other));
            }
        }
        subscriber.subscribe(topic(member, name));
    }

    private boolean sees(int one, int other) {
        return cluster.isRunning(one)
                && cluster.isRunning(other)
                && cluster.node(one).members().stream()
                        .anyMatch(member -> member.origin().equals(cluster.origin(other)));
    }

    private void begin(int member, Grapevine node) {
        Origin life = cluster.origin(member);
        seen.put(life, new HashSet<>());
        subscribe(member);
        subscribe(member);
        node.membership().subscribe(event -> follow(life, event));
    }

    /** Whoever a publisher sees join is owed what it publishes from then on, until one of them removes the other. */
    private void follow(Origin life, MembershipEvent event) {
        Origin other = event.member().origin();
        seen.get(life).add(other);
        for (TopicSubscriber subscriber : subscribers) {
            switch (event.type()) {
                case JOINED, UPDATED -> {
                    if (subscriber.life().equals(other)) {
                        subscriber.meet(life);
                    }
                }
                case LEFT, DIED -> {
                    if (subscriber.life().equals(other)) {
                        subscriber.part(life);
                    } else if (subscriber.life().equals(life)) {
                        subscriber.part(other);
                    }
                }
                default -> {}
            }
        }
    }

    private void breakSomething(int member) {
        // Whoever remains is given all.
        switch (kind == Kind.SPLITS ? 2 + random.nextInt(5) : random.nextInt(8)) {
            case 0 -> {
                if (cluster.isRunning(member)) {
                    subscribers.forEach(subscriber -> subscriber.publisherCrashed(cluster.origin(member)));
                }
                cluster.crash(member);
            }
            case 1 -> cluster.stop(member);
            case 2, 3 -> IntStream.range(0, cluster.size()).forEach(cluster::restart);
            case 4 -> {
                if (cluster.isRunning(member)) {
                    cluster.stall(member, Duration.ofMillis(random.nextInt(12_000)));
                }
            }
            case 5 -> split();
            case 6 -> cluster.heal();
            default -> cluster.faults().clock(member, Duration.ofHours(random.nextInt(3) - 1));
        }
    }

    private void split() {
        Set<Integer> one = new TreeSet<>();
        Set<Integer> other = new TreeSet<>();
        IntStream.range(0, cluster.size()).forEach(member -> (random.nextBoolean() ? one : other).add(member));
        cluster.partition(one, other);
    }
}
