package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A member that publishes and writes all the time and keeps account of what comes. It is compiled with this version and runs
 * with the latest release too, so it may use only that release's API.
 *
 * <p>Accounts are {@code name=number} pairs. A stream is named by its topic, priority and publisher, and its number is the
 * last sequence that came or was announced as missing; {@code entries:} and a member's name stand for how many entries
 * of that member the map has.
 */
final class RollingMember {

    /** Asks for everything that it has. */
    static final String ACCOUNT = "!account";

    /** Asks what others must have of it. */
    static final String PUBLISHED = "!published";

    /** As {@link #PUBLISHED}, and ends its publishing and writing before. */
    static final String REST = "!rest";

    /** As {@link #REST}; then the member stops at once, and its process ends. */
    static final String STOP = "!stop";

    static final String ENTRIES = "entries:";

    /** Followed by a member's name, how many of its updates the atomic map holds. Only members with storage update it. */
    static final String UPDATES = "updates:";

    /** The property of the storage directory of one of three expected members; without it there is no storage. */
    static final String DIRECTORY = "process.directory";

    /** How many files of its storage directory were damaged. */
    static final String DAMAGED = "damaged";

    /** How often something came in the wrong order, twice or changed. */
    static final String WRONG = "wrong";

    /** How many messages were announced as missing; followed by a stream, how many of it. */
    static final String MISSED = "missed";

    /** How often it was sent the state of the map as a whole. */
    static final String TRANSFERRED = "transferred";

    /** Equal maps give equal numbers. */
    static final String CONTENT = "content";

    /** How many members have started. */
    static final String LIVES = "lives";

    /** How often a link took the place of another to the same member, or a further one was opened. */
    static final String LINKED = "linked";

    /** How often there was one link fewer. */
    static final String UNLINKED = "unlinked";

    /** The property of the folder with {@code tls.crt}, {@code tls.key} and {@code ca.crt}; without it there is no TLS. */
    static final String TLS = "process.tls";

    /** The property of the {@link Tls.Mode}, if it is not the default. Without a folder, it applies to the secret. */
    static final String MODE = "process.tls.mode";

    /** How many links have no TLS; only members with TLS know. */
    static final String PLAIN = "plain";

    /** How many members have shown a certificate; as {@link #PLAIN}, it is told up to a second late. */
    static final String SECURED = "secured";

    /** 1 if the member is ready, else 0. */
    static final String READY = "ready";

    /** How many connections a member with TLS has counted as refused. */
    static final String REFUSED = "refused";

    /**
     * How many connections and frames it has rejected, except for the second link of a simultaneous dial; followed by a
     * reason, how many for it.
     */
    static final String REJECTED = "rejected";

    /** 1 if it reports no isolation, flapping or divergence, else 0. */
    static final String HEALTHY = "healthy";

    private static final boolean HAS_STORAGE = System.getProperty(DIRECTORY) != null;
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration PERIOD = Duration.ofMillis(50);
    private static final int LARGE_EVERY = 10;
    private static final String LARGE = " ".repeat(100_000);

    /**
     * Less than each member's first write, so that newcomers are sent the state and not only operations. It also limits the
     * live writes that a newcomer buffers until then, so a much smaller log makes a slow newcomer count rejections.
     */
    private static final int LOG_BYTES = 96 << 10;

    private final Grapevine node;
    private final Topic<String> small;
    private final Topic<String> large;
    private final Topic<String> causal;
    private final ReplicatedMap<String, String> map;
    private final Map<String, Long> settled = new ConcurrentSkipListMap<>();
    private final LongAdder wrong = new LongAdder();
    private final Map<String, Long> missed = new ConcurrentSkipListMap<>();
    private final Seen seen;
    private volatile boolean resting;
    private volatile long round;

    private RollingMember(Grapevine node, Seen seen) {
        this.node = node;
        this.seen = seen;
        small = listenedTo(node.topic("small", Codecs.utf8()));
        large = listenedTo(node.topic("large", Codecs.utf8()));
        causal = listenedTo(node.causalTopic("causal", Codecs.utf8()));
        map = node.map("written", Codecs.utf8());
    }

