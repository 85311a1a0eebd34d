package dev.grapevine.swarm;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** The instances that must have a completed write, and since when. It follows from the injected faults alone. */
@NullMarked
final class Copies {

    final Instance writer;
    final long at;

    private final Timeline timeline;
    private final Map<Instance, Long> since = new LinkedHashMap<>();
    private long updatedAt;

    /** For a write that completes now, and has waited for some instances. */
    Copies(Timeline timeline, Instance writer, List<Instance> awaited) {
        this.timeline = timeline;
        this.writer = writer;
        at = timeline.now();
        updatedAt = at;
        since.put(writer, at);
        awaited.forEach(other -> since.put(other, at));
    }

    boolean isHeldBy(Instance instance, long time) {
        if (!since.containsKey(instance) && updatedAt < timeline.now()) {
            update();
        }
        return since.getOrDefault(instance, Instance.NEVER) <= time;
    }

    private void update() {
        updatedAt = timeline.now();
        for (int known = 0; known < since.size(); ) {
            known = since.size();
            for (Instance other : timeline.instances) {
                if (other.exitedAt > at && other.readyAt <= updatedAt && !since.containsKey(other)) {
                    since.keySet().stream()
                            .mapToLong(holder -> arrival(holder, other))
                            .filter(time -> time <= updatedAt)
                            .min()
                            .ifPresent(time -> since.put(other, time));
                }
            }
        }
    }

    private long arrival(Instance holder, Instance other) {
        long held = since.get(holder);
        if (other.startedAt >= held && (hasStored(holder, other) || hasSynced(holder, other))) {
            return other.readyAt;
        }
        long from = Math.max(held, Math.max(holder.readyAt, other.readyAt));
        while (from + Timeline.TRANSFER <= Math.min(updatedAt, Math.min(holder.leftAt, other.leftAt))) {
            OptionalLong recovered = timeline.during(from, from + Timeline.TRANSFER)
                    .filter(outage -> outage.separates(holder, other))
                    .mapToLong(outage -> outage.to() + outage.recovery())
                    .max();
            if (recovered.isEmpty()) {
                return from + Timeline.TRANSFER;
            }
            from = recovered.getAsLong() + 1;
        }
        return Instance.NEVER;
    }

    private boolean hasStored(Instance holder, Instance next) {
        List<Instance> ofHost = timeline.instances.stream()
                .filter(instance -> instance.host == holder.host)
                .toList();
        return ofHost.indexOf(next) == ofHost.indexOf(holder) + 1 && holder.storedUntil >= since.get(holder);
    }

    /** A joiner may take its state from any member. */
    private boolean hasSynced(Instance holder, Instance joiner) {
        return holder.served(joiner.startedAt, joiner.readyAt)
                && timeline.wereConnected(holder, joiner, joiner.startedAt, joiner.readyAt)
                && timeline.instances.stream()
                        .filter(other -> other.exitedAt > joiner.startedAt && other.readyAt < joiner.readyAt)
                        .allMatch(other -> since.getOrDefault(other, Instance.NEVER) <= joiner.startedAt);
    }

    @Override
    public String toString() {
        return "a write of " + writer + " at " + at + " with copies " + since;
    }
}
