package dev.grapevine.swarm;

import static dev.grapevine.spring.session.SimulatedRepository.PRINCIPAL;
import static dev.grapevine.spring.session.SimulatedRepository.changeId;
import static dev.grapevine.spring.session.SimulatedRepository.id;

import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.spring.session.SimulatedRepository;
import dev.grapevine.spring.web.WallClock;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;
import reactor.core.publisher.Mono;

/** Browsers log in, send concurrent requests to any instance, and log out or go idle. Each request checks its session. */
@NullMarked
final class SessionWorkload extends ReadLeaseWorkload {

    /** The ids of a session: before its login, after it, after a logout under WebFlux, and from a slow request. */
    private static final int ANONYMOUS = 0;

    private static final int LOGGED_IN = 1;
    private static final int LOGGED_OUT = 2;
    private static final int ROTATED = 3;

    /** Exceeds every error of a clock. */
    private static final Duration LONG_TIMEOUT = Duration.ofDays(1);

    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);
    private static final long MAX_LATENESS = 60_000;

    /** Each instance counts in an attribute of its own. */
    private record Update(int value, Copies copies) {}

    private static final class Visit {
        final int number;
        final Copies login;
        final List<Update> updates = new ArrayList<>();
        boolean isEnding;
        boolean isDeleted;

        @Nullable Copies logout;

        Visit(int number, Copies login) {
            this.number = number;
            this.login = login;
        }
    }

    /** A session that is used once more after its creation, and then expires. */
    private record Idle(int number, long accessedAt, long savedAt, Copies access) {}

    private record Listener(Instance instance, int session) {}

    private final Map<Instance, SimulatedRepository> repositories = new HashMap<>();
    private final Map<Integer, Visit> byNumber = new HashMap<>();
    private final List<Visit> visits = new ArrayList<>();
    private final Map<Integer, Idle> idle = new HashMap<>();
    private final Map<Listener, List<String>> events = new LinkedHashMap<>();
    private @Nullable Visit lastChanged;
    private int lastNumber;

    SessionWorkload(SwarmRun run) {
        super(run);
    }

    @Override
    void start(Instance instance) {
        repositories.put(
                instance,
                new SimulatedRepository(
                        instance.node,
                        new WallClock(instance.scheduler, () -> run.clocks.error(instance.host), () -> {}),
                        true,
                        (session, event) -> onEvent(instance, session, event)));
    }

    @Override
    void write(Instance instance, SimulationRandom random) {
        List<Visit> open = recent().stream().filter(visit -> !visit.isEnding).toList();
        if (random.nextInt(16) == 0) {
            goIdle(instance, random);
        } else if (open.size() < 2) {
            logIn(instance, random);
        } else {
            Visit visit = pick(open, random);
            boolean isLogout = random.nextInt(4) == 0;
            request(
                    instance,
                    visit,
                    LOGGED_IN,
                    session -> visit.isEnding
                            ? Mono.empty()
                            : isLogout
                                    ? logOut(instance, visit, session, random)
                                    : update(instance, visit, session, random));
        }
    }

    private void logIn(Instance instance, SimulationRandom random) {
        SimulatedRepository sessions = repositories.get(instance);
        int number = ++lastNumber;
        Session session = sessions.create(id(number, ANONYMOUS), LONG_TIMEOUT);
        Mono<?> login = Mono.defer(() -> {
            long began = now();
            changeId(session, id(number, LOGGED_IN));
            session.setAttribute(PRINCIPAL, "user " + number);
            return sessions.save(session).doOnSuccess(done -> {
                Visit visit = new Visit(number, completed(instance, began));
                visits.add(visit);
                byNumber.put(number, visit);
                changed(visit, random);
            });
        });
        callSessions(instance, "a login", sessions.save(session).then(login));
    }

    private Mono<?> update(Instance instance, Visit visit, Session session, SimulationRandom random) {
        return instance.delay(random.nextInt(100)).flatMap(handled -> {
            long began = now();
            int value = ++lastNumber;
            session.setAttribute(instance.toString(), value);
            return repositories.get(instance).save(session).doOnSuccess(done -> {
                visit.updates.add(new Update(value, completed(instance, began)));
                changed(visit, random);
            });
        });
    }

    /** A slow request has loaded the session before the logout, and saves it under a new id at about the same time. */
    private Mono<?> logOut(Instance instance, Visit visit, Session session, SimulationRandom random) {
        visit.isEnding = true;
        visit.isDeleted = random.nextBoolean();
        Instance other = pick(running(), random);
        SimulatedRepository slow = repositories.get(other);
        other.delay(0)
                .then(slow.find(session.getId()))
                .delayUntil(loaded -> other.delay(random.nextInt(2_000)))
                // Deleting a replaced id ends nothing.
                .filter(loaded -> other.makesCalls && (!visit.isDeleted || visit.logout != null))
                .doOnNext(loaded -> changeId(loaded, id(visit.number, ROTATED)))
                .flatMap(slow::save)
                .onErrorComplete()
                .subscribe();
        SimulatedRepository sessions = repositories.get(instance);
        Mono<Void> logout = Mono.defer(() -> {
            session.removeAttribute(PRINCIPAL);
            changeId(session, id(visit.number, LOGGED_OUT));
            return sessions.save(session);
        });
        long began = now();
        return (visit.isDeleted ? sessions.delete(session.getId()) : logout).doOnSuccess(done -> {
            visit.logout = completed(instance, began);
            changed(visit, random);
        });
    }

    /** The second request writes only its access time, which waits for no other instance. */
    private void goIdle(Instance instance, SimulationRandom random) {
        SimulatedRepository sessions = repositories.get(instance);
        int number = ++lastNumber;
        String id = id(number, ANONYMOUS);
        sessions.save(sessions.create(id, SHORT_TIMEOUT))
                .then(instance.delay(random.nextLong(SHORT_TIMEOUT.toMillis())))
                .filter(due -> instance.makesCalls)
                .map(due -> now())
                .flatMap(began -> sessions.find(id).delayUntil(sessions::save).map(saved -> began))
                .onErrorComplete()
                .subscribe(began -> {
                    Idle session = new Idle(number, began, now(), new Copies(timeline, instance, List.of()));
                    idle.put(number, session);
                    after(SHORT_TIMEOUT.toMillis() - 100, () -> findIdle(session, random));
                    after(SHORT_TIMEOUT.toMillis() + MAX_LATENESS, () -> findIdle(session, random));
                });
    }

    private void findIdle(Idle session, SimulationRandom random) {
        for (Instance reader : timeline.servingSince(now())) {
            reader.delay(random.nextInt(20))
                    .then(repositories.get(reader).find(id(session.number, ANONYMOUS)))
                    .hasElement()
                    .onErrorComplete()
                    .subscribe(isPresent -> checkExpiry(reader, session, !isPresent));
        }
    }

    private void checkExpiry(Instance reader, Idle session, boolean isExpired) {
        long early = session.accessedAt + SHORT_TIMEOUT.toMillis() - now();
        long late = now() - session.savedAt - SHORT_TIMEOUT.toMillis() - MAX_LATENESS;
        long error = isExpired ? early : late;
        audit.check(
                "a session expires on time",
                error <= 0,
                () -> reader + " at " + now() + " is off by " + error + " ms for " + session,
                Audit.upTo(
                        Clocks.UNCORRECTED,
                        () -> error
                                <= run.clockSkew()
                                        + run.clocks.errorSince(session.accessedAt - SHORT_TIMEOUT.toMillis())),
                Audit.unless(
                        "the last access had not replicated",
                        () -> early > 0 && !session.access.isHeldBy(reader, now() - PROMPT)));
    }

    private void changed(Visit visit, SimulationRandom random) {
        lastChanged = visit;
        readEverywhere(random);
    }

    @Override
    void read(Instance reader, SimulationRandom random) {
        if (lastChanged != null) {
            Visit visit = random.nextBoolean() ? lastChanged : pick(random.nextBoolean() ? recent() : visits, random);
            switch (random.nextInt(12)) {
                case 0 -> findByPrincipal(reader, visit);
                case 1 -> request(reader, visit, ANONYMOUS, session -> Mono.empty());
                case 2 -> request(reader, visit, ROTATED, session -> Mono.empty());
                default -> request(reader, visit, LOGGED_IN, session -> Mono.empty());
            }
        }
    }

    private void findByPrincipal(Instance reader, Visit visit) {
        long began = now();
        Copies logout = visit.logout;
        Mono<Boolean> search = repositories
                .get(reader)
                .findByPrincipal("user " + visit.number, id(visit.number, LOGGED_IN))
                .hasElement()
                .doOnNext(isListed -> {
                    if (logout != null) {
                        expect("a logout holds", !isListed, reader, began, logout);
                    } else if (!visit.isEnding) {
                        expect("a user's sessions are found", isListed, reader, began, visit.login);
                    }
                });
        callSessions(reader, "a session's request", search);
    }

    private void request(Instance reader, Visit visit, int generation, Function<Session, Mono<?>> handler) {
        long began = now();
        Copies logout = visit.logout;
        int updates = visit.updates.size();
        Mono<Session> found = repositories
                .get(reader)
                .find(id(visit.number, generation))
                .doOnSuccess(session -> {
                    if (logout != null) {
                        expect("a logout holds", session == null, reader, began, logout);
                    } else if (generation == ANONYMOUS) {
                        expect("a login ends the former id", session == null, reader, began, visit.login);
                    } else if (generation == LOGGED_IN && !visit.isEnding) {
                        boolean isLoggedIn = session != null && session.getAttribute(PRINCIPAL) != null;
                        expect("a login holds", isLoggedIn, reader, began, visit.login);
                        for (Update update : session == null ? List.<Update>of() : visit.updates.subList(0, updates)) {
                            boolean isKept =
                                    session.getAttributeOrDefault(update.copies.writer.toString(), 0) >= update.value;
                            expect("requests keep each other's attributes", isKept, reader, began, update.copies);
                        }
                    }
                });
        callSessions(reader, "a session's request", found.flatMap(handler));
    }

    private void expect(String promise, boolean holds, Instance reader, long began, Copies write) {
        audit.check(
                promise,
                holds,
                () -> reader + " from " + began + " to " + now() + " missed " + write,
                unlessRefounded(reader, began, write),
                unlessCutOff(reader, began, write));
    }

    /**
     * With fewer than three voters, or if the absent ones have ended, a read asks half of the members, and at least one
     * other. It can miss a write if so many lack it, because they were cut off from the writer or have lost all who have it.
     */
    private Waiver unlessCutOff(Instance reader, long began, Copies write) {
        return Audit.unless("no majority was needed, and a quorum was cut off from the write", () -> {
            boolean isLenient =
                    run.voters.mayBeLenientSince(reader, began) || run.voters.mayBeLenientSince(write.writer, write.at);
            if (!isLenient || write.isHeldBy(reader, began)) {
                return false;
            }
            int lacking = 0;
            int members = 0;
            for (Instance other : timeline.instances) {
                if (other.exitedAt >= began - ReadLease.LENGTH.toMillis() && !write.isHeldBy(other, began)) {
                    lacking++;
                    members++;
                } else if (other.isRunning() && !mayHaveLost(reader, other, began)) {
                    members++;
                }
            }
            return lacking >= Math.min(members, Math.max(2, (members + 1) / 2));
        });
    }

    /** With three or more voters, sessions need a majority. */
    private void callSessions(Instance caller, String name, Mono<?> call) {
        long began = now();
        Waiver minority = run.voters.unlessMinoritySince(began);
        call(
                caller,
                name,
                PROMPT,
                call,
                unlessStarting(caller),
                Audit.unless(
                        minority.reason(),
                        () -> run.voters.size(began) > 2 && minority.applies().getAsBoolean()));
    }

    private void onEvent(Instance instance, int number, String event) {
        List<String> earlier = events.computeIfAbsent(new Listener(instance, number), first -> new ArrayList<>());
        earlier.add(event);
        Visit visit = byNumber.get(number);
        if (visit != null) {
            boolean isEnd = visit.isEnding && event.equals("DELETED") && earlier.indexOf(event) == earlier.size() - 1;
            audit.check(
                    "a session's events are its creation and its end",
                    event.equals("CREATED") ? earlier.size() == 1 : isEnd,
                    () -> instance + " at " + now() + " published " + earlier + " for " + number);
        } else if (event.equals("EXPIRED") && idle.containsKey(number)) {
            checkExpiry(instance, idle.get(number), true);
        }
    }

    @Override
    void verify() {
        events.forEach((listener, published) -> {
            Visit visit = byNumber.get(listener.session);
            Copies deletion = visit != null && visit.isDeleted ? visit.logout : null;
            if (listener.instance.isRunning() && deletion != null && deletion.isHeldBy(listener.instance, now())) {
                audit.check(
                        "a logout is published", published.contains("DELETED"), () -> listener + " has " + published);
            }
        });
    }

    private List<Visit> recent() {
        return visits.subList(Math.max(0, visits.size() - 6), visits.size());
    }

    private static <T> T pick(List<T> choices, SimulationRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }
}
