package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What a member knows of another one, whose process halts from one instruction to the next. */
@NullMarked
@Timeout(120)
@Tag("full")
class HaltProcessTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int HALTED = 7;

    private final Grapevine survivor = builder().build();
    private @Nullable Process other;

    /** Joins the survivor, and halts in a job or after a lock. */
    static final class Main {

        private Main() {}

        public static void main(String[] arguments) {
            Grapevine node = builder().seeds(arguments[1]).build();
            node.start().then(node.ready()).block(PATIENCE);
            Runnable halt = () -> Runtime.getRuntime().halt(HALTED);
            if (arguments[0].equals("lock")) {
                for (int i = 0; i < 100; i++) { // cold code reaches the halt too late
                    node.leases(Replicas.all())
                            .run("other" + i, PATIENCE, Mono::just)
                            .block(PATIENCE);
                }
                node.leases(Replicas.all())
                        .run("wallet", PATIENCE, lease -> Mono.just("debited"))
                        .subscribe(result -> halt.run());
            } else {
                WorkQueue<String> queue = node.queue("images", Codecs.utf8());
                queue.enqueueAll(Flux.range(0, 2_000).map(String::valueOf)).blockLast(PATIENCE);
                queue.work(job -> job.value().equals("1500") ? Mono.fromRunnable(halt) : Mono.empty())
                        .subscribe();
            }
        }
    }

    @AfterEach
    void endAll() {
        if (other != null) {
            other.destroyForcibly();
        }
        survivor.close();
    }

    @RepeatedTest(5)
    void aFinishedLockIsFree() throws Exception {
        runOther("lock");

        assertThat(survivor.leases(Replicas.all())
                        .run("wallet", Duration.ZERO, lease -> Mono.just("free"))
                        .block(PATIENCE))
                .isEqualTo("free");
    }

    @Test
    void theJobThatHaltedItsOwnerDoesNotRunOnTheSurvivor() throws Exception {
        WorkQueue<String> queue = survivor.queue("images", Codecs.utf8());
        runOther("job");
        Set<String> started = ConcurrentHashMap.newKeySet();
        CountDownLatch last = new CountDownLatch(1);

        queue.work(
                        1,
                        job -> Mono.fromRunnable(() -> {
                            started.add(job.value());
                            if (job.value().equals("1999")) {
                                last.countDown();
                            }
                        }))
                .block(PATIENCE);

        assertThat(last.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(started).doesNotContain("1500");
    }

    private static GrapevineBuilder builder() {
        return Grapevine.builder("halt").bind("127.0.0.1:0").advertise("127.0.0.1");
    }

    private void runOther(String mode) throws Exception {
        survivor.start().then(survivor.ready()).block(PATIENCE);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath = System.getProperty("java.class.path");
        String seed = survivor.self().address().toString();
        other = new ProcessBuilder(java, "-Xmx128m", "-cp", classPath, Main.class.getName(), mode, seed)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        assertThat(other.waitFor()).isEqualTo(HALTED);
    }
}
