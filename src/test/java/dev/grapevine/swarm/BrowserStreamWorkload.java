package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;
import static dev.grapevine.swarm.Timeline.RECOVERY;
import static dev.grapevine.swarm.Timeline.TRANSFER;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import dev.grapevine.spring.web.MapEntry;
import dev.grapevine.spring.web.MergedStream;
import dev.grapevine.swarm.Publication.Source;
import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.unit.DataSize;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/** Pages with filtered, keyed, merged and map streams go offline and move between instances, whose clocks differ. */
@NullMarked
final class BrowserStreamWorkload extends Workload {

    private static final List<List<String>> PAGES = List.of(
            List.of("news/sport"),
            List.of("news/arts"),
            List.of("notices/ann"),
            List.of("notices/bob"),
            List.of(Site.ROOM),
            List.of("news/arts", "notices/ann", Site.FLAGS));

    /** An instance may take this long to find out that it lacks a publisher which a cursor names. */
    private static final long DISCOVERY = 5_000;

    /** The most bytes that a message and its key take in a small buffer. */
    private static final long SMALL_MESSAGE = 750;

    /** One channel of a page. */
    private static final class View {
        final BitSet received = new BitSet();
        final Map<Source, Long> latest = new HashMap<>();
        final List<Publication> awaited = new ArrayList<>();
        long openedAt = Instance.NEVER;
        long resetAt = -1;
    }

    private static final class Page {
        final Map<String, View> views = new LinkedHashMap<>();
        final Map<Object, Object> flags = new TreeMap<>();
        final Disposable.Swap connection = Disposables.swap();
        final List<String> channels;

        @Nullable Site site;

        @Nullable String cursor;

        long connectedAt;
        long offlineUntil;

        /** When it last had nothing to catch up with. */
        long settledAt;

        Page(List<String> channels) {
            this.channels = channels;
            channels.forEach(channel -> views.put(Site.name(channel), new View()));
        }

        @Override
        public String toString() {
            return "the page of " + channels + " on " + (site == null ? null : site.instance) + " since " + connectedAt;
        }
    }

    private final GrapevineStreamsProperties settings;
    private final SimulationRandom balancer = SimulationRandom.derive(plan.seed(), "pages");
    private final Map<Instance, Site> sites = new LinkedHashMap<>();
    private final List<Page> pages = PAGES.stream().map(Page::new).toList();
    private final List<Publication> sent = new ArrayList<>();
    private final Map<Source, Long> sequences = new HashMap<>();
    private final boolean hasSmallBuffer = balancer.nextInt(4) == 0;
    private final long retention = balancer.nextBoolean() ? 60_000 : 300_000;

    BrowserStreamWorkload(SwarmRun run) {
        super(run, Column.MESSAGES);
        GrapevineStreamsProperties defaults = GrapevineStreamsProperties.defaults();
        settings = new GrapevineStreamsProperties(
                defaults.heartbeat(),
                defaults.retry(),
                Duration.ofMillis(retention),
                hasSmallBuffer ? DataSize.ofKilobytes(64) : defaults.bufferSize(),
                defaults.maxClients());
        browse();
    }

    @Override
    void start(Instance instance) {
        long clockError = plan.has(Feature.CLOCK_SKEW) ? balancer.nextLong(maxClockError()) : 0;
        sites.put(instance, new Site(instance, settings, clockError, timeline));
        instance.exited.asMono().subscribe(null, null, () -> pages.stream()
                .filter(page -> page.site != null && page.site.instance.equals(instance))
                .forEach(page -> disconnect(page, 0)));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        Site site = Objects.requireNonNull(sites.get(instance));
        Page page = pages.get(random.nextInt(pages.size()));
        int action = random.nextInt(40);
        if (action == 0) {
            disconnect(page, random.nextLong(random.nextInt(8) == 0 ? 100_000 : 10_000));
        } else if (action < 4 && page.site != null && site.readyAt <= now()) {
            connect(page, site);
        } else if (action < 8) {
            String key = "flag-" + random.nextInt(3);
            Mono<Void> change = random.nextInt(3) == 0
                    ? site.flags.remove(key)
                    : site.flags.put(key, (random.nextInt(3) == 0 ? "hidden " : "shown ") + now());
            callLocal(instance, "a change of a flag", PROMPT, change);
        } else {
            publish(site, Site.CHANNELS.get(random.nextInt(Site.CHANNELS.size())), random);
        }
    }

