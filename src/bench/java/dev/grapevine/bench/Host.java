package dev.grapevine.bench;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A process with members of one cluster, as the benchmark holds it: it takes commands, a line each, and answers each with a line. */
final class Host implements AutoCloseable {

    /** What begins each line for the benchmark: systems write to standard output too. */
    private static final String ANSWER = "@ ";

    private static final String BASELINE = "Baseline";

    private final Process process;

    Host(List<String> options, Class<?> main, String... args) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.addAll(options); // a class path among them wins
        command.add(main.getName());
        command.addAll(List.of(args));
        process = new ProcessBuilder(command)
                .redirectError(
                        System.getProperty("fanout.errors") == null
                                ? ProcessBuilder.Redirect.DISCARD
                                : ProcessBuilder.Redirect.appendTo(new File(System.getProperty("fanout.errors"))))
                .start();
    }

    /** Adds the options that run another build of Grapevine, given as its jar or class directory. */
    static List<String> withBaseline(List<String> options, String classes) {
        if (!new File(classes).exists()) {
            throw new IllegalArgumentException("The baseline does not exist: " + classes);
        }
        String path = classes + File.pathSeparator + System.getProperty("java.class.path");
        return Stream.concat(options.stream(), Stream.of("-cp", path)).toList();
    }

    /** Returns the systems, and with {@code --baseline} the first of them once more, to run on that build. */
    static <T> Map<String, T> andBaseline(Map<String, T> kinds, Arguments arguments) {
        Map<String, T> all = new LinkedHashMap<>(kinds);
        if (!arguments.text("baseline", "").isEmpty()) {
            all.put(BASELINE, kinds.values().iterator().next());
        }
        return all;
    }

    /** Returns the JVM options for one of the systems of {@link #andBaseline}. */
    static List<String> options(String kind, Arguments arguments) {
        List<String> options = new ArrayList<>(arguments.options());
        options.addAll(List.of(("-Xms512m -Xmx512m " + arguments.text("options", "")).split(" +")));
        return kind.equals(BASELINE) ? withBaseline(options, arguments.text("baseline", "")) : options;
    }

    /** Gives a command and waits for the answer. */
    String ask(String command) throws IOException {
        tell(command);
        return answer();
    }

    /** Gives a command without waiting, so that several processes can work at once. */
    void tell(String command) throws IOException {
        Writer commands = process.outputWriter(StandardCharsets.UTF_8);
        commands.write(command + "\n");
        commands.flush();
    }

    /** Waits for the next answer; the first one comes when the members have found each other. */
    String answer() throws IOException {
        BufferedReader lines = process.inputReader(StandardCharsets.UTF_8);
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith(ANSWER)) {
                return line.substring(ANSWER.length());
            }
        }
        throw new IOException("A process of the benchmark ended; with -Dfanout.errors=FILE it says why");
    }

    /** Processor time that it and its own processes have taken, in nanoseconds; the kernel counts it in steps of 10 ms. */
    long processorNanos() {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .flatMap(each -> each.info().totalCpuDuration().stream())
                .mapToLong(Duration::toNanos)
                .sum();
    }

    /** Freezes it with SIGSTOP, so that its connections stay open. */
    void freeze() throws IOException, InterruptedException {
        signal("STOP");
    }

    void thaw() throws IOException, InterruptedException {
        signal("CONT");
    }

    private void signal(String name) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor()
                != 0) {
            throw new IOException("Cannot send SIG" + name + " to process " + process.pid());
        }
    }

    /** Ends it after its shutdown hooks have run, so that a profiler can write its recording. */
    void terminate() {
        process.toHandle().destroy(); // Process.destroy would also close its input, at which it halts
        process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join();
        close();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    /** What a process does with a command, given as its words. */
    @FunctionalInterface
    interface Answering {

        String answer(String[] command) throws Exception;
    }

    /** The clients' threads would keep a failed process alive, and the benchmark would wait for it forever. */
    static void haltOnUncaughtException() {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
    }

    /** In such a process: answers until there are no more commands, then ends it. */
    static void serve(Answering answering) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err); // nobody reads the output between commands, so a full pipe would block a logger
        answers.println(ANSWER + "ready");
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command = commands.readLine(); command != null; command = commands.readLine()) {
            answers.println(ANSWER + answering.answer(command.split(" ")));
        }
        Runtime.getRuntime().halt(0); // members of other processes are gone already; nobody waits for their farewells
    }
}
