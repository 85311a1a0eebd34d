package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import java.util.TreeMap;

/**
 * Limits the records sent to each linked peer in response to hashes, because a few bytes can request the whole table.
 * The quota is twice the table: a peer lacks at most all of it, and asks twice if both sides start a comparison
 * together.
 */
final class SyncQuota {

    private static final class Account {
        long until;
        long given;
    }

    private final TreeMap<Origin, Account> accounts = new TreeMap<>();

    /** Returns whether the peer's quota covers these records, and deducts them if so. */
    boolean grant(Origin peer, int records, int tableSize, long now) {
        Account account = accounts.get(peer);
        if (account == null || now - account.until >= 0) {
            account = new Account();
            account.until = now + TableTransferTracker.IDLE_TIMEOUT;
            accounts.put(peer, account);
        }
        if (account.given + records > 2L * Math.max(tableSize, TableSync.SMALL_VIEW)) {
            return false;
        }
        account.given += records;
        return true;
    }

    void forget(Origin peer) {
        accounts.remove(peer);
    }
}
