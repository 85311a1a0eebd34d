package dev.grapevine.process;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** What happened in a {@link Deployment}, recorded outside the cluster: phases, clients' operations and side effects. */
final class DeploymentLedger {

    /** The kind of a phase, on which the promises depend. */
    enum Impact {
        /** Instances stop gracefully, and at least one serves at all times. */
        GRACEFUL,
        /** All instances stop gracefully. */
        OUTAGE,
        /** An instance crashes, or is unreachable. */
        FAULT
    }

    enum Outcome {
        IN_FLIGHT,
        ACCEPTED,
        /** The application responded with an error. */
        FAILED,
        /** The connection failed. */
        UNANSWERED
    }

    /** One HTTP request. Times are in milliseconds of the wall clock, which all processes share. */
    record Operation(
            String kind,
            int number,
            DeployedInstance instance,
            long offeredAt,
            long endedAt,
            Outcome outcome,
            String response) {

        String id() {
            return kind + "-" + number;
        }

        boolean isAccepted() {
            return outcome == Outcome.ACCEPTED;
        }
    }

    private record Phase(String name, Impact impact, long start) {}

    final EffectLog effects;
    private final List<Phase> phases = new ArrayList<>();
    private final Map<String, List<Operation>> operations = new HashMap<>();

    DeploymentLedger(EffectLog effects) {
        this.effects = effects;
        begin("start", Impact.GRACEFUL);
    }

    /** Ends the current phase and begins the next. */
    void begin(String name, Impact impact) {
        begin(name, impact, Instant.now());
    }

    /** Records a phase in retrospect. It starts after the current one did. */
    synchronized void begin(String name, Impact impact, Instant start) {
        phases.add(new Phase(name, impact, start.toEpochMilli()));
        System.out.println(start + " " + name);
    }

    /** Whether a phase with this impact overlaps the interval. */
    synchronized boolean overlaps(Impact impact, long from, long to) {
        return IntStream.range(0, phases.size())
                .filter(i -> phases.get(i).impact() == impact && phases.get(i).start() <= to)
                .anyMatch(i -> i == phases.size() - 1 || phases.get(i + 1).start() >= from);
    }

    boolean overlaps(Impact impact, Operation operation) {
        return overlaps(impact, operation.offeredAt(), operation.endedAt());
    }

    synchronized String phaseAt(long millis) {
        return phases.stream()
                .filter(phase -> phase.start() <= millis)
                .reduce(phases.get(0), (earlier, later) -> later)
                .name();
    }

    synchronized Operation offer(String kind, DeployedInstance instance) {
        List<Operation> all = operations.computeIfAbsent(kind, any -> new ArrayList<>());
        long now = System.currentTimeMillis();
        all.add(new Operation(kind, all.size(), instance, now, Long.MAX_VALUE, Outcome.IN_FLIGHT, ""));
        return all.get(all.size() - 1);
    }

    synchronized void end(Operation offer, Outcome outcome, String response) {
        long now = System.currentTimeMillis();
        Operation ended = new Operation(
                offer.kind(), offer.number(), offer.instance(), offer.offeredAt(), now, outcome, response);
        operations.get(offer.kind()).set(offer.number(), ended);
    }

    synchronized List<Operation> operations(String kind) {
        return List.copyOf(operations.getOrDefault(kind, List.of()));
    }

    /** A line for a failure message, with what is needed to find the operation in the logs. */
    String describe(Operation operation, String problem) {
        return "%s %s; offered to %s at %s (%s), %s %s"
                .formatted(
                        operation.id(),
                        problem,
                        operation.instance(),
                        Instant.ofEpochMilli(operation.offeredAt()),
                        phaseAt(operation.offeredAt()),
                        operation.outcome(),
                        operation.response());
    }
}
