package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.jobs.JobScan;
import dev.grapevine.queue.JobInfo;
import java.time.Instant;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A queue's jobs in one state. It keeps only their keys, since a queue may fill a quarter of the heap. */
final class JobListing extends AbstractList<JobInfo> {

    private record Position(long time, Bytes key) {}

    private record Info(String id, int attempts, String error, Instant time, Optional<Member> worker, Bytes payload)
            implements JobInfo {}

    private final JobScan scan;
    private final Map<Long, JobStore.LongRun> runs;
    private final List<Position> positions = new ArrayList<>();

    JobListing(JobLoop loop, String queue, JobInfo.State state) {
        this.scan = new JobScan(loop.store.entries());
        this.runs = loop.store.longRuns();
        long now = loop.wallMillis();
        scan.forEach(queue, job -> {
            JobStore.LongRun run = runOf(job);
            if (stateOf(job, run, now) == state) {
                positions.add(new Position(run == null ? job.time() : run.since(), job.key()));
            }
        });
        positions.sort(Comparator.comparingLong(Position::time));
    }

    /** A worker reports the end of an attempt up to a second late. */
    private JobStore.@Nullable LongRun runOf(JobScan.Found job) {
        JobStore.LongRun run = runs.get(job.serial());
        return run != null && !job.isDead() && run.attempt() > job.attempts() ? run : null;
    }

    private static JobInfo.State stateOf(JobScan.Found job, JobStore.@Nullable LongRun run, long now) {
        if (job.isDead() || run != null) {
            return job.isDead() ? JobInfo.State.DEAD : JobInfo.State.RUNNING;
        } else if (job.time() <= now) {
            return JobInfo.State.WAITING;
        }
        return job.attempts() == 0 ? JobInfo.State.DELAYED : JobInfo.State.RETRYING;
    }

    @Override
    public JobInfo get(int index) {
        Position position = positions.get(index);
        JobScan.Found job = Objects.requireNonNull(scan.get(position.key));
        Optional<JobStore.LongRun> run = Optional.ofNullable(runOf(job));
        return new Info(
                job.id(),
                run.map(JobStore.LongRun::attempt).orElse(job.attempts()),
                job.error(),
                Instant.ofEpochMilli(position.time),
                run.map(JobStore.LongRun::worker),
                job.payload());
    }

    @Override
    public int size() {
        return positions.size();
    }
}
