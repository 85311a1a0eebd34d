package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.DeploymentLedger.Operation;
import dev.grapevine.process.DeploymentLedger.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;

/** The clients of a {@link Deployment}: they offer each workload to every serving instance, and never retry. */
final class DeploymentLoad {

    private static final Duration TICK = Duration.ofMillis(100);

    /** Per workload and instance, so that a slow machine gets less load instead of an overload. */
    private static final int MAX_IN_FLIGHT = 8;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> ticks;
    private final DeploymentLedger ledger;

    DeploymentLoad(Deployment deployment, DeploymentLedger ledger, List<DeploymentWorkload> workloads) {
        this.ledger = ledger;
        Runnable tick = () -> workloads.forEach(workload -> deployment.serving().forEach(at -> offer(workload, at)));
        ticks = timer.scheduleWithFixedDelay(tick, 0, TICK.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void offer(DeploymentWorkload workload, DeployedInstance instance) {
        long inFlight = ledger.operations(workload.kind()).stream()
                .filter(operation -> operation.instance() == instance && operation.outcome() == Outcome.IN_FLIGHT)
                .count();
        for (long left = Math.min(workload.demand(instance), MAX_IN_FLIGHT - inFlight); left > 0; left--) {
            Operation operation = ledger.offer(workload.kind(), instance);
            Mono.fromFuture(instance.post(workload.path(operation)))
                    .subscribe(
                            response -> ledger.end(
                                    operation,
                                    response.statusCode() == 200 ? Outcome.ACCEPTED : Outcome.FAILED,
                                    response.body()),
                            error -> ledger.end(operation, Outcome.UNANSWERED, error.toString()));
        }
    }

    /** Offers no more operations. Those in flight continue. Fails if the load had ended with an error. */
    void stop() throws InterruptedException, ExecutionException {
        timer.shutdown();
        assertThat(timer.awaitTermination(Deployment.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        if (!ticks.isCancelled()) {
            ticks.get();
        }
    }
}
