package dev.grapevine.process;

import dev.grapevine.process.DeploymentLedger.Impact;
import dev.grapevine.process.DeploymentLedger.Operation;
import dev.grapevine.process.DeploymentPage.Event;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Notices for users and a room, which pages follow through keyed streams. The promises are:
 *
 * <ul>
 *   <li>A page receives each accepted notice for its keys, or a reset after it, and no notice for another key.
 *   <li>Between resets, it receives none twice, and those of one instance in order.
 *   <li>Only a fault, an outage or an instance that is wrongly declared dead resets a page, and no notice is refused.
 * </ul>
 */
final class PageWorkload implements DeploymentWorkload {

    /** Their number is coprime to that of the instances, so that each instance publishes to all of them. */
    private static final List<String> KEYS = List.of("ada", "bob", "cem", "dan", "eva", "room", "offline");

    private static final Duration UNLIMITED = Duration.ofDays(1);
    private static final Duration PROXY_TIMEOUT = Duration.ofSeconds(7);

    private final DeploymentLedger ledger;
    private final Deployment deployment;
    private final List<DeploymentPage> pages;

    /** Some pages stay until their instance goes, and some keep moving. Two follow a key that never has a notice. */
    PageWorkload(DeploymentLedger ledger, Deployment deployment) {
        this.ledger = ledger;
        this.deployment = deployment;
        this.pages = List.of(
                new DeploymentPage(deployment, List.of("ada", "room"), 0, UNLIMITED),
                new DeploymentPage(deployment, List.of("bob", "room"), 1, UNLIMITED),
                new DeploymentPage(deployment, List.of("cem"), 2, UNLIMITED),
                new DeploymentPage(deployment, List.of("idle"), 0, UNLIMITED),
                new DeploymentPage(deployment, List.of("dan", "room"), 0, PROXY_TIMEOUT),
                new DeploymentPage(deployment, List.of("eva"), 1, PROXY_TIMEOUT),
                new DeploymentPage(deployment, List.of("restless"), 2, PROXY_TIMEOUT));
    }

    @Override
    public String kind() {
        return "notice";
    }

    @Override
    public String path(Operation notice) {
        return "/notices/" + key(notice) + "/" + notice.id();
    }

    private static String key(Operation notice) {
        return KEYS.get(notice.number() % KEYS.size());
    }

    @Override
    public boolean isLoaded(DeployedInstance instance) {
        return pages.stream().noneMatch(page -> page.events().isEmpty());
    }

    @Override
    public boolean mayFail(Operation notice) {
        return false;
    }

    @Override
    public List<String> violations(List<DeployedInstance> serving) {
        return pages.stream().flatMap(page -> violations(page).stream()).toList();
    }

    private List<String> violations(DeploymentPage page) {
        List<Event> events = page.events(); // first, so that the ledger has the operation of each
        Map<String, Operation> notices = new HashMap<>();
        ledger.operations(kind()).forEach(notice -> notices.put(notice.id(), notice));
        List<String> violations = new ArrayList<>();
        Set<String> received = new HashSet<>();
        Map<DeployedInstance, Long> latestOffers = new HashMap<>();
        for (Event event : events) {
            if (event.isReset()) {
                received.clear();
                latestOffers.clear();
                if (!mayReset(event.millis())) {
                    violations.add("%s was reset by %s at %s (%s)"
                            .formatted(
                                    page,
                                    event.from(),
                                    Instant.ofEpochMilli(event.millis()),
                                    ledger.phaseAt(event.millis())));
                }
            } else if (!event.id().isEmpty()) {
                Operation notice = notices.get(event.id());
                long latestOffer = latestOffers.merge(notice.instance(), notice.offeredAt(), Math::max);
                if (!page.keys.contains(key(notice))) {
                    violations.add(ledger.describe(notice, "is not for " + page));
                } else if (!received.add(notice.id())) {
                    violations.add(ledger.describe(notice, "was repeated to " + page + " by " + event.from()));
                } else if (notice.isAccepted() && notice.endedAt() < latestOffer) {
                    violations.add(ledger.describe(notice, "reached " + page + " after a later one"));
                }
            }
        }
        return violations;
    }

    /** A page may learn of a disruption only when it has reconnected, which can be in a later phase. */
    private boolean mayReset(long millis) {
        long since = millis - Deployment.TIMEOUT.toMillis();
        return ledger.overlaps(Impact.FAULT, since, millis)
                || ledger.overlaps(Impact.OUTAGE, since, millis)
                || deployment.falseDeaths().stream()
                        .anyMatch(death -> Math.abs(millis - death) <= Deployment.TIMEOUT.toMillis());
    }

    @Override
    public List<String> outstanding(List<DeployedInstance> serving, long cutoff) {
        List<String> missing = new ArrayList<>();
        for (DeploymentPage page : pages) {
            List<Event> events = page.events();
            Set<String> received = events.stream().map(Event::id).collect(Collectors.toSet());
            long owedAfter = events.stream()
                    .filter(Event::isReset)
                    .reduce(events.get(0), (earlier, later) -> later)
                    .millis();
            ledger.operations(kind()).stream()
                    .filter(notice -> notice.offeredAt() > owedAfter && notice.offeredAt() <= cutoff)
                    .filter(notice -> notice.isAccepted() && page.keys.contains(key(notice)))
                    .filter(notice -> !received.contains(notice.id()))
                    .forEach(notice -> missing.add(ledger.describe(notice, "is missing on " + page)));
        }
        return missing;
    }

    @Override
    public String tolerated() {
        return "resets: "
                + pages.stream()
                        .flatMap(page -> page.events().stream())
                        .filter(Event::isReset)
                        .collect(Collectors.groupingBy(event -> ledger.phaseAt(event.millis()), Collectors.counting()));
    }

    void close() {
        pages.forEach(DeploymentPage::close);
    }
}
