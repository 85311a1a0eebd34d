package dev.grapevine.protocol.topics.replay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.replay.ReplayCursor.Step;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the streams of one session in the order of publication, critical ones first. The cursor with the oldest
 * message is served until another has an older one. The streams of a silent publisher are left out.
 */
final class ReplayMerge {

    private record Turn(ReplayCursor cursor, long time, long arrival) {

        boolean isCritical() {
            return StreamName.isCritical(cursor.name());
        }
    }

    private static final Comparator<Turn> ORDER = Comparator.comparing((Turn turn) -> !turn.isCritical())
            .thenComparingLong(Turn::time)
            .thenComparingLong(Turn::arrival);

    private final ReplaySession replay;
    private final ReplaySources sources;
    private final NavigableSet<Turn> turns = new TreeSet<>(ORDER);

    /** The cursors that may not have delivered their history. */
    private final Set<ReplayCursor> withHistory = new HashSet<>();

    /** The cursors that gave way while a request was in flight, whose permit must not stay taken. */
    private final Set<ReplayCursor> fetching = new LinkedHashSet<>();

    private final Set<Origin> silent = new HashSet<>();
    private @Nullable Turn current;
    private long arrivals;

    ReplayMerge(ReplaySession replay, ReplaySources sources) {
        this.replay = replay;
        this.sources = sources;
    }

    void add(ReplayCursor cursor) {
        turns.add(new Turn(cursor, ReplayCursor.UNTIMED, arrivals++));
        if (!replay.hasEndedHistory()) {
            withHistory.add(cursor); // its publisher may have yet to report some
        }
    }

    /** Leaves out a publisher whose gap has been reported. */
    void skip(Origin publisher) {
        silent.add(publisher);
    }

    /** Advances as far as possible, and returns whether nothing is left to merge. */
    boolean proceed(long now, Effects out) {
        fetching.removeIf(cursor -> cursor.endsOverdueRequest(now));
        boolean canProceed = true;
        while (canProceed) {
            current = current != null ? current : turns.pollFirst();
            canProceed = current != null && serve(current, now, out);
            if (withHistory.isEmpty() && !replay.hasEndedHistory()) {
                replay.endHistory(out);
            }
        }
        prefetch(now, out);
        return current == null;
    }

    private void prefetch(long now, Effects out) {
        if (replay.demand() == 0 || sources.topology().isPartial()) {
            return;
        }
        Iterator<Turn> upcoming = turns.iterator();
        for (int left = Limits.REPLAY_PREFETCHES;
                left > 0 && upcoming.hasNext() && sources.limiter().mayPrefetch(now);
                left--) {
            ReplayCursor cursor = upcoming.next().cursor;
            if (!silent.contains(cursor.origin()) && cursor.prefetch(now, out)) {
                fetching.add(cursor);
            }
        }
    }

    /** Returns false if the cursor must wait. */
    private boolean serve(Turn turn, long now, Effects out) {
        ReplayCursor cursor = turn.cursor;
        Turn rival = turns.isEmpty() ? null : turns.first();
        long until = rival == null || (turn.isCritical() && !rival.isCritical()) ? Long.MAX_VALUE : rival.time;
        Step step = silent.contains(cursor.origin()) ? Step.BLOCKED : cursor.advance(until, now, out);
        if (!cursor.hasHistory()) {
            withHistory.remove(cursor);
        }
        if (step == Step.CAUGHT_UP) {
            withHistory.remove(cursor);
            replay.caughtUp(cursor, out);
        } else if (step == Step.YIELDED) {
            turns.add(new Turn(cursor, cursor.nextTime(), arrivals++));
            fetching.add(cursor);
        } else if (silent.contains(cursor.origin()) || cursor.isSilent(now)) {
            silent.add(cursor.origin());
            withHistory.remove(cursor);
            cursor.reportSilence(out);
        } else {
            return false;
        }
        current = null;
        return true;
    }

    /** Returns whether a timeout is pending. */
    boolean isWaiting() {
        return !fetching.isEmpty() || (current != null && current.cursor.isWaiting());
    }
}
