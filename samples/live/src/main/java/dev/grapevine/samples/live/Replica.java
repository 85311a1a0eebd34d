package dev.grapevine.samples.live;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.stereotype.Component;

/** Reports this instance's flags, jobs and connectivity, for a page that compares all instances. */
@Component
class Replica {

    /**
     * The replica as sent to the page.
     *
     * @param name the name of this instance
     * @param cutSince the start of the partition in epoch milliseconds, or 0 if there is none
     * @param slow whether this instance's links are slowed down
     * @param links the links to its peers
     * @param sees the number of members in this instance's view, including itself
     * @param flags the contents of the local replica
     * @param unfinished the number of unfinished jobs in the local replica
     * @param attempts the latest jobs that this instance has run
     * @param ports the HTTP ports of all instances seen so far, so that the page can also poll unreachable members
     */
    record View(
            String name,
            long cutSince,
            boolean slow,
            List<LinkView> links,
            int sees,
            Map<String, Flags.Flag> flags,
            long unfinished,
            List<JobWorker.Attempt> attempts,
            Set<String> ports) {}

    /** A link as sent to the page. The times are in milliseconds, and null until they are measured. */
    record LinkView(String peer, LinkState state, Long roundTrip, Long delay) {}

    private final Grapevine grapevine;
    private final Flags flags;
    private final Jobs jobs;
    private final JobWorker worker;
    private final LoadMonitor load;
    private final PartitionSwitch partition;
    private final Set<String> ports = new TreeSet<>();

    Replica(
            Grapevine grapevine,
            Flags flags,
            Jobs jobs,
            JobWorker worker,
            LoadMonitor load,
            PartitionSwitch partition) {
        this.grapevine = grapevine;
        this.flags = flags;
        this.jobs = jobs;
        this.worker = worker;
        this.load = load;
        this.partition = partition;
    }

    synchronized View view() {
        for (Member member : grapevine.members()) {
            ports.add(member.metadata().getOrDefault("http.port", ""));
        }
        return new View(
                grapevine.self().name(),
                partition.since(),
                partition.isSlow(),
                grapevine.links().stream()
                        .map(this::linkView)
                        .sorted(Comparator.comparing(LinkView::peer))
                        .toList(),
                grapevine.members().size(),
                flags.snapshot(),
                jobs.unfinished(),
                worker.attempts(),
                Set.copyOf(ports));
    }

    private LinkView linkView(LinkStatus link) {
        return new LinkView(
                link.peer().name(),
                link.state(),
                link.roundTrip().map(Duration::toMillis).orElse(null),
                load.delayFrom(link.peer()).orElse(null));
    }
}
