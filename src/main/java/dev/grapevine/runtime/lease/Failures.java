package dev.grapevine.runtime.lease;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import java.util.concurrent.TimeoutException;

/** Interprets failures in the terms of leases. */
final class Failures {

    private static final int MAX_CAUSES = 16;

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
            return counts + ". "
                    + node.host().quorum().explainNoMajority(node.members().size());
        }
        return areEnough ? counts + ". A member may still be syncing, or have a slow disk" : counts;
    }

    /** Returns the start of the message for a claim that was neither granted nor denied. The reason follows it. */
    static String undecided(LeaseName id) {
        return "Cannot tell whether the " + id + " is free: ";
    }

    static boolean isTimeout(Throwable error) {
        Throwable cause = error;
        for (int depth = 0; depth < MAX_CAUSES && cause != null && !(cause instanceof TimeoutException); depth++) {
            cause = cause.getCause();
        }
        return cause instanceof TimeoutException;
    }

    /** Describes a task's error and its root cause in at most 500 characters. */
    static String summarize(Throwable error) {
        Throwable root = error;
        for (int depth = 0; depth < 16 && root.getCause() != null; depth++) {
            root = root.getCause();
        }
        return brief(error) + (root.equals(error) ? "" : "; caused by " + brief(root));
    }

    private static String brief(Throwable error) {
        String text = error.getClass().getSimpleName() + (error.getMessage() == null ? "" : ": " + error.getMessage());
        return LogSanitizer.sanitize(text.substring(0, Math.min(text.length(), 240)));
    }
}
