package dev.grapevine.protocol.writes;

import dev.grapevine.membership.Origin;
import java.util.HashMap;
import java.util.Map;

/**
 * Accounts for the contacts of the current and the previous round. Limits how many contacts peers may initiate, and
 * admits only the answers and feedback that this member requested.
 */
final class ContactLimiter {

    /**
     * Contacts that one peer may initiate per round. Its rounds may be shorter than ours, and messages arrive in
     * bursts.
     */
    static final int MAX_PER_PEER = 4;

    /** Contacts that all peers together may initiate per round. Further ones are {@code TOO_MANY_REQUESTS}. */
    static final int MAX_TOTAL = 256;

    private static final class Account {
        int begun;
        int answers;
        int verdicts;
    }

    /** The account of a peer that owes nothing. Its counts always stay zero. */
    private static final Account NO_ACCOUNT = new Account();

    /** Never iterated, so hash order cannot affect determinism. */
    private Map<Origin, Account> present = new HashMap<>();

    private Map<Origin, Account> before = new HashMap<>();
    private int begun;

    /** Ends the current round. */
    void endRound() {
        before = present;
        present = new HashMap<>();
        begun = 0;
    }

    /** Records a contact initiated by a peer; returns false if it exceeds a limit. */
    boolean begin(Origin peer) {
        if (begun >= MAX_TOTAL) {
            return false;
        }
        Account account = of(peer);
        if (account.begun >= MAX_PER_PEER) {
            return false;
        }
        account.begun++;
        begun++;
        return true;
    }

    /** Records a pull request sent to a peer. */
    void ask(Origin peer) {
        of(peer).answers++;
    }

    /** Records that rumors were sent to a peer with a request for feedback. */
    void expectFeedback(Origin peer, int rumors) {
        if (rumors > 0) {
            of(peer).verdicts += rumors;
        }
    }

    /** Records a peer's answer; returns false if it is unsolicited. */
    boolean answer(Origin peer) {
        Account old = before.getOrDefault(peer, NO_ACCOUNT);
        Account account = old.answers > 0 ? old : present.getOrDefault(peer, NO_ACCOUNT);
        if (account.answers == 0) {
            return false;
        }
        account.answers--;
        return true;
    }

    /** Records a peer's feedback on a number of rumors; returns false if that is more than was requested. */
    boolean judge(Origin peer, int rumors) {
        Account old = before.getOrDefault(peer, NO_ACCOUNT);
        Account account = present.getOrDefault(peer, NO_ACCOUNT);
        if (rumors > old.verdicts + account.verdicts) {
            return false;
        }
        int older = Math.min(rumors, old.verdicts);
        old.verdicts -= older;
        account.verdicts -= rumors - older;
        return true;
    }

    private Account of(Origin peer) {
        return present.computeIfAbsent(peer, any -> new Account());
    }
}
