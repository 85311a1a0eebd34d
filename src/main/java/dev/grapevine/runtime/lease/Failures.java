package dev.grapevine.runtime.lease;

import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;

/** Describes the failure of a map operation in the terms of leases. */
final class Failures {

    private Failures() {}

    static String describe(Throwable error, Replicas rule, LeaseNode node) {
        if (!(error instanceof NotConfirmedException unconfirmed)) {
            return String.valueOf(error.getMessage());
        }
        if (error.getCause() != null) {
            return rule + " did not confirm. " + error.getCause().getMessage();
        }
        int answers = unconfirmed.confirmed().size() + 1;
        boolean areEnough = answers >= unconfirmed.needed();
        String counts = rule + " did not confirm in time (members required: " + unconfirmed.needed() + "; answered: "
                + answers + (areEnough ? ", not all of which count)" : ")");
        if (rule.needsExpected()) {
            return counts + ". " + node.explainNoMajority();
        }
        return areEnough ? counts + ". A member may still be syncing, or have a slow disk" : counts;
    }
}
