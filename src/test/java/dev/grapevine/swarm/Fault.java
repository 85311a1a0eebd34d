package dev.grapevine.swarm;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A fault that hits some hosts at a time and lasts for a duration, both in milliseconds. An aimed fault waits from that
 * time for its target, and its hosts count from the target's: 0 is the target itself.
 */
record Fault(Kind kind, long at, long duration, Aim aim, List<Integer> hosts) {

    /** The moments at which an instance matters. */
    enum Aim {
        NONE,
        /** Its call is in flight. */
        CALLER,
        /** Its call has just completed. */
        FINISHER,
        /** It holds a lease, or works for another member. */
        HOLDER,
        LEAVER,
        JOINER,
        /** Any instance, after some seconds without load, so that no later call has completed earlier work. */
        IDLE
    }

    Fault withHosts(List<Integer> others) {
        return new Fault(kind, at, duration, aim, others);
    }

    enum Kind {
        /** Replaces the hosts' instances one by one, beside one more instance. The duration is unused. */
        DEPLOY,
        /** Runs one more instance. The hosts are unused. */
        SCALE_OUT,
        /** This kind and the next five start new instances after the duration. */
        STOP,
        /** Spring's order: the instance leaves, finishes its HTTP requests, and stops. */
        LEAVE_AND_STOP,
        /** The kill follows after a tenth of the duration. */
        STOP_AND_KILL,
        KILL,
        POWER_CUT,
        LOSE_DISK,
        FULL_DISK,
        PAUSE,
        /** This kind and the next two separate the hosts from all others. */
        PARTITION,
        ONE_WAY,
        REJECT,
        /** This kind and the next separate only the first host from the next one. */
        PARTITION_PAIR,
        REJECT_PAIR,
        THIN_LINK,
        LOSSY_LINK,
        FORGET_CONNECTIONS,
        /** Drops, duplicates and reorders frames everywhere, as full outboxes and replaced connections do. */
        UNRELIABLE_FRAMES,
        /** This kind and the next step the hosts' wall clocks by one of {@link Clocks#ERRORS}, and later correct them. */
        FAST_CLOCK,
        SLOW_CLOCK,
        /** Each task on the hosts takes 2 to 128 ms, depending on the duration. Mixed plans draw this kind separately. */
        STARVE;

        boolean exits() {
            return compareTo(STOP) >= 0 && compareTo(LOSE_DISK) <= 0;
        }
    }

    @Override
    public String toString() {
        String list = hosts.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return ".fault(" + kind + ", " + at + ", " + duration + ", " + (aim == Aim.NONE ? "" : aim + ", ") + list + ")";
    }
}
