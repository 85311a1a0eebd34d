package dev.grapevine.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A cluster of real processes on loopback. Each duration is the time until the last member has seen the event. */
@NullMarked
public interface MeasuredCluster extends AutoCloseable {

    /** Starts the members one by one, and waits until all know each other. */
    void start(int members, Duration pause) throws IOException, InterruptedException;

    /** Lets every member send once, as in an application that has run for a while. */
    void useAll() throws IOException, InterruptedException;

    Duration publish() throws IOException, InterruptedException;

    Duration kill() throws IOException, InterruptedException;

    /** Stops a process with {@code SIGSTOP}. Call it after {@link #kill}. */
    Duration freeze() throws IOException, InterruptedException;

    /** Returns the CPU time so far, per member. */
    Duration cpuTime();

    /** Returns how often a member has declared another dead. */
    long deaths();

    @Override
    void close();

    static Duration cpuTimeOf(List<Process> processes) {
        return processes.stream()
                .map(process -> process.info().totalCpuDuration().orElseThrow())
                .reduce(Duration.ZERO, Duration::plus);
    }

    static void suspend(Process process) throws IOException, InterruptedException {
        new ProcessBuilder("kill", "-STOP", Long.toString(process.pid()))
                .start()
                .waitFor();
    }
}
