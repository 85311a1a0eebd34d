package dev.grapevine.protocol.calls;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallMessage.Reply;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.RejectReason;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends this member's jobs to workers that have capacity, and retries them. The sender counts the attempts, so a job
 * that crashes its workers ends too.
 */
final class JobDispatcher {

    /** How long a retry avoids the workers that are failing, unless other workers keep completing jobs. */
    private static final long AVOID_NANOS = 30_000_000_000L;

    /** How long jobs wait in a queue without workers until that is reported. */
    private static final long STARVED_NANOS = 10_000_000_000L;

    private final SessionTable sessions;
    private final Directory directory;
    private final CallStep step;
    private final RandomGenerator random;
    private final Predicate<Responder> isAvailable;

    private final Map<Long, OpenJob> open = new LinkedHashMap<>();
    private final Map<CallName, JobBacklog> backlogs = new LinkedHashMap<>();

    /** The backlogs that may have a job for a worker with capacity. */
    private final Set<JobBacklog> dirty = new LinkedHashSet<>();

    /** The jobs in their backoff. */
    private final TreeSet<OpenJob> delayed = new TreeSet<>((one, other) -> one.retryAt == other.retryAt
            ? OpenJob.BY_ID.compare(one, other)
            : Long.signum(one.retryAt - other.retryAt));

    JobDispatcher(SessionTable sessions, Directory directory, CallStep step, RandomGenerator random) {
        this.sessions = sessions;
        this.directory = directory;
        this.step = step;
        this.random = random;
        this.isAvailable = worker -> worker.hasCapacity() && !worker.session.isStalled(step.now());
    }

    boolean isIdle() {
        return open.isEmpty();
    }

    void submit(CallCommand.Submit submit) {
        JobBacklog backlog = backlogs.computeIfAbsent(submit.name(), name -> new JobBacklog(name, step.now()));
        OpenJob job = new OpenJob(submit, backlog);
        open.put(submit.id(), job);
        backlog.add(job);
        dirty.add(backlog);
    }

    void reconsiderAll() {
        dirty.addAll(backlogs.values());
    }

    void dispatch() {
        if (!dirty.isEmpty()) {
            dirty.forEach(this::dispatch);
            dirty.clear();
        }
    }

    private void dispatch(JobBacklog backlog) {
        while (!backlog.retries.isEmpty()) {
            OpenJob job = backlog.retries.first();
            Responder worker = directory.leastBusy(backlog.name, isAvailable.and(other -> !avoids(job, other)));
            if (worker == null) {
                break;
            }
            send(job, worker);
        }
        while (!backlog.fresh.isEmpty()) {
            Responder worker = directory.leastBusy(backlog.name, isAvailable);
            if (worker == null) {
                break;
            }
            send(backlog.fresh.first(), worker);
        }
    }

    /** A broken worker fails fast and is therefore always the least busy one. It would use up every job's attempts. */
    private boolean avoids(OpenJob job, Responder worker) {
        return worker.isFailing
                && directory.hasHealthyWorker(worker.name)
                && !(step.hasPassed(job.retryAt + AVOID_NANOS)
                        && step.hasPassed(job.backlog.succeededAt + AVOID_NANOS));
    }

    private void send(OpenJob job, Responder worker) {
        CallCommand.Submit submit = job.submit;
        job.backlog.waitingWith(job).remove(job);
        job.worker = worker;
        worker.callOpened(step.now());
        sessions.send(
                worker.session,
                new CallMessage.Call(
                        submit.id(), submit.name(), submit.policy().timeout(), 0, job.attempts + 1, submit.payload()));
    }

    void granted(Session session, CallMessage.Grant grant) {
        Responder worker = session.offers.get(grant.name());
        if (worker == null) {
            sessions.send(session, new CallMessage.GrantEnd(grant.name(), false));
            return;
        }
        OpenJob next = nextFor(worker);
        for (int sent = 0; sent < grant.jobs() && next != null && !session.isCongested(); sent++) {
            send(next, worker);
            next = nextFor(worker);
        }
        worker.isFull = next != null;
        sessions.send(session, new CallMessage.GrantEnd(grant.name(), next != null));
    }

    private @Nullable OpenJob nextFor(Responder worker) {
        JobBacklog backlog = backlogs.get(worker.name);
        if (backlog == null || directory.at(worker.name, worker.member()) == null) {
            return null;
        } else if (!backlog.retries.isEmpty() && !avoids(backlog.retries.first(), worker)) {
            return backlog.retries.first();
        }
        return backlog.fresh.isEmpty() ? null : backlog.fresh.first();
    }

