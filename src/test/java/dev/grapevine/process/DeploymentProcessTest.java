package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Await;
import dev.grapevine.Platform;
import dev.grapevine.PostgresServer;
import dev.grapevine.process.DeploymentLedger.Impact;
import dev.grapevine.process.JobWorkload.Method;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a Spring Boot application on default settings through deploys and faults, under load. Each {@link
 * DeploymentWorkload} states its promises, which are audited after every phase.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class DeploymentProcessTest {

    private static final int INSTANCES = 3;
    private static final Duration PAUSE = Duration.ofSeconds(40);

    /** Longer than the grace period after which a member without {@code expectedMembers} starts alone. */
    private static final Duration HEAD_START = Duration.ofSeconds(6);

    @TempDir
    Path folder;

    private DeploymentLedger ledger;
    private Deployment deployment;
    private JobWorkload jobs;
    private MajorityWorkload majorities;
    private PageWorkload pages;

    /** Null without PostgreSQL, and in the scenario of {@code send}. */
    private CoordinationWorkload coordination;

    private DeploymentLoad load;
    private DeploymentAuditor auditor;

    @BeforeAll
    static void needsSignals() {
        Platform.assumeSignals();
    }

    private void deploy(int instances, Method method) throws Exception {
        ledger = new DeploymentLedger(new EffectLog(folder.resolve("effects")));
        deployment = new Deployment(folder, ledger.effects.file(), instances);
        jobs = new JobWorkload(ledger, method);
        majorities = new MajorityWorkload(ledger);
        pages = new PageWorkload(ledger, deployment);
        List<DeploymentWorkload> workloads = new ArrayList<>(
                List.of(jobs, majorities, new RequestWorkload(ledger), new WriteWorkload(ledger), pages));
        if (method == Method.ENQUEUE && PostgresServer.isAvailable()) {
            coordination = new CoordinationWorkload(ledger, majorities);
            deployment.configure(CoordinationController.DATABASE, coordination.database());
            workloads.add(coordination);
        } else if (method == Method.ENQUEUE) {
            System.out.println("PostgreSQL is not installed: the leader and the schedule are not tested");
        }
        auditor = new DeploymentAuditor(deployment, ledger, workloads);
        load = new DeploymentLoad(deployment, ledger, workloads);
        majorities.suspend();
        deployment.start(instances);
        deployment.awaitStable();
        majorities.resume();
    }

    @AfterEach
    void undeploy() throws Exception {
        try {
            load.stop();
        } finally {
            pages.close();
            deployment.close();
            if (coordination != null) {
                coordination.close();
            }
        }
    }

    @Test
    @Tag("full")
    void jobsWritesRequestsPagesAndLeasesSurviveADeployAndAKill() throws Exception {
        deploy(INSTANCES, Method.ENQUEUE);

        phase("rolling deploy", Impact.GRACEFUL, this::rollingDeploy);
        phase("kill -9", Impact.FAULT, this::killAndReplace);

        load.stop();
        auditor.finalAudit();
    }

    @Test
    @Tag("full")
    void jobsWritesRequestsPagesAndLeasesSurviveDeploysAndFaults() throws Exception {
        deploy(INSTANCES, Method.ENQUEUE);
        Path stale = deployment.serving().get(0).directory;
        call(deployment.serving().get(0), "/settings/colour/write?value=red");

        phase("rolling deploy", Impact.GRACEFUL, this::rollingDeploy);
        phase("scale to one and back", Impact.GRACEFUL, () -> scaleToOneAndBack(stale));
        phase("kill -9", Impact.FAULT, this::killAndReplace);
        phase("pause", Impact.FAULT, this::pauseAndResume);
        phase("full restart", Impact.OUTAGE, this::fullRestart);
        phase("full restart with a wiped volume", Impact.OUTAGE, this::restartWithAWipedVolume);

        auditor.awaitLoaded();
        assertThat(deployment.serving())
                .extracting(instance -> call(instance, "/settings/colour/read"))
                .as("the stored value, for which each instance writes a default if it is absent")
                .containsOnly("red");
        load.stop();
        auditor.finalAudit();
    }

    @Test
    @Tag("full")
    void theLedgerReportsLostJobsWhenTheyUseSend() throws Exception {
        deploy(2, Method.SEND);
        auditor.awaitLoaded();
        DeployedInstance sender = deployment.serving().get(0);

        ledger.begin("kill -9", Impact.FAULT);
        deployment.kill(sender);
        load.stop();

        assertThatThrownBy(auditor::finalAudit)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(JobWorkload.LOST + "; offered to " + sender);
    }

    private static String call(DeployedInstance instance, String path) {
        HttpResponse<String> response = instance.post(path).join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    private interface Step {
        void run() throws Exception;
    }

    private void phase(String name, Impact impact, Step step) throws Exception {
        auditor.awaitLoaded();
        ledger.begin(name, impact);
        step.run();
        deployment.awaitStable();
        majorities.resume();
        auditor.audit();
        ledger.begin("after " + name, Impact.GRACEFUL);
    }

    /** With {@code maxSurge: 1} and {@code maxUnavailable: 0}. The next instance starts while the last one terminates. */
    private void rollingDeploy() throws Exception {
        for (DeployedInstance old : deployment.serving()) {
            deployment.start(1);
            deployment.terminate(List.of(old));
        }
    }

    /** One instance returns on a volume from before the deploy, with overwritten values and jobs that have finished. */
    private void scaleToOneAndBack(Path stale) throws Exception {
        majorities.suspend();
        deployment.terminate(deployment.serving().subList(1, INSTANCES));
        deployment.awaitStable();
        auditor.awaitLoaded();
        deployment.start(List.of(stale, deployment.emptyDirectory()), Duration.ZERO);
    }

    /** The instance's directory is lost with it. */
    private void killAndReplace() throws Exception {
        deployment.kill(leader());
        deployment.start(1);
    }

    private DeployedInstance leader() {
        if (coordination == null) {
            return deployment.serving().get(0);
        }
        auditor.audit(coordination, System.currentTimeMillis());
        return coordination.leader(deployment.serving(), 0).orElseThrow();
    }

    /** The others have to finish the paused instance's jobs before it returns. */
    private void pauseAndResume() throws Exception {
        DeployedInstance paused = leader();
        deployment.pause(paused);
        Instant since = Instant.now();
        deployment.awaitStable();
        auditor.audit(jobs, since.toEpochMilli());
        assertThat(paused.process.endsWithin(Duration.between(Instant.now(), since.plus(PAUSE))))
                .isFalse();
        if (coordination != null) {
            auditor.audit(coordination, since.toEpochMilli());
        }
        deployment.resume(paused);
        Await.until(
                "the fence rejects the former leader", () -> coordination == null || coordination.wasFenced(paused));
    }

    private void fullRestart() throws Exception {
        restart(deployment.serving().stream().map(each -> each.directory).toList(), Duration.ZERO);
    }

    /** The instance that loses its volume hands its state over first. It then starts ahead of the other two. */
    private void restartWithAWipedVolume() throws Exception {
        List<DeployedInstance> old = deployment.serving();
        deployment.terminate(old.subList(0, 1));
        deployment.awaitStable();
        restart(List.of(deployment.emptyDirectory(), old.get(1).directory, old.get(2).directory), HEAD_START);
    }

    private void restart(List<Path> directories, Duration headStart) throws Exception {
        majorities.suspend();
        deployment.terminate(deployment.serving());
        deployment.awaitStable();
        Instant start = Instant.now();
        List<DeployedInstance> restarted = deployment.start(directories, headStart);
        // An instance that is ready before all have started cannot know which jobs they finished last.
        if (restarted.stream().anyMatch(each -> each.membersWhenReady < INSTANCES)) {
            ledger.begin("staggered start", Impact.FAULT, start);
        } else {
            ledger.begin("joint start", Impact.GRACEFUL, start);
        }
    }
}
