package dev.grapevine.simulation;

import dev.grapevine.membership.MemberStatus;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Detects members that were declared dead without cause.
 *
 * <p>A cause is an entry in the {@link FaultLog}: the member crashed, it was stalled or partitioned from that observer
 * for at least 3 s, or frames were being lost.
 */
final class RemovalChecker {

    /** The default time for which a fault still explains a removal after it has ended. */
    static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);

    private final FaultLog log;
    private final Duration grace;
    private final Consumer<String> violations;

    /**
     * Creates a checker.
     *
     * @param log the faults
     * @param grace how long a fault still explains a removal after it has ended
     * @param violations receives a description of each violation
     */
    RemovalChecker(FaultLog log, Duration grace, Consumer<String> violations) {
        this.log = log;
        this.grace = grace;
        this.violations = violations;
    }

    /**
     * Checks a member's new status in the view of another member.
     *
     * @param nanos the virtual time
     * @param observer the index of the observing member
     * @param subject the index of the observed member. Report only its current epoch, since any removal of an earlier
     *     one is justified
     * @param status the new status
     */
    void status(long nanos, int observer, int subject, MemberStatus status) {
        if (status == MemberStatus.DEAD && !log.explainsRemoval(observer, subject, nanos, grace)) {
            violations.accept("node " + observer + " declared node " + subject + " dead, but no fault explains it");
        }
    }
}