    /** Returns whether the reply belongs to a job in flight. */
    boolean replied(Session session, Reply reply) {
        OpenJob job = open.get(reply.id());
        Responder worker = job == null ? null : job.worker;
        if (job == null || worker == null) {
            return false;
        }
        if (worker.session != session) {
            step.reject(RejectReason.FORGED_ORIGIN, session, "reply to a job that was sent to another member");
            return true;
        }
        worker.window = Math.max(worker.concurrency, reply.window());
        switch (reply.status()) {
            case VALUE, LAST -> step.reject(RejectReason.UNREQUESTED_CHUNK, session, "a value in reply to a job");
            case COMPLETED -> succeeded(job, worker);
            case FAILED -> failed(job, worker, Cause.HANDLER_FAILED, reply.payload(), true);
            case FAILED_PERMANENTLY -> failed(job, worker, Cause.NOT_RETRYABLE, reply.payload(), false);
            case TIMED_OUT -> failed(job, worker, Cause.TIMED_OUT, Bytes.EMPTY, true);
            case ABANDONED -> failed(job, worker, Cause.ABANDONED, Bytes.EMPTY, true);
            case BUSY, NOT_SERVED -> refused(job, worker, reply.status());
        }
        return true;
    }

    private void takeBack(OpenJob job, Responder worker) {
        job.worker = null;
        worker.callClosed();
        dirty.add(job.backlog);
    }

    private void succeeded(OpenJob job, Responder worker) {
        takeBack(job, worker);
        worker.isFailing = false;
        job.backlog.succeededAt = step.now();
        end(job, new CallEvent.Completed(job.id()));
    }

    private void refused(OpenJob job, Responder worker, CallMessage.Status status) {
        takeBack(job, worker);
        if (status == CallMessage.Status.BUSY) {
            worker.isFull = true;
        } else {
            directory.remove(worker);
        }
        if (job.isCancelled) {
            giveUp(job, Cause.CANCELLED);
        } else {
            job.backlog.waitingWith(job).add(job);
        }
    }

    private void failed(OpenJob job, Responder worker, Cause cause, Bytes detail, boolean isRetryable) {
        takeBack(job, worker);
        job.attempts++;
        if (job.isCancelled) {
            giveUp(job, Cause.CANCELLED);
        } else if (!isRetryable || job.attempts >= job.submit.policy().maxAttempts()) {
            end(job, new CallEvent.Failed(job.id(), cause, worker.member(), detail, job.attempts));
        } else {
            step.emit(new CallEvent.Retrying(job.backlog.name));
            worker.isFailing = true;
            // The first loss of a worker is hardly the job's fault. Later, jitter separates it from a poison job.
            boolean isFailover = job.attempts == 1 && (cause == Cause.RESPONDER_LOST || cause == Cause.ABANDONED);
            long backoff = isFailover ? 0 : backoff(job);
            job.retryAt = step.now() + backoff;
            (backoff == 0 ? job.backlog.retries : delayed).add(job);
        }
    }

    private long backoff(OpenJob job) {
        CallCommand.JobPolicy policy = job.submit.policy();
        double delay =
                Math.min((double) policy.maxBackoff(), Math.scalb((double) policy.minBackoff(), job.attempts - 1));
        return (long) (delay * (1 + random.nextDouble() / 4));
    }

    void sessionEnded(Session session) {
        if (session.openCalls > 0) {
            for (OpenJob job : List.copyOf(open.values())) {
                if (job.worker != null && job.worker.session == session) {
                    failed(job, job.worker, Cause.RESPONDER_LOST, Bytes.EMPTY, true);
                }
            }
        }
    }

    void cancel(long id) {
        OpenJob job = open.get(id);
        if (job != null && job.worker != null) {
            job.isCancelled = true; // it keeps its key until the worker has finished
        } else if (job != null) {
            giveUp(job, Cause.CANCELLED);
        }
    }

    void tick() {
        while (!delayed.isEmpty() && step.hasPassed(delayed.first().retryAt)) {
            OpenJob job = delayed.first();
            delayed.remove(job);
            job.backlog.retries.add(job);
        }
        backlogs.values().removeIf(JobBacklog::isEmpty);
        for (JobBacklog backlog : backlogs.values()) {
            if (!directory.members(backlog.name).isEmpty()) {
                backlog.servedAt = step.now();
                backlog.isStarved = false;
            } else if (!backlog.isStarved && step.hasPassed(backlog.servedAt + STARVED_NANOS)) {
                backlog.isStarved = true;
                step.emit(new CallEvent.Starved(backlog.name));
            }
        }
    }

    /** Gives up the waiting jobs of queues without workers, or all jobs. */
    void stop(boolean onlyWithoutWorkers) {
        for (OpenJob job : List.copyOf(open.values())) {
            if (!onlyWithoutWorkers) {
                giveUp(job, job.isCancelled ? Cause.CANCELLED : Cause.STOPPED);
            } else if (job.worker == null && directory.members(job.backlog.name).isEmpty()) {
                giveUp(job, Cause.NO_RESPONDER);
            }
        }
    }

    private void giveUp(OpenJob job, Cause cause) {
        Responder worker = job.worker;
        if (worker != null) {
            takeBack(job, worker);
            job.attempts++;
        }
        delayed.remove(job);
        job.backlog.waitingWith(job).remove(job);
        dirty.add(job.backlog);
        Member member = worker == null ? null : worker.member();
        end(job, new CallEvent.Failed(job.id(), cause, member, Bytes.EMPTY, job.attempts));
    }

    private void end(OpenJob job, CallEvent.Terminal event) {
        open.remove(job.id());
        job.backlog.remove(job);
        step.emit(event);
    }
}
