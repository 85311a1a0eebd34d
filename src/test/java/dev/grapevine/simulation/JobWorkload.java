package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.NonRetryableException;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.simulation.CallHistory.Life;
import dev.grapevine.simulation.CallHistory.Outcome;
import dev.grapevine.simulation.CallHistory.Result;
import dev.grapevine.simulation.CallHistory.Run;
import dev.grapevine.simulation.CallHistory.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Works on a queue, sends random jobs to it, and records both sides in the history. */
final class JobWorkload {

    private static final String QUEUE = "jobs";

    private final CallHistory history;
    private final SimulationRandom random;
    private final Function<Member, Life> lives;
    private final List<Plan> plans = new ArrayList<>();

    /** An empty payload carries no id, so each sender sends only one. */
    private final Map<Life, Plan> empty = new HashMap<>();

    /** Whether jobs may take long or fail for ever, so that they outlast a drain. */
    private boolean lengthy;

    JobWorkload(CallHistory history, SimulationRandom random, Function<Member, Life> lives) {
        this.history = history;
        this.random = random;
        this.lives = lives;
    }

    void includeLengthyJobs() {
        lengthy = true;
    }

    WorkQueue<byte[]> queue(CallMember member) {
        QueueOptions<byte[]> keyed = QueueOptions.<byte[]>defaults().withKey(job -> planOf(member.life, job).task.key);
        return member.node.queue(QUEUE, Codecs.byteArray(), keyed);
    }

    private Plan planOf(Life sender, byte[] payload) {
        return payload.length == 0 ? empty.get(sender) : plans.get(CallPayloads.id(payload));
    }

    void watchDeadLetters(CallMember member) {
        queue(member)
                .deadLetters()
                .subscribe(letter -> planOf(member.life, letter.value()).task.deadLetters++, member::unexpected);
    }

    Mono<Void> work(CallMember member) {
        member.life.concurrency = random.nextBoolean() ? WorkQueue.DEFAULT_CONCURRENCY : random.nextInt(3, 9);
        return queue(member)
                .work(member.life.concurrency, job -> handle(member, job))
                .then();
    }

    private Flux<Long> handle(CallMember member, Job<byte[]> job) {
        Life sender = lives.apply(job.sender());
        Plan plan = planOf(sender, job.value());
        Task task = plan.task;
        if (sender != task.sender || !Arrays.equals(job.value(), plan.payload())) {
            member.unexpected(new AssertionError("The handler received another sender or payload: " + task));
        }
        Run run = member.begin(QUEUE);
        run.attempt = job.attempt();
        task.runs.add(run);
        member.life.jobRuns.add(run);
        member.trace("job", task.id + " " + job.id() + " " + job.attempt());
        Mono<Long> end = task.nonRetryable
                ? Mono.error(new NonRetryableException("planned"))
                : job.attempt() <= plan.failures ? Mono.error(new PlannedFailure()) : Mono.empty();
        return member.observe(run, member.delay(plan.work).concatWith(end));
    }

    /** Sends one random job, or a batch of them. */
    void send(CallMember member) {
        if (random.nextInt(10) == 0) {
            sendAll(member, random.nextInt(12), () -> randomPlan(member));
            return;
        }
        Plan plan = randomPlan(member);
        Disposable sent = send(member, plan);
        if (random.nextInt(20) == 0) {
            member.after(Duration.ofNanos(random.nextLong(1L << random.nextInt(18, 28))), sent::dispose);
        }
    }

    Task send(CallMember member, Duration work) {
        Plan plan = plan(member, null, work, 0);
        send(member, plan);
        return plan.task;
    }

    private Disposable send(CallMember member, Plan plan) {
        return queue(member)
                .send(plan.payload())
                .doOnCancel(() -> end(member, plan.task, Outcome.CANCELLED, ""))
                .subscribe(
                        null,
                        error -> {
                            if (error instanceof DeadLetterException dead) {
                                giveUp(member, plan.task, dead.deadLetter());
                            } else {
                                member.unexpected(error);
                            }
                        },
                        () -> end(member, plan.task, Outcome.SUCCESS, ""));
    }

    /** Sends far more jobs than the workers can run at once. */
    void flood(CallMember member, int count) {
        sendAll(member, count, () -> plan(member, null, Duration.ofMillis(random.nextInt(50, 150)), 0));
    }

    private void sendAll(CallMember member, int count, Supplier<Plan> next) {
        List<Task> taken = new ArrayList<>();
        Runnable succeedRest = () -> taken.stream()
                .filter(task -> task.results.isEmpty())
                .forEach(task -> end(member, task, Outcome.SUCCESS, "with its batch"));
        Flux<byte[]> source = Flux.range(0, count)
                .map(i -> next.get())
                .doOnNext(plan -> taken.add(plan.task))
                .map(Plan::payload);
        queue(member)
                .sendAll(source)
                .onErrorComplete(error -> error instanceof IllegalStateException && member.life.exit() <= member.now())
                .subscribe(
                        letter -> giveUp(member, planOf(member.life, letter.value()).task, letter),
                        member::unexpected,
                        succeedRest);
    }

    private Plan randomPlan(CallMember member) {
        String key = random.nextBoolean() ? null : "key " + random.nextInt(4);
        int longest = random.nextInt(20) > 0 ? 60 : lengthy && random.nextInt(4) == 0 ? 25_000 : 1_500;
        Duration work = Duration.ofMillis(random.nextInt(4) == 0 ? 0 : random.nextInt(longest));
        int draw = random.nextInt(100);
        int failures = draw < 3 ? 1 : lengthy && draw < 5 ? 3 : lengthy && draw == 5 ? Integer.MAX_VALUE : 0;
        Plan plan = plan(member, key, work, failures);
        plan.task.nonRetryable = draw >= 98;
        return plan;
    }

    private Plan plan(CallMember member, @Nullable String key, Duration work, int failures) {
        Task task = new Task(plans.size(), member.life, key, member.now());
        boolean isEmpty = !empty.containsKey(member.life) && random.nextInt(10) == 0;
        Plan plan = new Plan(task, isEmpty ? 0 : CallPayloads.size(random), work, failures);
        if (isEmpty) {
            empty.put(member.life, plan);
        }
        plans.add(plan);
        history.jobs.add(task);
        return plan;
    }

    private static void giveUp(CallMember member, Task task, DeadLetter<?> letter) {
        end(member, task, Outcome.REMOTE_FAILURE, "after " + letter.attempts() + " attempts: " + letter.error());
    }

    private static void end(CallMember member, Task task, Outcome outcome, String detail) {
        task.results.add(new Result(member.now(), outcome, null, detail));
        member.trace("sent", task.id + " " + outcome);
    }

    private record Plan(Task task, int size, Duration work, int failures) {
        byte[] payload() {
            return CallPayloads.of(task.id, 0, size);
        }
    }
}
