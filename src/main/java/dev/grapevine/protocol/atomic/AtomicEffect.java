package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What {@link AtomicCore} needs done, in order. The writes must be applied before its next input. */
public sealed interface AtomicEffect {

    /** One operation on the store, which replaces only the given entries of its key. */
    record Write(Bytes key, @Nullable Bytes entry, List<Dot> superseded) implements AtomicEffect {}

    /** Has a quorum confirm all that this member has applied, and then catches up with a quorum. */
    record Exchange() implements AtomicEffect {}

    /** Runs an evaluation on a thread that may block. */
    record Evaluate(Evaluation evaluation) implements AtomicEffect {}

    record Completed(AtomicCall call, AtomicCall.Result result) implements AtomicEffect {}

    record Failed(AtomicCall call, Reason reason, boolean mayHaveTakenEffect) implements AtomicEffect {}

    /** A round was lost to another member. */
    record Conflict() implements AtomicEffect {}

    enum Reason {
        TIMEOUT,
        /** The exchange has failed. */
        UNCONFIRMED,
        /** The key has no receipt that says whether a proposal was adopted. */
        NO_RECEIPT,
        /** The key has an entry in an unknown format. */
        UNREADABLE,
        CANCELLED,
        STOPPED
    }
}
