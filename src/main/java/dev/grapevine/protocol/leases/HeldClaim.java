package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.Claim.State;
import dev.grapevine.protocol.leases.LeaseAgenda.Timer;
import dev.grapevine.protocol.leases.LeaseCore.Request;
import dev.grapevine.protocol.leases.LeaseEffect.Reason;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Time;

/**
 * A claim that has won, until it is released or lost. It serves one request after another, each with its own token.
 *
 * <p>The deadline applies on both clocks, because the monotonic clock may stand still in a suspended VM. The release of
 * a claim marked as held is confirmed unless rivals read this member, so that a stale replica never answers "held".
 * After the drain, a claim that is still held is replaced by one that expires after the grace period, so that
 * successors need not wait for a long lease time.
 */
final class HeldClaim {

    /**
     * For this long, a claim passes to the next local request without a round trip, and is not yet marked as held. Most
     * locks are released sooner, which saves that write and the confirmation of the release.
     */
    private static final long BURST_NANOS = 10_000_000L;

    final LeaseTerms terms;

    private final ClaimKey key;
    private final long maxToken;
    private final ClaimTable table;
    private final LeaseAgenda agenda;
    private final LeaseRenewer renewer;
    private final Timer timer;
    private final long wonAt;

    private long request;
    private boolean hasEnded;
    private long rewriteAt;

    /** The start of the last confirmed renewal, and of the last that the rule's own quorum has confirmed. */
    private Time confirmedAt;

    private Time fullyConfirmedAt;

    HeldClaim(
            ClaimKey key,
            LeaseTerms terms,
            long maxToken,
            Time claimedAt,
            ClaimTable table,
            LeaseAgenda agenda,
            LeaseRenewer renewer) {
        this.key = key;
        this.terms = terms;
        this.maxToken = maxToken;
        this.table = table;
        this.agenda = agenda;
        this.renewer = renewer;
        this.timer = agenda.timer();
        this.wonAt = agenda.nanos();
        this.rewriteAt = wonAt;
        this.confirmedAt = claimedAt;
        this.fullyConfirmedAt = claimedAt;
    }

    void start() {
        long heartbeatSpan = renewer.add(this, confirmedAt);
        timer.set(BURST_NANOS, () -> {
            if (checkValid()) {
                rewrite(heartbeatSpan);
                watchDeadline();
            }
        });
    }

    void grant(Request next, long token) {
        request = next.id();
        agenda.emit(new LeaseEffect.Granted(request, token, confirmedAt));
    }

    boolean serves(Request other) {
        return request == other.id();
    }

    boolean canPassTo(Request next, long token) {
        return token <= maxToken && next.terms().equals(terms) && agenda.nanos() - wonAt < BURST_NANOS;
    }

    /** Returns whether the claim is valid, and loses it if its deadline has passed. */
    boolean checkValid() {
        if (terms.remaining(confirmedAt, agenda.now) <= 0) {
            lose(Reason.UNCONFIRMED);
        }
        return !hasEnded;
    }

    private void watchDeadline() {
        if (checkValid()) {
            timer.set(terms.remaining(confirmedAt, agenda.now), this::watchDeadline);
        }
    }

    void checkRivals(Rivals rivals) {
        if (rivals.supersede(maxToken, key.owner())) {
            lose(Reason.SUPERSEDED);
        }
    }

    /** Returns whether the stored expiry would not cover a renewal that starts now. */
    boolean isDueForRewrite() {
        return agenda.nanos() - rewriteAt >= 0;
    }

    void rewrite(long heartbeatSpan) {
        rewriteAt = agenda.nanos() + heartbeatSpan;
        table.write(key, State.HELD, maxToken, 0, terms, heartbeatSpan);
    }

    /** A confirmation after the deadline does not revive the claim. */
    void renewed(Time start, Quorum quorum) {
        if (quorum == terms.rule() && start.nanos() - fullyConfirmedAt.nanos() > 0) {
            fullyConfirmedAt = start;
        }
        if (checkValid() && start.nanos() - confirmedAt.nanos() > 0) {
            confirmedAt = start;
            agenda.emit(new LeaseEffect.Renewed(request, start));
        }
    }

    /** Rivals do not read a member that has left, so they may miss the renewals that only some have confirmed. */
    void dropPartialRenewals() {
        if (!confirmedAt.equals(fullyConfirmedAt)) {
            confirmedAt = fullyConfirmedAt;
            agenda.emit(new LeaseEffect.Renewed(request, confirmedAt));
            watchDeadline();
        }
    }

    /** The entry stays until the work has ended, or until it expires. */
    void lose(Reason reason) {
        if (!hasEnded) {
            end();
            agenda.emit(new LeaseEffect.Lost(request, reason));
        }
    }

    void end() {
        hasEnded = true;
        timer.cancel();
        renewer.remove(this);
    }
}
