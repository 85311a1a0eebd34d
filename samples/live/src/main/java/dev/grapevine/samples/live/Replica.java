package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.stereotype.Component;

/** What this instance holds and whom it sees: for a page that puts all instances side by side. */
@Component
class Replica {

    /**
     * What a page is shown.
     *
     * @param name this instance
     * @param cutSince since when it is cut off, 0 if it is not
     * @param sees how many instances it sees, itself included
     * @param flags its copy of the map
     * @param ports web ports of all instances that it has met: a page also asks those that this one cannot reach
     */
    record View(String name, long cutSince, int sees, Map<String, Flags.Flag> flags, Set<String> ports) {}

    private final Grapevine grapevine;
    private final Flags flags;
    private final PartitionSwitch partition;
    private final Set<String> ports = new TreeSet<>();

    Replica(Grapevine grapevine, Flags flags, PartitionSwitch partition) {
        this.grapevine = grapevine;
        this.flags = flags;
        this.partition = partition;
    }

    synchronized View view() {
        for (Member member : grapevine.members()) {
            ports.add(member.metadata().getOrDefault("http.port", ""));
        }
        return new View(
                grapevine.self().name(),
                partition.since(),
                grapevine.members().size(),
                flags.snapshot(),
                Set.copyOf(ports));
    }
}
