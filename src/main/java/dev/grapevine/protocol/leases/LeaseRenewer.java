package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.Claim.State;
import dev.grapevine.protocol.leases.LeaseAgenda.Timer;
import dev.grapevine.protocol.leases.LeaseCore.Outcome;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Time;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Renews all claims with the same terms together, with one heartbeat and one confirmation.
 *
 * <p>Each claim also has an expiry of its own, which peers honour, and is rewritten
 * before that. The expiry grows with the number of claims, which keeps the rate of those writes constant.
 *
 * <p>Under {@code all()}, half of the members confirm a renewal, because an acquisition reads the holder itself. That
 * ends with the holder's leave, after which it counts only the renewals that all have confirmed.
 */
final class LeaseRenewer {

    private static final class Group {
        final Set<HeldClaim> claims = new LinkedHashSet<>();
        final Timer timer;
        long dueAt;

        Group(Timer timer) {
            this.timer = timer;
        }
    }

    private final ClaimTable table;
    private final LeaseAgenda agenda;
    private final int rewritesPerRenewal;
    private final Map<LeaseTerms, Group> groups = new LinkedHashMap<>();
    private boolean hasLeft;

    LeaseRenewer(ClaimTable table, LeaseAgenda agenda, int rewritesPerRenewal) {
        this.table = table;
        this.agenda = agenda;
        this.rewritesPerRenewal = rewritesPerRenewal;
    }

    /** Returns whether every acquisition reads this member's own replica. */
    boolean isReadByRivals(LeaseTerms terms) {
        return terms.rule() == Quorum.ALL && !hasLeft;
    }

    void leave() {
        hasLeft = true;
        groups.values().stream()
                .flatMap(group -> group.claims.stream())
                .toList()
                .forEach(HeldClaim::dropPartialRenewals);
    }

    /** Starts to renew a claim, and returns how long heartbeats may do so before it is rewritten. */
    long add(HeldClaim claim, Time claimedAt) {
        Group group = groups.computeIfAbsent(claim.terms, unused -> new Group(agenda.timer()));
        long dueAt = claimedAt.nanos() + claim.terms.renewalInterval();
        if (group.claims.isEmpty() || dueAt - group.dueAt < 0) {
            schedule(claim.terms, group, dueAt);
        }
        group.claims.add(claim);
        return heartbeatSpan(claim.terms, group.claims.size());
    }

    void remove(HeldClaim claim) {
        Group group = groups.get(claim.terms);
        if (group != null && group.claims.remove(claim) && group.claims.isEmpty()) {
            group.timer.cancel();
            groups.remove(claim.terms);
        }
    }

    private long heartbeatSpan(LeaseTerms terms, int claims) {
        return claims <= rewritesPerRenewal ? 0 : terms.renewalInterval() * claims / rewritesPerRenewal;
    }

    private void schedule(LeaseTerms terms, Group group, long dueAt) {
        group.dueAt = dueAt;
        group.timer.set(dueAt - agenda.nanos(), () -> renew(terms, group));
    }

    private void renew(LeaseTerms terms, Group group) {
        Time start = agenda.now;
        List<HeldClaim> claims =
                List.copyOf(group.claims).stream().filter(HeldClaim::checkValid).toList();
        if (claims.isEmpty()) {
            return;
        }
        schedule(terms, group, start.nanos() + terms.renewalInterval());

        List<HeldClaim> due = claims.stream().filter(HeldClaim::isDueForRewrite).toList();
        due.forEach(claim -> claim.rewrite(heartbeatSpan(terms, claims.size())));
        if (due.size() < claims.size()) {
            table.write(ClaimKey.heartbeat(table.self, terms.expiry()), State.HELD, 0, 0, terms, 0);
        }

        // Rivals that read this member need no confirmation. Half of the members show that it is not the one cut off.
        for (Quorum quorum : isReadByRivals(terms) ? List.of(Quorum.ALL, Quorum.HALF) : List.of(terms.rule())) {
            // Shorter than the lease, so that its loss can name the members that did not confirm.
            agenda.confirmNow(quorum, false, terms.validity() / 2, outcome -> {
                boolean countsAsRenewal = outcome != Outcome.FAILED && (quorum == terms.rule() || !hasLeft);
                if (countsAsRenewal) {
                    claims.forEach(claim -> claim.renewed(start, quorum));
                }
            });
        }
    }
}
