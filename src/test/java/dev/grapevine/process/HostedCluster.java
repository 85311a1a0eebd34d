package dev.grapevine.process;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/**
 * Hundreds of members on real sockets. Each has its own event loop, but up to {@value #MEMBERS_PER_HOST} share a JVM,
 * because one machine cannot run a JVM for each. The members that are killed and frozen have a JVM of their own. All use
 * only the C1 compiler, since the optimizing compilers of several JVMs would take both cores of a small machine.
 */
@NullMarked
public final class HostedCluster implements MeasuredCluster {

    /** Keeps a process of the largest full mesh below 20,000 file descriptors. */
    private static final int MEMBERS_PER_HOST = 60;

    private static final Duration SENDER_PAUSE = Duration.ofMillis(100);

    private final int maxPeers;
    private final List<Host> hosts = new ArrayList<>();
    private final List<Host> started = new ArrayList<>();
    private String classPath = System.getProperty("java.class.path");
    private long seedPort;
    private int members;
    private int messages;
    private int entries;

    /** Takes {@code maxPeers}, or 0 for the default. All other settings are the defaults. */
    public HostedCluster(int maxPeers) {
        this.maxPeers = maxPeers;
    }

    @Override
    public void start(int count, Duration pause) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            if (i % MEMBERS_PER_HOST == 0 || i >= count - 2) {
                hosts.add(new Host(maxPeers, classPath));
                started.add(last());
            }
            long port = last().ask("start", seedPort);
            last().members++;
            seedPort = seedPort == 0 ? port : seedPort;
            TimeUnit.NANOSECONDS.sleep(pause.toNanos());
        }
        members += count;
        await(0, "members", members);
    }

    /** Makes the members that start from now on run another build. */
    void useClassPath(String other) {
        classPath = other;
    }

    @Override
    public void useAll() throws InterruptedException {
        for (Host host : hosts) {
            for (int member = 0; member < host.members; member++) {
                host.ask("publish", member);
                host.ask("put", member);
                TimeUnit.NANOSECONDS.sleep(SENDER_PAUSE.toNanos());
            }
        }
        messages += members;
        entries += members;
        await(0, "messages", messages);
        await(0, "entries", entries);
    }

    @Override
    public Duration publish() {
        return await(hosts.get(0).ask("publish", 1), "messages", ++messages);
    }

    public Duration write() {
        return await(hosts.get(0).ask("put", 1), "entries", ++entries);
    }

    @Override
    public Duration kill() {
        long now = System.currentTimeMillis();
        hosts.remove(hosts.size() - 1).process.destroyForcibly();
        return await(now, "members", --members);
    }

    @Override
    public Duration freeze() throws IOException, InterruptedException {
        long now = System.currentTimeMillis();
        MeasuredCluster.suspend(hosts.remove(hosts.size() - 1).process);
        return await(now, "members", --members);
    }

    /** Omits the JVMs with a single member, which would show mostly their own cost. */
    @Override
    public Duration cpuTime() {
        List<Host> shared = hosts.stream().filter(host -> host.members > 1).toList();
        return MeasuredCluster.cpuTimeOf(
                        shared.stream().map(host -> host.process).toList())
                .dividedBy(shared.stream().mapToInt(host -> host.members).sum());
    }

    @Override
    public long deaths() {
        return askAll("deaths", 0).sum();
    }

    /** Waits until each member has reported that many deaths. Its view may show them earlier, on another thread. */
    void awaitDeaths(int each) {
        await(0, "deaths-each", each);
    }

    private Duration await(long since, String count, int expected) {
        return Duration.ofMillis(askAll(count, expected).max().orElseThrow() - since);
    }

    private LongStream askAll(String command, int argument) {
        return hosts.stream().mapToLong(host -> host.ask(command, argument));
    }

    private Host last() {
        return hosts.get(hosts.size() - 1);
    }

    @Override
    public void close() {
        started.forEach(host -> host.process.destroyForcibly().onExit().join());
    }

    private static final class Host {
        final Process process;
        final PrintWriter commands;
        final Iterator<String> answers;
        int members;

        Host(int maxPeers, String classPath) throws IOException {
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xms2g", // or each growth of the heap would pause all members of the JVM for seconds
                            "-Xmx2g",
                            "-Xmn128m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            classPath,
                            MemberHost.class.getName(),
                            Integer.toString(maxPeers))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            commands = new PrintWriter(process.getOutputStream(), true, StandardCharsets.UTF_8);
            // Reads all the time, because a full pipe would block the members that log.
            answers = Flux.fromStream(
                            process.inputReader(StandardCharsets.UTF_8).lines())
                    .subscribeOn(Schedulers.boundedElastic())
                    .onErrorComplete(UncheckedIOException.class) // the end of the process closes the stream
                    .filter(line -> line.startsWith(MemberHost.ANSWER))
                    .toIterable()
                    .iterator();
        }

        long ask(String command, long argument) {
            commands.println(command + " " + argument);
            if (!answers.hasNext()) {
                throw new IllegalStateException("A host ended during '" + command + " " + argument + "'");
            }
            return Long.parseLong(answers.next().substring(MemberHost.ANSWER.length()));
        }
    }
}
