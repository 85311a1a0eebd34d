package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.Await;
import dev.grapevine.PostgresServer;
import dev.grapevine.TestScale;
import dev.grapevine.spring.hibernate.CatalogMember;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hibernate's second-level cache in three Spring Boot processes on PostgreSQL. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class SecondLevelCacheJpaTest {

    private static final Duration START = Duration.ofMinutes(3);

    private final List<String> addresses = ProcessCluster.freeAddresses(6);
    private final List<MemberProcess> launched = new ArrayList<>();
    private final List<MemberProcess> serving = new ArrayList<>();
    private final Map<MemberProcess, Integer> answers = new HashMap<>();
    private int price;

    @AfterEach
    void killAll() {
        launched.forEach(MemberProcess::kill);
    }

    @Test
    void noInstanceReadsStaleStateThroughAPauseADeployAndAKill() throws Exception {
        assumeTrue(PostgresServer.isAvailable(), "PostgreSQL is not installed");
        try (PostgresServer database = PostgresServer.start()) {
            admit(launch(database, "create"));
            assertThat(ask(serving.get(0), "read")).isEqualTo("created");
            List.of(launch(database, "none"), launch(database, "none")).forEach(this::admit);
            for (int round = 0; round < 30; round++) {
                writeAndRead();
                awaitCached();
            }

            MemberProcess paused = serving.remove(2);
            ProcessCluster.signal("STOP", paused);
            writeAndRead();
            paused.say("read");
            ProcessCluster.signal("CONT", paused);
            assertThat(answerOf(paused)).startsWith(expected());
            serving.add(paused);
            awaitCached();

            for (int old = 0; old < TestScale.size(2, 3); old++) {
                MemberProcess next = launch(database, "none");
                writeUntil(() -> !next.told().isEmpty());
                admit(next);
                MemberProcess leaving = serving.remove(0);
                if (old > 0) { // the first may run the last release
                    assertThat(ask(leaving, "close")).isEqualTo("closing");
                    awaitCached();
                    writeAndRead(leaving);
                }
                leaving.say("stop");
                writeUntil(leaving::hasEnded);
                awaitCached();
            }

            serving.remove(0).kill();
            writeAndRead();
            awaitCached();
            writeAndRead();
        }
    }

    private MemberProcess launch(PostgresServer database, String schema) throws IOException {
        Map<String, String> properties = new HashMap<>(Map.of(
                MemberProcess.MAIN,
                CatalogMember.class.getName(),
                MemberProcess.HEAP,
                "192m",
                "spring.datasource.url",
                database.jdbcUrl(),
                "spring.jpa.hibernate.ddl-auto",
                schema,
                "grapevine.hibernate.enabled",
                "true"));
        int index = launched.size();
        Path released = Path.of(System.getProperty("grapevine.released.jars", ""), "grapevine.jar");
        if (index == 0 && Files.exists(released)) { // the deploy then ends a rolling upgrade
            properties.put(
                    MemberProcess.CLASS_PATH, released + File.pathSeparator + System.getProperty("java.class.path"));
        }
        launched.add(MemberProcess.start("m" + index, addresses.get(index), addresses, properties, List.of()));
        return launched.get(index);
    }

    private void admit(MemberProcess member) {
        assertThat(answerOf(member)).isEqualTo("started");
        serving.add(member);
    }

    private String answerOf(MemberProcess member) {
        return member.awaitNews(START, "!", answers.merge(member, 1, Integer::sum) - 1);
    }

    private String ask(MemberProcess member, String command) {
        member.say(command);
        return answerOf(member);
    }

    private String expected() {
        return "%1$d %1$d %1$d [%1$d]".formatted(price);
    }

    private void writeAndRead() {
        writeAndRead(serving.get((price + 1) % serving.size()));
    }

    private void writeAndRead(MemberProcess writer) {
        price++;
        assertThat(ask(writer, "write " + price)).isEqualTo("written");
        serving.forEach(
                member -> assertThat(ask(member, "read")).as(member.name).startsWith(expected()));
    }

    private void writeUntil(BooleanSupplier isDone) {
        Await.until("the next step of the deploy", () -> {
            writeAndRead();
            return isDone.getAsBoolean();
        });
    }

    private void awaitCached() {
        for (MemberProcess member : serving) {
            Await.until("a read from the cache of " + member.name, () -> {
                String answer = ask(member, "read");
                assertThat(answer).startsWith(expected());
                return answer.endsWith(" cached");
            });
        }
    }
}
