package dev.grapevine.runtime.lease;

import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.cluster.QuorumView;

/** Describes the failure of a map operation in the terms of leases. */
final class Failures {

    private Failures() {}

    static String describe(Throwable error, Replicas rule) {
        if (!(error instanceof NotConfirmedException unconfirmed)) {
            return String.valueOf(error.getMessage());
        }
        int answers = unconfirmed.confirmed().size() + 1;
        String counts = rule + " did not confirm in time (members required: " + unconfirmed.needed() + "; answered: "
                + answers + ")";
        if (answers >= unconfirmed.needed()) {
            return counts + ". A member may still be syncing, or have a slow disk"
                    + (rule.needsExpected() ? ". " + QuorumView.ABSENT_VOTERS : "");
        }
        return rule.needsExpected()
                ? counts + ". A majority is of at least expectedMembers (grapevine.expected-members). "
                        + QuorumView.ABSENT_VOTERS
                : counts;
    }
}