    /** Name, address to listen on, seeds. */
    public static void main(String[] args) throws IOException {
        Seen seen = new Seen();
        GrapevineBuilder builder = Grapevine.builder("rolling")
                .name(args[0])
                .bind(args[1])
                .seeds(Arrays.asList(args).subList(2, args.length))
                .settings(settings -> settings.withAntiEntropy(stores -> stores.withLogBytes(LOG_BYTES)))
                .observer(seen);
        String folder = System.getProperty(TLS);
        if (folder != null) {
            secure(builder, Path.of(folder));
        } else if (System.getProperty(MODE) != null) {
            builder.tls(Tls.secret("rolling", System.getenv("GRAPEVINE_SECRET"))
                    .withMode(Tls.Mode.valueOf(System.getProperty(MODE))));
        }
        if (HAS_STORAGE) {
            builder.storage(Path.of(System.getProperty(DIRECTORY))).expectedMembers(3);
        }
        Grapevine node = builder.build();
        node.membership().subscribe(event -> tell(event.type().toString(), event.member()));
        RollingMember member = new RollingMember(node, seen);
        node.start().block(PATIENCE);
        seen.isLoading = false;
        if (HAS_STORAGE) {
            node.ready().block(PATIENCE);
        }
        node.counter(LIVES).add(1).block(PATIENCE);
        member.map.put("first of " + args[0], LARGE).block(PATIENCE);
        member.run();
        Runtime.getRuntime().halt(0);
    }

    /** What the node tells of itself. */
    private static final class Seen implements GrapevineObserver {

        private final LongAdder transferred = new LongAdder();
        private final LongAdder linked = new LongAdder();
        private final LongAdder unlinked = new LongAdder();
        private final Map<String, Long> rejected = new ConcurrentSkipListMap<>();
        private int links;

        /** Peers dial a known address while its new member still loads its directory, and are told to retry. */
        private volatile boolean isLoading = HAS_STORAGE;

        @Override
        public void rejected(RejectReason reason, String detail) {
            if (reason != RejectReason.DUPLICATE_LINK && !(isLoading && reason == RejectReason.NOT_READY)) {
                rejected.merge(REJECTED + ":" + reason, 1L, Long::sum);
            }
        }

        @Override
        public void protocol(ProtocolEvent event, long count) {
            if (event == ProtocolEvent.STATE_TRANSFERRED) {
                transferred.add(count);
            }
        }

        @Override
        public void linksChanged(int count) {
            (count < links ? unlinked : linked).increment();
            links = count;
        }
    }

    private boolean isHealthy() {
        NodeHealth health = node.currentHealth();
        return !health.isolated()
                && !health.linksFlapping()
                && health.flapping().isEmpty()
                && health.diverged().isEmpty();
    }

    private static void secure(GrapevineBuilder builder, Path folder) {
        builder.tls(Tls.files(folder.resolve("tls.crt"), folder.resolve("tls.key"), folder.resolve("ca.crt"))
                .withMode(Tls.Mode.valueOf(System.getProperty(MODE, "REQUIRED"))));
    }

    private Map<String, Long> links() {
        TlsStatus status = node.currentTls().orElseThrow();
        return Map.of(
                REFUSED,
                status.refused().values().stream().mapToLong(Long::longValue).sum(),
                PLAIN,
                (long) status.plainLinks(),
                SECURED,
                (long) status.peers().size());
    }

