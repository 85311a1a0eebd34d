package dev.grapevine.runtime.link;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.runtime.cluster.MembershipLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a bad link once, and again when it has recovered. Beyond a budget of warnings, it logs how many links are bad. */
public final class LinkLog {

    private static final Logger log = LoggerFactory.getLogger(LinkLog.class);

    /** How long a change must last to be logged, so that neither a short pause nor a flapping link fills the log. */
    private static final long SETTLE_NANOS = 2_500_000_000L;

    /** The same for a link that lags after an outage, as every link does during its probation of up to 7 s. */
    private static final long RETURN_NANOS = 10_000_000_000L;

    private static final int MAX_WARNINGS = 16;
    private static final long WINDOW_NANOS = 60_000_000_000L;

    /** What the log last said about a link, the last time that this was true, and whether the link was down since. */
    private record Logged(boolean isHealthy, long confirmedAt, boolean wasDown) {}

    private Map<Origin, Logged> logged = Map.of();
    private int warnings;
    private long windowStart;

    public void sampled(String node, List<LinkStatus> links, long now) {
        Map<Origin, Logged> next = new HashMap<>();
        for (LinkStatus link : links) {
            boolean isHealthy = link.state() == LinkState.HEALTHY;
            Logged last = logged.getOrDefault(link.peer().origin(), new Logged(true, now, true));
            boolean isLagging = link.state() == LinkState.LAGGING;
            long settle = isLagging && last.wasDown() ? RETURN_NANOS : SETTLE_NANOS;
            boolean isNews = isHealthy != last.isHealthy()
                    && now - last.confirmedAt() >= settle
                    && (isHealthy || mayWarn(node, links, now));
            if (isNews) {
                report(node, link);
            }
            next.put(
                    link.peer().origin(),
                    isNews || isHealthy == last.isHealthy()
                            ? new Logged(isHealthy, now, false)
                            : new Logged(last.isHealthy(), last.confirmedAt(), last.wasDown() || !isLagging));
        }
        logged = next;
    }

    /** A link that gets no warning now gets it in a later window, if it is still bad. */
    private boolean mayWarn(String node, List<LinkStatus> links, long now) {
        if (warnings == 0 || now - windowStart >= WINDOW_NANOS) {
            windowStart = now;
            warnings = 0;
        }
        if (++warnings == MAX_WARNINGS + 1) {
            log.warn(
                    "{}: {} of {} links are unhealthy; omitting further warnings for up to a minute. Check the CPU and the"
                            + " network of this member",
                    node,
                    links.stream()
                            .filter(link -> link.state() != LinkState.HEALTHY)
                            .count(),
                    links.size());
        }
        return warnings <= MAX_WARNINGS;
    }

    private static void report(String node, LinkStatus link) {
        String peer = MembershipLog.describe(link.peer());
        switch (link.state()) {
            case HEALTHY -> log.info("{}: the link to {} has recovered", node, peer);
            case LAGGING ->
                log.warn(
                        "{}: the link to {} is lagging: it has answered late or held up publishers (now: round trip {}, backlog {} KiB)",
                        node,
                        peer,
                        link.roundTrip().map(time -> time.toMillis() + " ms").orElse("unknown"),
                        link.backlogBytes() >> 10);
            case STALLED -> log.warn("{}: the link to {} is stalled; dialling a new connection", node, peer);
            case RELAYED ->
                log.warn(
                        "{}: the link to {} is stalled; relaying through another member. Check firewalls, the MTU and the 'advertise' setting of both",
                        node,
                        peer);
        }
    }
}
