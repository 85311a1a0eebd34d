package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.SeedListing;
import dev.grapevine.protocol.step.Time;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects evidence that the process of a dead member has ended, rather than being cut off. There are two independent
 * sources: its port, and the seeds. It knows only the members that this run has seen.
 */
public final class ExitDetector {

    /** A member that was heard so recently cannot have continued alone: it waits that long before it retires a voter. */
    private static final long FRESH_NANOS = CensusWriter.RETIREMENT_NANOS;

    /** An idle core ticks every second. */
    private static final long PAUSE_MILLIS = 1_500;

    private static final int MAX_DEAD = 1024;

    private enum Evidence {
        NONE,
        HEARD,
        /** It was heard, and then closed or reset its link. */
        CLOSED,
        /** It closed its link, and its port then refused a dial in time. */
        REFUSED
    }

    private static final class Run {
        Member member;
        Evidence evidence = Evidence.NONE;
        long heardAt;
        boolean wasListed;

        Run(Member member) {
            this.member = member;
        }
    }

    private final Map<MemberId, Run> present = new HashMap<>();
    private final Map<Origin, Run> dead = new LinkedHashMap<>();
    private SeedListing listing = SeedListing.NONE;
    private Time lastStep;
    private @Nullable Long resumedAt;

    ExitDetector(Time now) {
        this.lastStep = now;
    }

    /** Must precede each input. The system clock also reveals a suspended machine, whose monotonic clock may stop. */
    public void beginStep(Time now) {
        long gap = Math.max((now.nanos() - lastStep.nanos()) / 1_000_000, now.systemMillis() - lastStep.systemMillis());
        if (gap > PAUSE_MILLIS) {
            resumedAt = now.nanos();
        }
        lastStep = now;
    }

    /** Records a frame. One that follows a local pause may be old, and shows nothing. */
    public void heard(Origin peer, Time now) {
        Run run = find(peer);
        if (run != null) {
            run.evidence = resumedAt == null || now.nanos() - resumedAt > FRESH_NANOS ? Evidence.HEARD : Evidence.NONE;
            run.heardAt = now.nanos();
        }
    }

    /** Returns whether a peer has to be asked for a frame by the next tick, or its end could go unnoticed. */
    boolean isQuiet(Origin peer, Time now) {
        Run run = find(peer);
        return run != null && now.nanos() - run.heardAt > FRESH_NANOS * 2 / 5;
    }

    void linkDown(Origin peer, LinkLoss cause) {
        Run run = find(peer);
        if (run != null && run.evidence == Evidence.HEARD && cause == LinkLoss.LOST) {
            run.evidence = Evidence.CLOSED;
        }
    }

    void dialFailed(Input.DialFailed dial, Time now) {
        if (dial.cause() == DialFailure.CONNECTION_REFUSED) {
            runs().filter(run -> run.evidence == Evidence.CLOSED
                            && now.nanos() - run.heardAt < FRESH_NANOS
                            && run.member.address().equals(dial.address()))
                    .forEach(run -> run.evidence = Evidence.REFUSED);
        }
    }

    void listed(SeedListing latest) {
        listing = latest;
        runs().forEach(run -> run.wasListed |= isListed(run));
    }

    void memberChanged(Member member, MemberStatus status) {
        Run known = find(member.origin());
        Run run = known == null ? new Run(member) : known;
        present.remove(member.id(), run);
        dead.remove(member.origin());
        run.member = member;
        run.wasListed |= isListed(run);
        if (status == MemberStatus.ALIVE && run.evidence != Evidence.HEARD) {
            run.evidence = Evidence.NONE; // it has refuted the suspicion through another member
        }
        if (status.isPresent()) {
            present.put(member.id(), run);
        } else if (status == MemberStatus.DEAD) {
            BoundedMaps.put(dead, member.origin(), run, MAX_DEAD);
        }
    }

    /** Returns whether a dead member's port has closed, or a registry of the running processes has dropped it. */
    boolean hasEnded(Origin member) {
        Run run = dead.get(member);
        return run != null && (run.evidence == Evidence.REFUSED || (listing.isExact() && isDelisted(member)));
    }

    /** Returns whether the seeds listed a dead member, and now lack its address or list it for a later member. */
    boolean isDelisted(Origin member) {
        Run run = dead.get(member);
        return run != null
                && ((run.wasListed && !isListed(run) && listing.unanswered().isEmpty()) || isSucceeded(member));
    }

    /** Returns whether a later member is present at a dead member's address. */
    boolean isSucceeded(Origin member) {
        Run run = dead.get(member);
        return run != null
                && present.values().stream()
                        .anyMatch(later -> later.member.address().equals(run.member.address()));
    }

    /** Returns whether the seeds are exactly the running processes, so that no partition separates any of them. */
    boolean isExact() {
        return listing.isExact();
    }

    /** Returns the dead members that may still run, in the order of their deaths. */
    List<Origin> silentMembers() {
        return dead.keySet().stream()
                .filter(member -> !hasEnded(member) && !isDelisted(member))
                .toList();
    }

    public boolean hasSilentMembers() {
        return !silentMembers().isEmpty();
    }

    /** Returns a member's name, or its id if this run has not seen it. */
    String nameOf(Origin member) {
        Run run = find(member);
        return run == null ? member.id().toString() : run.member.name();
    }

    /** Returns the address of one of the {@link #silentMembers}. */
    String addressOf(Origin member) {
        return Objects.requireNonNull(dead.get(member)).member.address().toString();
    }

    private boolean isListed(Run run) {
        return listing.addresses().contains(run.member.address());
    }

    private @Nullable Run find(Origin member) {
        Run run = present.get(member.id());
        return run != null && run.member.origin().equals(member) ? run : dead.get(member);
    }

    private Stream<Run> runs() {
        return Stream.concat(present.values().stream(), dead.values().stream());
    }
}
