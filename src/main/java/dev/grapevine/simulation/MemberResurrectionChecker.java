package dev.grapevine.simulation;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Detects members that wrongly reappear in a membership view.
 *
 * <p>An epoch that was declared dead may return only through its own refutation, issued after it was suspected or
 * declared dead. An epoch that has left, or that a later one has superseded, never returns.
 */
final class MemberResurrectionChecker {

    /** The default time for which refutations may still be in transit after their epoch has ended. */
    static final Duration DEFAULT_TRAVEL = Duration.ofSeconds(60);

    private final Map<Origin, Long> ended = new HashMap<>();
    private final Map<Origin, Long> accused = new HashMap<>();
    private final Map<String, Map<Origin, MemberStatus>> views = new HashMap<>();
    private final Map<String, Map<MemberId, Long>> epochs = new HashMap<>();
    private final Duration travel;
    private final Consumer<String> violations;

    /**
     * Creates a checker.
     *
     * @param travel how long refutations may still arrive after their epoch has ended
     * @param violations receives a description of each violation
     */
    MemberResurrectionChecker(Duration travel, Consumer<String> violations) {
        this.travel = travel;
        this.violations = violations;
    }

    /**
     * Records that an epoch of a member has ended.
     *
     * @param nanos the virtual time
     * @param origin the member and its epoch
     */
    void ended(long nanos, Origin origin) {
        ended.putIfAbsent(origin, nanos);
    }

    /**
     * Discards the observations of an observer that has terminated.
     *
     * @param observer identifies one epoch of the observer
     */
    void forget(String observer) {
        views.remove(observer);
        epochs.remove(observer);
    }

    /**
     * Checks a member's new status in the view of another member.
     *
     * @param nanos the virtual time
     * @param observer identifies one epoch of the observer
     * @param subject the member
     * @param status the new status
     */
    void status(long nanos, String observer, Origin subject, MemberStatus status) {
        Map<Origin, MemberStatus> view = views.computeIfAbsent(observer, name -> new HashMap<>());
        MemberStatus before = view.put(subject, status);
        if (status == MemberStatus.SUSPECT || status == MemberStatus.DEAD) {
            accused.putIfAbsent(subject, nanos);
        }
        if (!status.isPresent()) {
            return;
        }
        if (before == MemberStatus.LEFT) {
            violations.accept(observer + " sees " + subject + " again, which had left");
        } else if (before == MemberStatus.DEAD && !mayRefute(nanos, subject)) {
            violations.accept(
                    observer + " sees " + subject + " again, which had terminated before it could refute its death");
        }
        long newest = epochs.computeIfAbsent(observer, name -> new HashMap<>())
                .merge(subject.id(), subject.epoch(), Math::max);
        if (subject.epoch() < newest) {
            violations.accept(observer + " sees " + subject + " again, after it had seen the later epoch " + newest);
        }
    }

    private boolean mayRefute(long nanos, Origin subject) {
        Long end = ended.get(subject);
        return end == null || (accused.getOrDefault(subject, nanos) <= end && nanos <= end + travel.toNanos());
    }
}
