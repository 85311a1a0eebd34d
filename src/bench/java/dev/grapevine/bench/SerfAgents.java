package dev.grapevine.bench;

import dev.grapevine.process.MeasuredCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Serf agents on loopback, with their LAN defaults. Their logs show when an event arrives. */
@NullMarked
final class SerfAgents implements MeasuredCluster {

    private static final Pattern EVENT = Pattern.compile("(EventMemberJoin|EventMemberFailed|user-event): (\\S+)");
    private static final long TIMEOUT_MILLIS = 120_000;
    private static final int FIRST_PORT = 10_000;
    private static final int FIRST_RPC_PORT = 14_000;

    private final List<Process> agents = new ArrayList<>();

    /** For each event, when each agent first logged it. */
    private final Map<String, Map<Integer, Long>> logged = new HashMap<>();

    private int running;
    private int events;
    private long deaths;

    @Override
    public void start(int members, Duration pause) throws IOException, InterruptedException {
        for (running = 0; running < members; running++) {
            int index = running;
            ProcessBuilder agent = new ProcessBuilder(
                    "serf", "agent", "-node=m" + index, "-bind=127.0.0.1:" + (FIRST_PORT + index), rpcAddress(index));
            if (index > 0) {
                agent.command().addAll(List.of("-retry-join=127.0.0.1:" + FIRST_PORT, "-retry-interval=1s"));
            }
            Process process = agent.redirectErrorStream(true).start();
            agents.add(process);
            Thread reader = new Thread(() -> read(index, process));
            reader.setDaemon(true);
            reader.start();
            TimeUnit.NANOSECONDS.sleep(pause.toNanos());
        }
        for (int i = 0; i < members; i++) {
            await("EventMemberJoin: m" + i);
        }
    }

    private static String rpcAddress(int agent) {
        return "-rpc-addr=127.0.0.1:" + (FIRST_RPC_PORT + agent);
    }

    private void read(int agent, Process process) {
        try {
            process.inputReader()
                    .lines()
                    .map(EVENT::matcher)
                    .filter(Matcher::find)
                    .forEach(event -> log(agent, event.group()));
        } catch (UncheckedIOException closed) {
            // The end of the process has closed the stream.
        }
    }

    private synchronized void log(int agent, String event) {
        deaths += event.startsWith("EventMemberFailed") ? 1 : 0;
        Map<Integer, Long> times = logged.computeIfAbsent(event, unseen -> new HashMap<>());
        times.putIfAbsent(agent, System.currentTimeMillis());
        if (times.size() >= running) {
            notifyAll();
        }
    }

    /** Returns when each running agent logged an event. */
    private synchronized List<Long> await(String event) throws InterruptedException {
        long deadline = System.currentTimeMillis() + TIMEOUT_MILLIS;
        while (logged.getOrDefault(event, Map.of()).size() < running) {
            long left = deadline - System.currentTimeMillis();
            if (left <= 0) {
                throw new IllegalStateException("Not every Serf agent logged '" + event + "'");
            }
            wait(left);
        }
        return logged.getOrDefault(event, Map.of()).values().stream().sorted().toList();
    }

    /** Does nothing: an agent that has sent an event keeps no state for it. */
    @Override
    public void useAll() {}

    /** Counts from the sender's own log line, which omits the start of the command-line client. */
    @Override
    public Duration publish() throws IOException, InterruptedException {
        String name = "event" + ++events;
        new ProcessBuilder("serf", "event", "-coalesce=false", rpcAddress(events % running), name)
                .redirectOutput(Redirect.DISCARD)
                .start()
                .waitFor();
        List<Long> times = await("user-event: " + name);
        return Duration.ofMillis(times.get(times.size() - 1) - times.get(0));
    }

    @Override
    public Duration kill() throws InterruptedException {
        long now = System.currentTimeMillis();
        agents.get(--running).destroyForcibly();
        return untilFailed(now);
    }

    @Override
    public Duration freeze() throws IOException, InterruptedException {
        long now = System.currentTimeMillis();
        MeasuredCluster.suspend(agents.get(--running));
        return untilFailed(now);
    }

    private Duration untilFailed(long since) throws InterruptedException {
        List<Long> times = await("EventMemberFailed: m" + running);
        return Duration.ofMillis(times.get(times.size() - 1) - since);
    }

    @Override
    public Duration cpuTime() {
        return MeasuredCluster.cpuTimeOf(agents.subList(0, running)).dividedBy(running);
    }

    @Override
    public synchronized long deaths() {
        return deaths;
    }

    @Override
    public void close() {
        agents.forEach(Process::destroyForcibly);
        agents.forEach(agent -> agent.onExit().join());
    }
}
