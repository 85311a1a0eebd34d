package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes and touches entries with a time to live, which must last until their deadline and no longer. */
final class ExpiryWorkload extends Workload {

    /** A write or a touch of an earlier one. The time to live begins between the call and its completion. */
    private record Login(
            String key,
            Instance writer,
            long at,
            long deadline,
            long lastDeadline,
            @Nullable Login earlier) {}

    private final Map<String, Login> logins = new LinkedHashMap<>();
    private int keys;

    ExpiryWorkload(SwarmRun run) {
        super(run, Column.WRITES);
    }

    @Override
    void start(Instance instance) {
        map(instance).changes().subscribe(null, run::fail);
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        List<Login> recent = List.copyOf(logins.values()).subList(Math.max(0, logins.size() - 40), logins.size());
        for (Login login : recent) {
            if (random.nextInt(4) == 0
                    && (login.lastDeadline < now() || timeline.hasReached(login.writer, instance, login.at))) {
                check(instance, login, () -> false);
            }
        }
        long ttl = random.nextLong(1_000, random.nextBoolean() ? 20_000 : 120_000);
        Login touched = recent.isEmpty() ? null : recent.get(random.nextInt(recent.size()));
        if (touched != null && touched.earlier == null && random.nextBoolean()) {
            touch(instance, touched, ttl);
        } else {
            put(instance, "login-" + ++keys, ttl);
        }
    }

    private void put(Instance writer, String key, long ttl) {
        long began = now();
        callLocal(
                writer,
                "put",
                PROMPT,
                map(writer)
                        .put(key, "ann", Duration.ofMillis(ttl))
                        .doOnSuccess(done ->
                                logins.put(key, new Login(key, writer, now(), began + ttl, now() + ttl, null))));
    }

    /** Extends the TTL well before it ends, and once, so that no two touches race. */
    private void touch(Instance writer, Login login, long extension) {
        long began = now();
        long ttl = login.lastDeadline - began + 2 * run.clockSkew() + extension;
        if (login.deadline - began < run.clockSkew() + Timeline.TRANSFER
                || !map(writer).containsKey(login.key)) {
            return;
        }
        logins.put(login.key, new Login(login.key, login.writer, login.at, login.deadline, Instance.NEVER, login));
        callLocal(
                writer,
                "touch",
                PROMPT,
                map(writer)
                        .touch(login.key, Duration.ofMillis(ttl))
                        .filter(isPresent -> isPresent)
                        .doOnNext(done -> logins.put(
                                login.key, new Login(login.key, writer, now(), began + ttl, now() + ttl, login))));
    }

    @Override
    void verify() {
        for (Instance instance : timeline.servingSince(now())) {
            logins.values().forEach(login -> check(instance, login, () -> !timeline.survives(login.writer, login.at)));
        }
    }

    private void check(Instance reader, Login login, BooleanSupplier isLost) {
        Supplier<String> detail = () -> login + " at " + reader + " at " + now();
        Login first = login.earlier == null ? login : login.earlier;
        long remaining = login.deadline - run.clockSkew() - now();
        long overdue = now() - login.lastDeadline - run.clockSkew();
        if (remaining > 0) {
            audit.check(
                    "an entry lasts for its TTL",
                    map(reader).containsKey(login.key),
                    detail,
                    unless("no copy survived", isLost),
                    unless(
                            "its writer missed the touch",
                            () -> login.earlier != null && !timeline.hasReached(login.writer, first.writer, login.at)),
                    run.clocks.unlessWrongBy(
                            Math.min(remaining, first.deadline - run.clockSkew() - login.at - Timeline.TRANSFER),
                            first.at));
        } else if (overdue > 0) {
            audit.check(
                    "an entry expires",
                    !map(reader).containsKey(login.key),
                    detail,
                    run.clocks.unlessWrongBy(overdue, first.at - PROMPT));
        }
    }

    private static ReplicatedMap<String, String> map(Instance instance) {
        return instance.node.map(
                "logins",
                Codecs.utf8(),
                Codecs.utf8(),
                MapOptions.<String>defaults().withTimeToLive(Duration.ofMinutes(1)));
    }
}
