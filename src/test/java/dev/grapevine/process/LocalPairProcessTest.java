package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.AtomicMap;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** The older of two instances on a developer's machine ends. Both have the default settings. */
@NullMarked
@Timeout(120)
class LocalPairProcessTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String NEXT = "!next";

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<Long> numbers = new ArrayList<>();

    /** Takes a lock and then a number on each command, and repeats the calls that fail. */
    static final class Main {

        private Main() {}

        public static void main(String[] args) throws IOException {
            Grapevine node =
                    Grapevine.builder("pair").name(args[0]).seeds("local:").build();
            node.start().then(node.ready()).block(PATIENCE);
            AtomicMap<String, String> orders = node.atomicMap("orders", Codecs.utf8());
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            while (input.readLine() != null) {
                String number = node.leases()
                        .run(args[0], PATIENCE, Mono::just)
                        .then(orders.update("last", last -> Long.toString(last == null ? 1 : Long.parseLong(last) + 1)))
                        .retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(50)))
                        .block(PATIENCE);
                RollingMember.tell(NEXT + " number=" + number, node.self());
            }
            Runtime.getRuntime().halt(0);
        }
    }

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void theSurvivorContinuesAfterAKillButNotDuringAPause(@TempDir Path directory) throws Exception {
        MemberProcess first = launch("first", directory);
        MemberProcess second = launch("second", directory);
        takeNumber(first);

        long killedAt = cluster.kill(first.name);
        takeNumber(second);
        assertThat(millisSince(killedAt)).as(second.output()).isLessThan(2_500);

        MemberProcess third = launch("third", directory);
        takeNumber(second);
        ProcessCluster.signal("STOP", second);
        int before = third.told().size();
        third.say(NEXT);
        // Longer than the detection of a failure and the retirement of a silent voter.
        assertThat(third.endsWithin(Duration.ofSeconds(11))).isFalse();
        assertThat(third.told()).hasSize(before);

        killedAt = cluster.kill(second.name);
        numbers.add(Long.parseLong(third.awaitNews(NEXT + " number=", before)));
        assertThat(millisSince(killedAt)).as(third.output()).isLessThan(5_000);
        assertThat(numbers).isSorted().doesNotHaveDuplicates();
    }

    /** Starts an instance, and waits until it has taken a number. */
    private MemberProcess launch(String name, Path directory) throws IOException {
        Map<String, String> properties =
                Map.of(MemberProcess.MAIN, Main.class.getName(), "java.io.tmpdir", directory.toString());
        MemberProcess member = cluster.launch(name, "unused", List.of(), properties, List.of());
        takeNumber(member);
        return member;
    }

    private void takeNumber(MemberProcess member) {
        numbers.add(RollingAccounts.ask(member, NEXT).get("number"));
    }

    private static long millisSince(long start) {
        long millis = System.currentTimeMillis() - start;
        System.out.println("The survivor had a number " + millis + " ms after the kill");
        return millis;
    }
}