    /** Until it is told to stop, or the test that started it has ended. */
    private void run() throws IOException {
        Mono<Void> traffic = Flux.interval(PERIOD)
                .onBackpressureDrop()
                .takeWhile(tick -> !resting)
                .concatMap(tick -> publishAndWrite(++round))
                .then()
                .cache();
        traffic.subscribe();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            if (line.equals(REST) || line.equals(STOP)) {
                resting = true;
                traffic.block(PATIENCE);
            }
            answer(line, line.equals(ACCOUNT) ? account() : published());
            if (line.equals(STOP)) {
                node.stop().block(PATIENCE);
                return;
            }
        }
    }

    private void answer(String question, Map<String, Long> account) {
        tell(question + " " + format(account), node.self());
    }

    private Publisher<Void> publishAndWrite(long number) {
        String key = node.self().name() + "/";
        Mono<Void> now = Flux.concat(
                        small.publish("" + number),
                        small.publish("" + number, Priority.CRITICAL),
                        causal.publish(number + causes()),
                        map.put(key + number, "written by " + key),
                        map.put("latest", key + number),
                        HAS_STORAGE ? countUpdate() : Mono.<Void>empty())
                .then();
        // A removal waits for the initial sync, which would stall the rounds of a refused member.
        Mono<Void> remove = map.remove(key + (number - 1));
        Mono<Void> removal = node.initialSync().isReady() ? remove : Mono.fromRunnable(remove::subscribe);
        return number % LARGE_EVERY != 0
                ? now
                : now.then(large.publish(number / LARGE_EVERY + LARGE)).then(removal);
    }

    /** All members contend for one key, whose value has a word for each member that has updated it. */
    private Mono<Void> countUpdate() {
        return atomicMap()
                .update(UPDATES, value -> {
                    Map<String, Long> counts = value == null ? new TreeMap<>() : parse(value);
                    counts.merge(UPDATES + node.self().name(), 1L, Long::sum);
                    return format(counts);
                })
                .then();
    }

    private AtomicMap<String, String> atomicMap() {
        return node.atomicMap("updated", Codecs.utf8(), Replicas.majority());
    }

    private static String format(Map<String, Long> account) {
        return account.entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
    }

    static Map<String, Long> parse(String account) {
        return Arrays.stream(account.split(" "))
                .map(pair -> pair.split("="))
                .collect(Collectors.toMap(pair -> pair[0], pair -> Long.parseLong(pair[1]), Long::sum, TreeMap::new));
    }

    /** What this member has been given of the causal topic, which nobody may be given later than what it says now. */
    private String causes() {
        return settled.entrySet().stream()
                .filter(stream -> stream.getKey().startsWith("causal"))
                .map(stream -> " " + stream)
                .collect(Collectors.joining());
    }

    private Topic<String> listenedTo(Topic<String> topic) {
        topic.with(SubscriberOptions.defaults().withBuffer(Topic.DEFAULT_BUFFER, Overflow.DROP_OLDEST))
                .deliveries()
                .subscribe(this::take);
        return topic;
    }

    private void take(Delivery<String> delivery) {
        if (delivery instanceof Message<String> message) {
            String[] words = message.value().split(" ");
            check(Long.parseLong(words[0]) == message.sequence());
            Arrays.stream(words).skip(1).forEach(cause -> {
                String[] stream = cause.split("=");
                check(settled.getOrDefault(stream[0], Long.MAX_VALUE) >= Long.parseLong(stream[1]));
            });
            settle(
                    stream(message.topic(), message.priority(), message.publisher()),
                    message.sequence(),
                    message.sequence());
        } else if (delivery instanceof Gap<String> gap) {
            String stream = stream(gap.topic(), gap.priority(), gap.publisher());
            missed.merge(MISSED + stream, gap.count(), Long::sum);
            settle(stream, gap.from(), gap.to());
        }
    }

    private void settle(String stream, long from, long to) {
        Long last = settled.put(stream, to);
        check(last == null || last + 1 == from);
    }

    private void check(boolean right) {
        if (!right) {
            wrong.increment();
        }
    }

    private static String stream(String topic, Priority priority, Origin publisher) {
        return topic + ":" + priority + ":" + publisher.id() + "@" + publisher.epoch();
    }

    /** As {@link MemberMain} tells, which may use more than the released version has. */
    static void tell(String what, Member about) {
        System.out.println(String.join(
                " ",
                MemberMain.MARK,
                "" + System.currentTimeMillis(),
                about.name(),
                "" + about.id(),
                "" + about.origin().epoch(),
                what));
    }

    /** What others must have of it. */
    private Map<String, Long> published() {
        Member self = node.self();
        Origin origin = self.origin();
        Map<String, Long> published = new TreeMap<>(Map.of(
                stream("small", Priority.NORMAL, origin),
                round,
                stream("small", Priority.CRITICAL, origin),
                round,
                stream("causal", Priority.NORMAL, origin),
                round,
                stream("large", Priority.NORMAL, origin),
                round / LARGE_EVERY,
                ENTRIES + self.name(),
                round - round / LARGE_EVERY));
        if (HAS_STORAGE && round > 0) {
            published.put(UPDATES + self.name(), round);
        }
        return published;
    }

    private Map<String, Long> account() {
        Map<String, Long> account = new TreeMap<>(settled);
        Map<String, String> entries = map.snapshot();
        entries.keySet().stream()
                .filter(key -> key.contains("/"))
                .forEach(key -> account.merge(ENTRIES + key.substring(0, key.indexOf('/')), 1L, Long::sum));
        account.put(CONTENT, (long) entries.hashCode());
        account.put(LIVES, node.counter(LIVES).value());
        account.put(READY, node.initialSync().isReady() ? 1L : 0L);
        account.put(HEALTHY, isHealthy() ? 1L : 0L);
        if (node.currentTls().isPresent()) {
            account.putAll(links());
        }
        if (HAS_STORAGE) {
            atomicMap()
                    .get(UPDATES)
                    .map(RollingMember::parse)
                    .blockOptional(PATIENCE)
                    .ifPresent(account::putAll);
            account.put(DAMAGED, (long)
                    node.currentStorage().orElseThrow().damagedFiles().size());
        }
        account.put(WRONG, wrong.sum());
        account.putAll(missed);
        account.put(MISSED, missed.values().stream().mapToLong(Long::longValue).sum());
        account.put(TRANSFERRED, seen.transferred.sum());
        account.putAll(seen.rejected);
        account.put(
                REJECTED,
                seen.rejected.values().stream().mapToLong(Long::longValue).sum());
        account.put(LINKED, seen.linked.sum());
        account.put(UNLINKED, seen.unlinked.sum());
        return account;
    }
}
