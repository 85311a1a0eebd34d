package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.topics.stream.RetainedRuns;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Describes the local streams for the replays of other members, in answers of bounded size. */
final class HistoryPages {

    /** An answer ends with the stream that takes it past this size. */
    private static final int PAGE_BYTES = 48 << 10;

    /** Messages that were published within this time share a mark. */
    private static final long MARK_NANOS = 1_000_000;

    private final LocalStreamTable streams;

    HistoryPages(LocalStreamTable streams) {
        this.streams = streams;
    }

    History answer(HistoryQuery query, long now) {
        if (StreamName.isPattern(query.topic())) {
            return page(query, now);
        }
        List<StreamHistory> found = new ArrayList<>();
        for (String name : query.from() > 0 ? List.of(query.topic()) : StreamName.priorities(query.topic())) {
            LocalStream stream = streams.known(name);
            long forgotten = streams.forgottenLast(name);
            if (stream != null) {
                found.add(history(stream, query.from(), now));
            } else if (forgotten > 0) {
                found.add(new StreamHistory(name, forgotten + 1, forgotten, List.of()));
            }
        }
        return new History(query.number(), now, found, 0);
    }

    /** Lists the streams that retain messages by number, which only grows, so that none is skipped between pages. */
    private History page(HistoryQuery query, long now) {
        List<LocalStream> matching = streams.select(query.topic()).stream()
                .filter(stream ->
                        stream.number() >= query.page() && !stream.runs().isEmpty())
                .filter(stream -> !StreamName.isCausal(stream.topic()))
                .sorted(Comparator.comparingLong(LocalStream::number))
                .toList();
        List<StreamHistory> found = new ArrayList<>();
        int bytes = 0;
        for (LocalStream stream : matching) {
            if (bytes > PAGE_BYTES || found.size() == DisseminationFrame.MAX_STREAMS) {
                return new History(query.number(), now, found, stream.number());
            }
            StreamHistory history = history(stream, 0, now);
            found.add(history);
            bytes += history.size();
        }
        return new History(query.number(), now, found, 0);
    }

    private static StreamHistory history(LocalStream stream, long from, long now) {
        RetainedRuns runs = stream.runs();
        List<TimeMark> times = new ArrayList<>();
        long next = Math.max(from, stream.retained());
        while (next <= stream.last() && times.size() < StreamHistory.MAX_TIMES) {
            long time = runs.timeOf(next);
            next = Math.min(runs.firstSince(time + MARK_NANOS), stream.last() + 1);
            times.add(new TimeMark(next - 1, (now - time) / 1_000));
        }
        return new StreamHistory(stream.topic(), stream.retained(), stream.last(), times);
    }
}
