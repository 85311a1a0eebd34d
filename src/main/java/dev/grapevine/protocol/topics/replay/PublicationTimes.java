package dev.grapevine.protocol.topics.replay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.replay.HistoryRequests.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** When a publisher published the history of one stream. It holds one page of times, and fetches the next on demand. */
final class PublicationTimes {

    private final StreamHistory history;
    private final PublisherClock clock;

    /** The publisher's clock when it reported the history, which no message of it is newer than. */
    private final long reportedAt;

    private List<TimeMark> page;
    private long pageAt;
    private @Nullable Request request;

    PublicationTimes(StreamHistory history, PublisherClock clock, long reportedAt) {
        this.history = history;
        this.clock = clock;
        this.reportedAt = reportedAt;
        this.page = history.times();
        this.pageAt = reportedAt;
    }

    /** Returns whether the time of a message is known, or cannot be learned. */
    boolean covers(long sequence) {
        return page.isEmpty() || sequence <= page.get(page.size() - 1).last();
    }

    /** Returns the earliest local time at which a message may have been published, or null if there is no telling. */
    @Nullable Long earliest(long sequence) {
        for (int i = 0; i < page.size(); i++) {
            if (sequence <= page.get(i).last() || i == page.size() - 1) {
                return clock.toLocal(pageAt - 1_000 * page.get(i).ageMicros());
            }
        }
        return null;
    }

    /** Returns the latest local time at which a message may have been published, or null if there is no telling. */
    @Nullable Long latest(long sequence) {
        return covers(sequence) ? earliest(sequence) : Long.valueOf(clock.toLocal(reportedAt));
    }

    /** Fetches the page that starts with a message, and returns whether that is over. */
    boolean fetch(ReplaySession replay, Origin publisher, long from, ReplaySources sources, long now, Effects out) {
        if (request == null) {
            request = sources.requests().ask(replay, publisher, history.topic(), 0, from, now, out);
        }
        History answer = request.answer();
        boolean mayStillAnswer = answer == null
                && !request.isOverdue(now)
                && sources.neighbours().contains(publisher);
        if (mayStillAnswer) {
            return false;
        }
        page = answer == null || answer.streams().isEmpty()
                ? List.of()
                : answer.streams().get(0).times();
        pageAt = answer == null ? pageAt : answer.nanos();
        if (!covers(from)) {
            page = List.of(); // asking again would not help
        }
        cancel(sources);
        return true;
    }

    boolean isWaiting() {
        return request != null;
    }

    void cancel(ReplaySources sources) {
        sources.requests().cancel(request);
        request = null;
    }
}
