package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Writes entries with a time to live, which must last until their deadline and no longer. */
final class ExpiryWorkload extends Workload {

    /** The time to live begins between the call and its completion. */
    private record Login(String key, Instance writer, long at, long deadline, long lastDeadline) {}

    private final List<Login> logins = new ArrayList<>();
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
        String key = "login-" + ++keys;
        long ttl = random.nextLong(1_000, 120_000);
        long deadline = now() + ttl;
        call(
                instance,
                "put",
                PROMPT,
                map(instance)
                        .put(key, "ann", Duration.ofMillis(ttl))
                        .doOnSuccess(done -> logins.add(new Login(key, instance, now(), deadline, now() + ttl))));
    }

    @Override
    void verify() {
        for (Instance instance : timeline.servingSince(now())) {
            ReplicatedMap<String, String> map = map(instance);
            for (Login login : logins) {
                Supplier<String> detail = () -> login + " at " + instance + " at " + now();
                if (now() < login.deadline - run.clockSkew()) {
                    audit.check(
                            "an entry lasts for its TTL",
                            map.containsKey(login.key),
                            detail,
                            unless("no copy survived", () -> !timeline.survives(login.writer, login.at)),
                            run.clocks.unlessWrongBy(login.deadline - run.clockSkew() - now()));
                } else if (now() > login.lastDeadline + run.clockSkew()) {
                    audit.check(
                            "an entry expires",
                            !map.containsKey(login.key),
                            detail,
                            run.clocks.unlessWrongBy(now() - login.lastDeadline - run.clockSkew()));
                }
            }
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