    private void publish(Site site, String channel, SimulationRandom random) {
        Source source =
                new Source(site.instance, channel, random.nextInt(10) == 0 ? Priority.CRITICAL : Priority.NORMAL);
        Publication message = new Publication(sent.size(), source, sequences.merge(source, 1L, Long::sum), now());
        sent.add(message);
        String text = (hasSmallBuffer ? message.number() + " " + "x".repeat(500) : payload(message.number(), random))
                + " " + channel;
        callLocal(
                site.instance,
                "publish",
                PROMPT,
                site.topic(channel).publish(text, source.priority()).doOnSuccess(done -> {
                    for (Page page : pages) {
                        View view = page.views.get(Site.name(channel));
                        if (view != null && Math.max(view.openedAt, view.resetAt) < message.at()) {
                            view.awaited.add(message);
                            afterCost(message.at(), TRANSFER, () -> verifyPrompt(page, view, message));
                        }
                    }
                }));
    }

    /** Reconnects the pages as a load balancer would, and audits them before a later reset can excuse a loss. */
    private void browse() {
        after(500, () -> {
            List<Site> ready = sites.values().stream()
                    .filter(site -> site.readyAt <= now() && site.instance.served(now(), now()))
                    .toList();
            for (Page page : pages) {
                Site site = page.site;
                if (site == null && page.offlineUntil <= now() && !ready.isEmpty()) {
                    connect(page, ready.get(balancer.nextInt(ready.size())));
                } else if (site != null && page.connectedAt < now() - TRANSFER) {
                    verifyComplete(page, site.instance);
                    verifyFlags(page, site);
                }
            }
            browse();
        });
    }

    private void connect(Page page, Site site) {
        disconnect(page, 0);
        page.site = site;
        page.connectedAt = now();
        run.offer(Fault.Aim.HOLDER, site.instance);
        page.connection.update(site.instance
                .delay(1)
                .thenMany(site.connect(page.channels, page.cursor))
                .concatMap(event -> Mono.just(event).delayElement(Duration.ofMillis(1), run.cluster.scheduler()))
                .subscribe(event -> receive(page, event), run::fail, () -> {
                    audit.check(
                            "a stream ends only with its instance",
                            site.instance.leftAt <= now(),
                            () -> page + " ended at " + now());
                    disconnect(page, 0);
                }));
    }

    private void disconnect(Page page, long duration) {
        page.connection.update(Disposables.disposed());
        page.site = null;
        page.offlineUntil = now() + duration;
    }

    private void receive(Page page, MergedStream.Event event) {
        page.cursor = event.cursor() == null ? page.cursor : event.cursor();
        View view = page.views.get(event.stream());
        if (view == null) {
            return; // a heartbeat of the whole connection
        }
        view.openedAt = Math.min(view.openedAt, now());
        switch (event.kind()) {
            case RESET -> {
                verifyReset(page);
                view.resetAt = now();
                view.awaited.clear();
            }
            case SNAPSHOT -> page.flags.clear();
            case MESSAGE -> {
                if (event.value() instanceof MapEntry<?, ?> flag) {
                    page.flags.compute(flag.key(), (key, before) -> flag.value());
                } else {
                    receive(page, view, sent.get(number(String.valueOf(event.value()))));
                }
            }
            default -> {}
        }
    }

    private void receive(Page page, View view, Publication message) {
        Long previous = view.latest.put(message.source(), message.sequence());
        view.received.set(message.number());
        audit.check(
                "a page receives only its own messages",
                view.equals(page.views.get(Site.name(message.source().topic()))),
                () -> page + " received " + message);
        audit.check(
                "a page receives messages in order and once",
                previous == null || previous < message.sequence(),
                () -> page + " received " + message + " after #" + previous + " at " + now());
    }

    private void verifyPrompt(Page page, View view, Publication message) {
        Site site = page.site;
        if (site != null && page.connectedAt < message.at() && site.instance.served(message.at(), now())) {
            audit.check(
                    "a message reaches a page promptly",
                    view.received.get(message.number()) || view.resetAt >= message.at(),
                    () -> page + " lacks " + message + " at " + now(),
                    timeline.unlessUnhealthy(message.at(), message.publisher(), site.instance),
                    upTo("its replay waits for a silent member", () -> mayBeReplaying(page)));
        }
    }

    /** A topic that is not declared is replayed for its first client. */
    private boolean mayBeReplaying(Page page) {
        return page.channels.contains(Site.ROOM)
                && now() < page.connectedAt + DISCOVERY * plan.members()
                && timeline.during(page.connectedAt, now()).findAny().isPresent();
    }

