package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One call on a key. It is compared by identity. */
public class AtomicCall {

    /** What a call does to a value. It may run several times, and must have no effect of its own. */
    public interface Operation {

        Operation READ = (current, wallMillis) -> null;

        /** Returns the new value, or null to write nothing. */
        @Nullable AtomicValue apply(AtomicValue current, long wallMillis);
    }

    /** The value that a call found, and what its operation returned or threw. */
    public record Result(
            AtomicValue found,
            @Nullable AtomicValue written,
            @Nullable Throwable error) {

        boolean isChange() {
            return written != null && !written.equals(found);
        }
    }

    final Bytes key;
    final Operation operation;

    /** Whether the operation runs the application's code, which the event loop must not. */
    final boolean mayBlock;

    /** The entries that a sweep's read purges, if it finds them unchanged and without a value. */
    Set<Dot> purgeable = Set.of();

    long submittedAt;

    /** Whether this call has written in a proposal, which any member may adopt. */
    boolean isProposed;

    boolean hasEnded;

    public AtomicCall(Bytes key, Operation operation, boolean mayBlock) {
        this.key = key;
        this.operation = operation;
        this.mayBlock = mayBlock;
    }

    /** Returns whether the call may have taken effect. */
    public boolean isProposed() {
        return isProposed;
    }
}