    private void verifyComplete(Page page, Instance server) {
        if (!server.served(now(), now()) || mayBeReplaying(page)) {
            return;
        }
        for (View view : page.views.values()) {
            view.awaited.removeIf(message -> {
                boolean hasArrived = view.received.get(message.number());
                boolean isDue = hasArrived
                        || (message.isDue(server, run)
                                && (message.publisher().isRunning()
                                        || page.connectedAt < now() - DISCOVERY - TRANSFER));
                if (isDue) {
                    audit.check(
                            "a reset follows a page's loss",
                            hasArrived,
                            () -> page + " lacks " + message + " at " + now() + ", and was reset at " + view.resetAt,
                            upTo(
                                    "its publisher ended out of reach, after a reset",
                                    () -> message.isStranded(server, timeline)
                                            && view.resetAt >= message.cutOffSince(server, message.at(), timeline)),
                            unless(
                                    "its publisher was cut off before the instance started",
                                    () -> message.isFromStranger(server, timeline)),
                            unless(
                                    "a kill hid the first messages after a leave",
                                    () -> message.isFirstAfterLeave(sent.stream()
                                                    .filter(other -> other.at() > page.connectedAt
                                                            && view.received.get(other.number())))
                                            && message.isStranded(server, timeline)
                                            && (message.publisher().wasKilled
                                                    || timeline.during(message.at(), message.publisher().exitedAt)
                                                            .anyMatch(Outage::refusesConnections))));
                }
                return isDue;
            });
        }
        if (page.connectedAt < now() - DISCOVERY) {
            page.settledAt = now();
        }
    }

    private void verifyReset(Page page) {
        long from = page.settledAt - TRANSFER;
        boolean hasMoved = page.connectedAt > from - DISCOVERY;
        // An instance repeats a reset after a partition has healed, and for a page that arrives from another one.
        long earliest = from - (hasMoved ? 2 * retention : 2 * RECOVERY);
        audit.check(
                "only a fault resets a page",
                timeline.during(earliest, now())
                                .anyMatch(outage -> outage.kind() == Fault.Kind.KILL || outage.mayCauseRemovalBy(now()))
                        || timeline.hasLostMemberSince(earliest - RECOVERY),
                () -> page + " was reset at " + now() + ", and had settled at " + page.settledAt,
                unless(
                        "it was away for longer than the buffer lasts",
                        () -> hasMoved
                                && mayBeEvicted(from - settings.heartbeat().toMillis())),
                upTo("a critical message raced with a stop", () -> sent.stream()
                        .anyMatch(message -> message.at() > earliest
                                && message.racesWithStop(Math.min(now(), message.publisher().exitedAt)))),
                upTo(
                        "a fast clock hid whether its cursor precedes a departed publisher",
                        () -> hasMoved
                                && plan.has(Feature.CLOCK_SKEW)
                                && sent.stream()
                                        .anyMatch(message -> message.sequence() == 1
                                                && message.at()
                                                        > from
                                                                - settings.heartbeat()
                                                                        .toMillis()
                                                && message.publisher().leftAt <= now())),
                upTo(
                        "a publisher's first message on a topic followed its leave",
                        () -> hasMoved
                                && sent.stream()
                                        .anyMatch(message -> message.sequence() == 1
                                                && message.at() >= Math.max(from, message.publisher().leftAt))),
                unless("its topic was not declared", () -> page.channels.contains(Site.ROOM) && hasMoved),
                unless(
                        "an instance started alone, with no buffer to copy",
                        () -> hasMoved
                                && timeline.instances.stream()
                                        .filter(joiner -> joiner.startedAt > 0
                                                && Math.min(joiner.readyAt, joiner.exitedAt) > from - DISCOVERY)
                                        .anyMatch(joiner -> timeline.instances.stream()
                                                .noneMatch(
                                                        other -> other.served(joiner.startedAt, joiner.startedAt)))));
    }

    /** Unequal clocks shorten the retention by their difference. Each topic can keep over a quarter of the buffer. */
    private boolean mayBeEvicted(long cursorAt) {
        long messages =
                sent.stream().filter(message -> message.at() >= cursorAt).count();
        return now() - cursorAt > retention - maxClockError()
                || (hasSmallBuffer
                        && messages * SMALL_MESSAGE > settings.bufferSize().toBytes() / 4);
    }

    private long maxClockError() {
        return plan.has(Feature.CLOCK_SKEW) ? retention * 2 / 5 : 0;
    }

    /** A page must catch up with the map of its instance, unless that changes meanwhile. */
    private void verifyFlags(Page page, Site site) {
        if (page.channels.contains(Site.FLAGS)) {
            long began = now();
            Map<String, String> expected = new TreeMap<>(site.flags.snapshot());
            after(100, () -> {
                if (site.equals(page.site)
                        && page.connectedAt < began
                        && site.instance.served(began, now())
                        && expected.equals(site.flags.snapshot())) {
                    expected.entrySet().removeIf(flag -> !Site.isShown(new MapEntry<>(flag.getKey(), flag.getValue())));
                    audit.check(
                            "a page shows its instance's map",
                            page.flags.equals(expected),
                            () -> page + " shows " + page.flags + " instead of " + expected + " at " + now(),
                            unless("it was paused", () -> site.instance.pausedUntil > began - TRANSFER));
                }
            });
        }
    }

    /** The pages are audited throughout. */
    @Override
    void verify() {}

    /** The library refers to a resumed stream from a static table until it is cancelled. */
    @Override
    void close() {
        pages.forEach(page -> page.connection.dispose());
    }
}
